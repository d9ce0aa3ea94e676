using Microsoft.Extensions.Logging;

namespace ActorBroker.Connect.Plugins;

/// <summary>The installed plug-ins: those under <c>plugin.path</c>, then the built-in ones.</summary>
internal sealed partial class PluginCatalog
{
    private readonly List<string> failed = [];

    public PluginCatalog(IEnumerable<string> pluginPath, ILogger logger)
    {
        var scanner = new PluginPathScanner((path, reason) =>
        {
            failed.Add(Path.GetFileName(Path.TrimEndingDirectorySeparator(path)));
            NotLoaded(logger, path, reason);
        });
        foreach (var root in pluginPath)
        {
            scanner.Scan(root);
        }

        All =
        [
            .. scanner.Found.OrderByDescending(static entry => entry.Version, PluginVersions.Order).Concat(BuiltInPlugins.All)
                .DistinctBy(static entry => (entry.Name, entry.Version)),
        ];
    }

    public IReadOnlyList<PluginEntry> All { get; }

    /// <summary>Finds the newest matching version of a plug-in, by its full or short name.</summary>
    /// <param name="setting">The setting that an error is reported for.</param>
    /// <exception cref="PluginSettingsException">No plug-in matches, or the name is ambiguous.</exception>
    public PluginEntry Resolve(PluginKind kind, string name, string setting, string? version = null)
    {
        name = name.Trim();
        kind = kind == PluginKind.HeaderConverter ? PluginKind.Converter : kind;
        var candidates = All.Where(entry => (entry.Kind & kind) != 0).ToList();
        var named = candidates.FindAll(entry => entry.Names.Contains(name));
        if (named.Count == 0)
        {
            // An alias must not make another plug-in's short name ambiguous, as Debezium's ByteArrayConverter would.
            named = candidates.FindAll(entry => entry.HasShortName(name, includeAliases: false));
            named = named.Count > 0 ? named : candidates.FindAll(entry => entry.HasShortName(name));
            if (named.Exists(entry => entry.Name != named[0].Name))
            {
                throw new PluginSettingsException(setting, $"The name {name} is ambiguous. Use one of: {NamesOf(named)}.");
            }
        }

        if (named.Count == 0)
        {
            var failures = failed.Count == 0 ? "" : $" The worker's log says why it could not load {string.Join(", ", failed)}.";
            throw new PluginSettingsException(setting, $"No plug-in is named {name}.{failures} Available: {NamesOf(candidates)}.");
        }

        return named.Find(entry => PluginVersions.Matches(entry.Version, version)) ?? throw new PluginSettingsException(
            setting,
            $"Version {version} of {name} is not installed. Available: {string.Join(", ", named.Select(entry => entry.Version))}.");
    }

    private static string NamesOf(List<PluginEntry> entries) =>
        string.Join(", ", entries.Select(static entry => entry.Name).Distinct().Order(StringComparer.Ordinal));

    [LoggerMessage(7490, LogLevel.Warning, "Could not load Connect plug-ins from {Path}: {Reason}")]
    private static partial void NotLoaded(ILogger logger, string path, string reason);
}
