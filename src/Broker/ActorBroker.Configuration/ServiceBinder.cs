using System.Collections.ObjectModel;
using System.Text.RegularExpressions;
using ActorBroker.Model.Options;

namespace ActorBroker.Configuration;

/// <summary>Checks and completes the settings of the HTTP host, the schema registry, Connect and SQL.</summary>
internal static class ServiceBinder
{
    public static void Check(SettingsReader read, RegistryOptions options) =>
        Require(read, "registry.topic", IsTopic(options.Topic), "a topic name that does not start with two underscores");

    public static void Check(SettingsReader read, QueueServiceOptions options) => Require(
        read, "queues.topic", IsTopic(options.Topic) && options.Topic.Length <= 200,
        "a topic name of at most 200 characters that does not start with two underscores");

    public static void Check(SettingsReader read, HttpOptions options)
    {
        RequireAll("origins", options.CorsOrigins, "* or an origin such as https://app.example.com:8443, without a path", IsOrigin);
        RequireAll("methods", options.CorsMethods, "an HTTP method in upper case", static name => name.All(char.IsAsciiLetterUpper));
        RequireAll("headers", options.CorsHeaders, "a header's name", static name => name.All(IsNameCharacter));
        if (options.CorsOrigins.Count == 0 && options.CorsMethods.Count + options.CorsHeaders.Count > 0)
        {
            read.Add("http.cors.allowed-origins", "must be set if http.cors.allowed-methods or http.cors.allowed-headers is.");
        }

        void RequireAll(string name, IReadOnlyList<string> items, string expected, Func<string, bool> isValid)
        {
            if (items.FirstOrDefault(item => !isValid(item)) is { } invalid)
            {
                read.Add($"http.cors.allowed-{name}", $"expected {expected}, found \"{invalid}\".");
            }
        }
    }

    /// <summary>Returns whether a text is *, or an origin in exactly the form that a browser sends.</summary>
    public static bool IsOrigin(string text) => text == "*" || (Uri.TryCreate(text, UriKind.Absolute, out var url) && url.Host.Length > 0
        && text.Equals($"{url.Scheme}://{url.Authority}", StringComparison.OrdinalIgnoreCase));

    public static void Check(SettingsReader read, EventGridOptions options)
    {
        var isUrl = Uri.TryCreate(options.PublicUrl, UriKind.Absolute, out var url) && url is { Scheme: "http" or "https", Query: "" };
        Require(read, "event-grid.public-url", options.PublicUrl is null || isUrl, "a URL such as https://events.example.com");
        foreach (var text in options.DeniedNetworks.Where(static text => NetworkOptions.ParseSource(text) is null))
        {
            read.Add("event-grid.denied-networks", $"expected an IP address, or a network such as 10.0.0.0/24, found \"{text}\".");
        }
    }

    public static void Check(SettingsReader read, StompOptions options) => Require(
        read, "stomp.websocket-origins", options.WebSocketOrigins.All(IsOrigin),
        "* or origins such as https://example.com, without a path");

    public static void Check(SettingsReader read, SqlOptions options) => Require(
        read, "sql.service-id", options.ServiceId.Length is > 0 and <= 50 && options.ServiceId.All(IsNameCharacter),
        "1 to 50 letters, digits, periods, underscores and hyphens");

    public static ConnectOptions Bind(SettingsReader read, ConnectOptions options)
    {
        const string Topic = "a topic name that is not otherwise used and does not start with two underscores";
        var (configs, offsets, statuses) = (options.ConfigTopic, options.OffsetTopic, options.StatusTopic);
        Require(read, "connect.group-id", options.GroupId.Length > 0, "a name");
        Require(read, "connect.config-topic", IsTopic(configs), Topic);
        Require(read, "connect.offset-topic", IsTopic(offsets) && offsets != configs, Topic);
        Require(read, "connect.status-topic", IsTopic(statuses) && statuses != configs && statuses != offsets, Topic);
        Require(read, "connect.iceberg-topic", options.IcebergTopic is var tables && IsTopic(tables) && tables != configs
            && tables != offsets && tables != statuses, Topic);
        Require(read, "connect.default-principal", options.DefaultPrincipal?.Split(':', 2) is null or [not "", not ""],
            "a principal such as User:connect");
        Require(read, "connect.providers.allowed-variables", options.ProviderVariables is not { } pattern || IsPattern(pattern),
            "a regular expression");
        return options with
        {
            Defaults = Pairs(
                read, "connect.defaults", "a converter, producer.*, consumer.* or admin.* setting as name=value",
                static (name, _) => ConnectOptions.IsDefault(name)),
            ProviderAliases = Pairs(
                read, "connect.providers.aliases", "name=env, name=file or name=directory",
                static (_, kind) => kind is "env" or "file" or "directory"),
        };
    }

    public static void Require(SettingsReader read, string key, bool isValid, string expected)
    {
        if (!isValid)
        {
            read.Add(key, $"expected {expected}, found \"{read.OptionalText(key)}\".");
        }
    }

    public static bool IsTopic(string name) =>
        name is not ("" or "." or ".." or ['_', '_', ..] or { Length: > 249 }) && name.All(IsNameCharacter);

    private static bool IsNameCharacter(char letter) => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '_' or '-';

    private static ReadOnlyDictionary<string, string> Pairs(
        SettingsReader read, string key, string expected, Func<string, string, bool> isValid)
    {
        var pairs = new Dictionary<string, string>();
        var number = 0;
        foreach (var item in read.List(key))
        {
            number++;
            if (item.Split('=', 2, StringSplitOptions.TrimEntries) is [not "" and var name, var value] && isValid(name, value))
            {
                pairs[name] = value;
            }
            else
            {
                read.Add(key, $"expected {expected} in item {number}.");
            }
        }

        return pairs.Count == 0 ? ReadOnlyDictionary<string, string>.Empty : pairs.AsReadOnly();
    }

    private static bool IsPattern(string text)
    {
        try
        {
            _ = new Regex(text, RegexOptions.None, TimeSpan.FromSeconds(1));
            return true;
        }
        catch (ArgumentException)
        {
            return false;
        }
    }
}
