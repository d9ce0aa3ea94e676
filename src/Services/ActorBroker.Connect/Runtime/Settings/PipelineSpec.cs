using ActorBroker.Connect.Plugins;

namespace ActorBroker.Connect.Runtime;

/// <summary>The converters, transforms and predicates that a connector's settings select. It is complete only if they are valid.</summary>
internal sealed class PipelineSpec
{
    private const string RegistryUrl = "schema.registry.url";
    private const string JsonConverterName = "org.apache.kafka.connect.json.JsonConverter";
    private const string HeaderConverterName = "org.apache.kafka.connect.storage.SimpleHeaderConverter";

    private readonly ConnectorSettingsReader reader;
    private readonly PluginCatalog catalog;
    private readonly IReadOnlyDictionary<string, string> defaults;

    public PipelineSpec(
        ConnectorSettingsReader reader, FrameworkOptions options, PluginCatalog catalog, IReadOnlyDictionary<string, string> defaults)
    {
        (this.reader, this.catalog, this.defaults) = (reader, catalog, defaults);
        ReadConverter(ConverterRole.Key, "key.converter", options.KeyConverter, options.KeyConverterVersion);
        ReadConverter(ConverterRole.Value, "value.converter", options.ValueConverter, options.ValueConverterVersion);
        ReadConverter(ConverterRole.Header, "header.converter", options.HeaderConverter, options.HeaderConverterVersion);
        foreach (var alias in options.Transforms.Distinct())
        {
            ReadTransform(alias, options);
        }

        foreach (var alias in options.Predicates.Distinct())
        {
            if (ReadAlias(PluginKind.Predicate, $"predicates.{alias}.", $"Predicates: {alias}", static _ => true) is { } predicate)
            {
                Predicates[alias] = predicate;
            }
        }

        CheckAliases("transforms", options.Transforms);
        CheckAliases("predicates", options.Predicates);
    }

    public Dictionary<ConverterRole, PluginSpec> Converters { get; } = [];

    public List<(PluginSpec Plugin, TransformConditionOptions Condition)> Transforms { get; } = [];

    public Dictionary<string, PluginSpec> Predicates { get; } = [];

    public IEnumerable<PluginSpec> All => [.. Converters.Values, .. Transforms.Select(static step => step.Plugin), .. Predicates.Values];

    /// <summary>A connector that names its own converter inherits none of the worker's settings for it.</summary>
    private void ReadConverter(ConverterRole role, string setting, string? name, string? version)
    {
        var prefix = setting + ".";
        var settings = reader.Take(prefix);
        var workers = defaults.GetValueOrDefault(setting, role == ConverterRole.Header ? HeaderConverterName : JsonConverterName);
        if (string.IsNullOrEmpty(name))
        {
            // The worker's credentials are only for the worker's registry.
            var isRedirected = settings.TryGetValue(RegistryUrl, out var url) && url != defaults.GetValueOrDefault(prefix + RegistryUrl);
            foreach (var (key, value) in ConnectorSettingsReader.Under(defaults, prefix))
            {
                if (!isRedirected || key.Split('.') is not (["schema", "registry", ..] or ["basic" or "bearer", "auth", ..]))
                {
                    settings.TryAdd(key, value);
                }
            }

            settings.Remove("plugin.version", out var workersVersion);
            (name, version) = (workers, version ?? workersVersion);
        }

        reader.Amend(setting, "CLASS", workers);
        if (reader.Try("", () => catalog.Resolve(PluginKind.Converter, name, setting, version)) is { } entry)
        {
            reader.Amend(prefix + "plugin.version", "STRING", entry.Version);
            Converters[role] = new PluginSpec(entry, prefix, settings, role);
        }
    }

    private void ReadTransform(string alias, FrameworkOptions options)
    {
        var (prefix, group) = ($"transforms.{alias}.", $"Transforms: {alias}");
        var plugin = ReadAlias(PluginKind.Transformation, prefix, group, IsOwn);
        var hasNegate = reader.Has(prefix + "negate");
        var condition = reader.Bind<TransformConditionOptions>(prefix, group);
        if (condition.Predicate is { Length: > 0 } predicate && !options.Predicates.Contains(predicate))
        {
            reader.Reject(prefix + "predicate", $"The transform {alias} uses the predicate {predicate}. Add it to predicates.");
        }
        else if (hasNegate && string.IsNullOrEmpty(condition.Predicate))
        {
            reader.Reject(prefix + "negate", $"{prefix}negate requires {prefix}predicate.");
        }

        if (plugin is not null)
        {
            // Without its predicate, a Filter would drop every record.
            reader.RejectMisspelled(
                prefix, plugin.Settings.Keys.Where(name => plugin.Entry.Options.Find(name) is null), ["predicate", "negate"]);
            Transforms.Add((plugin, condition));
        }

        bool IsOwn(string name) => name is not ("predicate" or "negate") && !options.Transforms.Any(other =>
            other.Length > alias.Length && $"{alias}.{name}".StartsWith(other + ".", StringComparison.Ordinal));
    }

    private PluginSpec? ReadAlias(PluginKind kind, string prefix, string group, Func<string, bool> isOwn)
    {
        var errors = reader.Errors.Count;
        var alias = reader.Bind<AliasOptions>(prefix, group);
        var settings = reader.Take(prefix, isOwn);
        reader.Amend(prefix + "type", "CLASS", null);
        if (reader.Errors.Count > errors
            || reader.Try(prefix, () => catalog.Resolve(kind, alias.Type, "type", alias.Version)) is not { } entry)
        {
            return null;
        }

        reader.Amend(prefix + "plugin.version", "STRING", entry.Version);
        reader.Describe(entry.Options, prefix, group);
        return new PluginSpec(entry, prefix, settings);
    }

    private void CheckAliases(string setting, IReadOnlyList<string> aliases)
    {
        if (aliases.Distinct().Count() < aliases.Count)
        {
            reader.Reject(setting, $"An alias is listed twice in {setting}.");
        }

        // Removing an alias from the list is the usual way to switch it off, so its settings may stay.
        foreach (var name in reader.Take(setting + ".").Keys)
        {
            reader.Ignore($"{setting}.{name}", $"Its alias is not listed in {setting}.");
        }
    }
}
