using System.Reflection;

namespace ActorBroker.Connect;

/// <summary>Decides what happens to a setting that no property of an options class declares.</summary>
internal sealed class UndeclaredSettings
{
    private readonly Dictionary<string, Attribute> rules = [];

    /// <param name="classes">The options class and its nested settings, each with the prefix of its names.</param>
    public UndeclaredSettings(IEnumerable<(string Prefix, Type Class)> classes)
    {
        // A derived class's attributes come first, so it can overrule its base.
        foreach (var (prefix, attribute) in classes.SelectMany(
            static one => one.Class.GetCustomAttributes(), static (one, attribute) => (one.Prefix, attribute)))
        {
            IReadOnlyList<string> names = attribute switch
            {
                FixedSettingAttribute setting => [setting.Name],
                IgnoredSettingsAttribute ignored => ignored.Names,
                RejectedSettingsAttribute rejected => rejected.Names,
                _ => [],
            };
            foreach (var name in names)
            {
                rules.TryAdd(prefix + name, attribute);
            }
        }
    }

    /// <summary>Returns the name or the longest pattern of a rule for the setting, or null if it is unknown.</summary>
    public string? FindRule(string name) => rules.ContainsKey(name)
        ? name
        : rules.Keys.Where(rule => rule.EndsWith('*') && name.AsSpan().StartsWith(rule.AsSpan(..^1))).MaxBy(static rule => rule.Length);

    /// <summary>Applies a rule. The message is null if the value describes what the plug-in does.</summary>
    public (string? Message, bool IsError) Check(string rule, string name, string value) => rules[rule] switch
    {
        IgnoredSettingsAttribute ignored => ($"The setting {name} is ignored. {ignored.Reason}", false),
        RejectedSettingsAttribute rejected when !string.IsNullOrWhiteSpace(value) =>
            ($"The setting {name} is not supported. {rejected.Advice}", true),
        FixedSettingAttribute setting when !setting.Values.Contains(value.Trim(), StringComparer.OrdinalIgnoreCase) => (setting.Values is []
            ? $"The setting {name} is not supported. {setting.Advice ?? "Remove it."}"
            : $"The setting {name} supports only \"{string.Join("\" or \"", setting.Values)}\". {setting.Advice ?? "Remove it."}", true),
        _ => (null, false),
    };

    /// <summary>Judges a setting without a rule. It is an error if it looks like a misspelled setting that must not be lost.</summary>
    /// <param name="declared">The names and aliases of the declared settings.</param>
    /// <param name="given">All settings of the plug-in.</param>
    public (string Message, bool IsError) CheckUnknown(
        string name, IReadOnlyDictionary<string, OptionDefinition> declared, IReadOnlyDictionary<string, string?> given, bool isTolerated)
    {
        var known = declared.Select(static entry => entry.Value.IsPrefix ? entry.Key + "*" : entry.Key)
            .Concat(rules.Where(static rule => rule.Value is not IgnoredSettingsAttribute).Select(static rule => rule.Key));
        var similar = SettingNames.FindSimilar(name, known);
        var isError = !isTolerated || (similar is not null && IsEssential(similar));
        var advice = similar is null ? "Remove it, or check its spelling." : $"Did you mean {similar}?";
        return ($"The setting {name} is {(isError ? "not supported" : "unknown, and is ignored")}. {advice}", isError);

        bool IsEssential(string intended) => given.GetValueOrDefault(intended) is { } value
            ? value != given[name] && SettingNames.IsProtective(intended)
            : SettingNames.IsProtective(intended)
                || declared.GetValueOrDefault(intended) is { IsRequired: true } or { Attribute.Secret: true };
    }
}
