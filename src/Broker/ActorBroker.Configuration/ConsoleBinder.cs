using ActorBroker.Model.Options;

namespace ActorBroker.Configuration;

/// <summary>The settings below <c>console</c>.</summary>
internal static class ConsoleBinder
{
    private const string Listener = "console.listener";
    private const string Masking = "console.masking";
    private const string SchemaRegistry = "console.schema-registry";

    public static ConsoleOptions Bind(SettingsReader read, ConsoleOptions options)
    {
        var text = read.OptionalText(Listener) ?? "";
        var address = HostPort.TryParse(text);
        if (address is null)
        {
            read.Add(Listener, $"expected host:port, found \"{text}\".");
        }

        return options with
        {
            Listener = address ?? options.Listener,
            ClientListener = options.ClientListener?.ToUpperInvariant(),
            Tls = read.Bool("console.tls") ? TlsBinder.Bind(read, "of the console", SecurityProtocol.Ssl) : null,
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
