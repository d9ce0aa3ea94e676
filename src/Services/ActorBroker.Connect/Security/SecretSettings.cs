using System.Collections.Frozen;
using System.Text.RegularExpressions;
using ActorBroker.Connect.Plugins;

namespace ActorBroker.Connect.Security;

/// <summary>Finds and masks the secrets in one connector's settings.</summary>
internal sealed partial class SecretSettings(PluginCatalog catalog, IReadOnlyDictionary<string, string> settings)
{
    public const string Mask = "[hidden]";

    private const string ConnectorClass = "connector.class";

    /// <summary>The words in the names of settings that select or shape data, rather than a server.</summary>
    private static readonly FrozenSet<string> DataWords = FrozenSet.Create(
        "tasks", "topic", "topics", "errors", "transforms", "predicates", "predicate", "negate", "override", "exactly", "transaction",
        "table", "tables", "column", "schema", "field", "fields", "query", "format", "batch", "timezone", "locale", "password", "secret");

    private readonly Dictionary<string, OptionsDefinition?> plugins = [];

    public IEnumerable<KeyValuePair<string, string>> Masked =>
        settings.Select(setting => KeyValuePair.Create(setting.Key, Hide(setting.Key, setting.Value)));

    public IEnumerable<string> Secrets => settings
        .SelectMany(setting => Embedded().Matches(setting.Value).Select(static match => match.Groups["secret"].Value)
            .Append(IsSecret(setting.Key) ? setting.Value.Trim() : ""))
        .Where(IsLiteral);

    public string Hide(string name, string value) => IsSecret(name) && IsLiteral(value.Trim())
        ? Mask
        : Embedded().Replace(
            value, static match => IsLiteral(match.Groups["secret"].Value) ? match.Groups["start"].Value + Mask : match.Value);

    /// <summary>Replaces the masks in new settings with these settings' secrets, unless a change could send them elsewhere.</summary>
    public List<PluginSettingError> Restore(Dictionary<string, string> submitted)
    {
        var masked = submitted.Where(static setting => setting.Value.Contains(Mask, StringComparison.Ordinal)).ToList();
        var changed = submitted.Keys.Union(settings.Keys).Where(name => !settings.TryGetValue(name, out var old)
            || !submitted.TryGetValue(name, out var value) || (value != old && value != Hide(name, old))).ToList();
        var errors = new List<PluginSettingError>();
        var next = new SecretSettings(catalog, submitted);
        foreach (var (name, value) in masked)
        {
            if (!next.IsSecret(name) && !IsSecret(name) && !Embedded().IsMatch(value))
            {
                continue; // It is ordinary text, such as the replacement of a MaskField transform.
            }

            if (changed.Contains(name))
            {
                errors.Add(new(name, $"{name} contains {Mask} in place of a secret. Enter the secret."));
            }
            else if (changed.Find(other => CanRedirect(other, name)) is { } cause)
            {
                errors.Add(new(name, $"Enter {name} again. A stored secret is not reused when {cause} changes."));
            }
            else
            {
                submitted[name] = settings[name];
            }
        }

        return errors;
    }

    private static bool IsLiteral(string value) => value is not ("" or Mask) && !SettingProviders.IsPlaceholder(value);

    /// <summary>Returns the setting that selects a setting's plug-in, and the name under which that plug-in knows it.</summary>
    private static (string Selector, PluginKind Kind, string Name) ScopeOf(string name) => name.Split('.', 3) switch
    {
        ["transforms", var alias, var rest] => ($"transforms.{alias}.type", PluginKind.Transformation, rest),
        ["predicates", var alias, var rest] => ($"predicates.{alias}.type", PluginKind.Predicate, rest),
        [("key" or "value" or "header") and var role, "converter", .. var rest] =>
            ($"{role}.converter", PluginKind.Converter, string.Concat(rest)),
        _ => (ConnectorClass, PluginKind.Connector, name),
    };

    private bool CanRedirect(string changed, string secret)
    {
        var (selector, _, name) = ScopeOf(changed);
        if (selector != ScopeOf(secret).Selector)
        {
            return false;
        }

        // Free text under an unfamiliar name may be an address.
        var isChoice = Find(changed) is { AllowedValues.Length: > 0 } or { TypeName: not ("STRING" or "LIST" or "PASSWORD") };
        return changed == selector || DestinationName().IsMatch(name) || !(isChoice || name.Split('.').Any(DataWords.Contains));
    }

    private bool IsSecret(string name) => Find(name) switch
    {
        { Attribute.Secret: true } => true,
        { AllowedValues.Length: > 0 } or { TypeName: not "STRING" } => false,
        null => SecretName().IsMatch(name) || PossibleSecretName().IsMatch(name),
        _ => SecretName().IsMatch(name),
    };

    private OptionDefinition? Find(string setting)
    {
        var (selector, kind, name) = ScopeOf(setting);
        if (!plugins.TryGetValue(selector, out var options) && settings.TryGetValue(selector, out var type))
        {
            try
            {
                options = catalog.Resolve(kind, type, selector).Options;
            }
            catch (Exception error) when (error is PluginSettingsException or NotSupportedException or IOException or TypeLoadException)
            {
                // The plug-in is not usable here, so only the names identify its secrets.
            }

            plugins[selector] = options;
        }

        return options?.Find(name);
    }

    [GeneratedRegex(
        @"(pass(word|wd|phrase)|secret|token|credentials?(\.json)?|authorization|license|keyfile|jaas\.config|user\.info"
        + @"|(api|access|account|secret|private|keystore)[._-]?key)$", RegexOptions.IgnoreCase)]
    private static partial Regex SecretName();

    /// <summary>Matches more names, for settings that no plug-in declares: those of other connectors, and misspelled ones.</summary>
    [GeneratedRegex(
        @"((pas+w|pwd|secret|token|credential|jaas|private[_-]?key)[^.]*|(?-i:[a-z](Pass|Key))|secret[._-]key[._-]id|external[._-]id"
        + @"|(^|[._-])(pass|pw|key|auth|salt|cookie|masked|connection[._-]?string)"
        + @"|(pass(word)?|secret|token|key)[._-](value|text|pem|json|base64|data|[0-9]+)"
        + @"|(^|(http|request|client|catalog|custom|extra|sensitive)[._-])headers?(\.[^.]+)?)$(?<!^header\.converter)",
        RegexOptions.IgnoreCase)]
    private static partial Regex PossibleSecretName();

    [GeneratedRegex(
        "url|uri|host|(?<!sup)port|server|endpoint|address|proxy|region|redirect|ssl|tls|secur|cert|trust|verif|protocol|auth|user|version",
        RegexOptions.IgnoreCase)]
    private static partial Regex DestinationName();

    /// <summary>Matches a password in a URL's authority, a secret parameter, and the credentials of an Authorization header.</summary>
    [GeneratedRegex(
        """
        (?<start>://(\$\{[^{}]*\}|[^/:$\s])*:)(?<secret>\$\{[^{}]*\}|[^/?\s]+)(?=@)
        | (?<start>(password|pwd|secret|token|api[_-]?key|[?&](key|code|sig|signature))=)
          (?<secret>(?<=[?&][\w.-]{1,40}=)[^&]+|("[^"]*"|'[^']*')[^&;\s]*|[^&;\s]+)
        | (?<start>authorization:\ ?\w+\ )(?<secret>[^|,\s]+)
        """, RegexOptions.IgnoreCase | RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Embedded();
}
