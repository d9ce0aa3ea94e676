using ActorBroker.Model.Options;

namespace ActorBroker.Configuration;

/// <summary>The settings below <c>console</c>.</summary>
internal static class ConsoleBinder
{
    private const string Listener = "console.listener";
    private const string Masking = "console.masking";
    private const string SchemaRegistry = "console.schema-registry";

    public static ConsoleOptions Bind(SettingsReader read)
    {
        var text = read.OptionalText(Listener) ?? "";
        var address = HostPort.TryParse(text);
        if (address is null)
        {
            read.Add(Listener, $"expected host:port, found \"{text}\".");
        }

        return new ConsoleOptions
        {
            Enabled = read.Bool("console.enabled"),
            Listener = address ?? new HostPort("127.0.0.1", 0),
            AllowRemoteAnonymous = read.Bool("console.allow-remote-anonymous"),
            ClientListener = read.OptionalText("console.client-listener")?.ToUpperInvariant(),
            Tls = read.Bool("console.tls") ? TlsBinder.Bind(read, "of the console", SecurityProtocol.Ssl) : null,
            Hosts = read.List("console.hosts"),
            ReadOnly = read.Bool("console.read-only"),
            MaxSessions = read.Int("console.max-sessions"),
            SessionMaxMs = read.Number("console.session-max"),
            SessionIdleMs = read.Number("console.session-idle"),
            HistoryMaxSeries = read.Int("console.history-max-series"),
            ClientMetrics = read.Bool("console.client-metrics"),
            Masking = [.. read.List(Masking).Select(rule => Rule(read, rule)).OfType<MaskingRule>()],
            SchemaRegistry = Address(read),
        };
    }

    private static MaskingRule? Rule(SettingsReader read, string text)
    {
        var rule = MaskingRule.TryParse(text);
        if (rule is null)
        {
            read.Add(Masking, $"expected topic:field, where field is key, value, headers.name or value.name.name, found \"{text}\".");
        }

        return rule;
    }

    private static Uri? Address(SettingsReader read)
    {
        if (read.OptionalText(SchemaRegistry) is not { } text)
        {
            return null;
        }

        if (Uri.TryCreate(text, UriKind.Absolute, out var address) && address.Scheme is "http" or "https")
        {
            return address;
        }

        read.Add(SchemaRegistry, "expected a URL such as http://host:port.");
        return null;
    }
}
