using ActorBroker.Model.Options;

namespace ActorBroker.Configuration;

/// <summary>Binds the settings under <c>registry</c>.</summary>
internal static class RegistryBinder
{
    private const string Listener = "registry.listener";
    private const string Topic = "registry.topic";

    public static RegistryOptions Bind(SettingsReader read)
    {
        var text = read.OptionalText(Listener);
        var address = text is null ? null : HostPort.TryParse(text);
        if (text is not null && address is null)
        {
            read.Add(Listener, $"expected host:port, found \"{text}\".");
        }

        var topic = read.OptionalText(Topic) ?? "";
        if (topic is "" or "." or ".." or ['_', '_', ..] or { Length: > 249 }
            || !topic.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '_' or '-'))
        {
            read.Add(Topic, $"expected a topic name that does not start with two underscores, found \"{topic}\".");
        }

        return new RegistryOptions
        {
            Enabled = read.Bool("registry.enabled"),
            Listener = address,
            Topic = topic,
            MaxSchemaBytes = read.Int("registry.max-schema-size"),
            RequestTimeoutMs = read.Int("registry.request-timeout"),
        };
    }
}
