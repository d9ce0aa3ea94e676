using System.Text.RegularExpressions;
using ActorBroker.Model.Text;
using ActorBroker.Platform;

namespace ActorBroker.Connect.Security;

/// <summary>A config provider of the worker (KIP-297).</summary>
/// <param name="Kind">One of env, file and directory.</param>
/// <param name="Variables">The pattern of the allowed environment variables, and the setting that has it.</param>
internal sealed record SettingProvider(string Kind, PathPolicy Paths, (string Setting, string? Pattern) Variables);

/// <param name="Placeholders">The value of each placeholder.</param>
internal sealed record ResolvedSettings(
    Dictionary<string, string?> Values, Dictionary<string, string> Placeholders, List<PluginSettingError> Errors);

/// <summary>Resolves <c>${provider:[path:]key}</c> in a connector's settings. Text that names no provider stays as it is.</summary>
internal sealed partial class SettingProviders(IReadOnlyDictionary<string, SettingProvider> providers)
{
    private const int MaxPlaceholders = 100;

    /// <summary>Returns whether the whole text is one placeholder, which is not a secret itself.</summary>
    public static bool IsPlaceholder(string text) => Placeholder().Match(text) is { Success: true } match && match.Length == text.Length;

    /// <param name="isTrusted">Whether the operator wrote the settings. A provider without limits then reads anything.</param>
    public ResolvedSettings Resolve(IReadOnlyDictionary<string, string> settings, bool isTrusted)
    {
        var resolved = new ResolvedSettings([], [], []);
        var count = 0;
        foreach (var (name, value) in settings)
        {
            resolved.Values[name] =
                name is "name" or "connector.class" ? value : Placeholder().Replace(value, match => Replace(name, match));
        }

        return resolved;

        string Replace(string name, Match match)
        {
            if (!providers.TryGetValue(match.Groups["provider"].Value, out var provider) || count++ > MaxPlaceholders)
            {
                return match.Value;
            }

            try
            {
                return resolved.Placeholders[match.Value] = count > MaxPlaceholders
                    ? throw new FormatException($"A connector can have at most {MaxPlaceholders} placeholders.")
                    : Lookup(provider, match.Groups["path"].Value, match.Groups["key"].Value, isTrusted);
            }
            catch (Exception error) when (error is FormatException or IOException or UnauthorizedAccessException or ArgumentException
                or TimeoutException)
            {
                resolved.Errors.Add(new(name, $"Failed to resolve {match.Value} in {name}: {error.Message}"));
                return match.Value;
            }
        }
    }

    private static string Lookup(SettingProvider provider, string path, string key, bool isTrusted) => provider.Kind switch
    {
        "env" when path.Length > 0 => throw new FormatException("Expected only the name of a variable."),
        "env" => ReadVariable(provider, key, isTrusted),
        _ when path.Length == 0 => throw new FormatException("Expected a path and a key, separated by a colon."),
        "file" => PropertiesSyntax.Parse(TextInput.ReadText(provider.Paths.Resolve(path, isTrusted)))
            .LastOrDefault(property => property.Name == key)?.Value ?? throw new FormatException("The file has no such property."),
        _ => TextInput.ReadText(provider.Paths.Resolve(Path.Join(path, key), isTrusted)).TrimEnd('\r', '\n'),
    };

    private static string ReadVariable(SettingProvider provider, string name, bool isTrusted)
    {
        var (setting, pattern) = provider.Variables;
        var isAllowed = pattern is null
            ? isTrusted
            : Regex.IsMatch(name, $@"\A(?:{pattern})\z", RegexOptions.None, TimeSpan.FromSeconds(1));
        return isAllowed
            ? Environment.GetEnvironmentVariable(name) ?? throw new FormatException("The variable is not set.")
            : throw new UnauthorizedAccessException($"The variable is not allowed. Add it to {setting}.");
    }

    /// <summary>The path ends at the last colon, because a Windows path contains one.</summary>
    [GeneratedRegex(@"\$\{(?<provider>[^:{}]+):(?:(?<path>[^{}]*):)?(?<key>[^:{}]*)\}")]
    private static partial Regex Placeholder();
}
