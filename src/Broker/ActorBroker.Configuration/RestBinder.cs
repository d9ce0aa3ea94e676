using ActorBroker.Model.Options;

namespace ActorBroker.Configuration;

/// <summary>Binds the settings under <c>rest</c>.</summary>
internal static class RestBinder
{
    private const string Listener = "rest.listener";

    public static RestOptions Bind(SettingsReader read)
    {
        var text = read.OptionalText(Listener);
        var address = text is null ? null : HostPort.TryParse(text);
        if (text is not null && address is null)
        {
            read.Add(Listener, $"expected host:port, found \"{text}\".");
        }

        return new RestOptions
        {
            Enabled = read.Bool("rest.enabled"),
            Listener = address,
            MaxRecords = read.Int("rest.max-records"),
            MaxResponseBytes = read.Int("rest.max-response-size"),
            MaxConsumers = read.Int("rest.max-consumers"),
            ConsumerIdleTimeoutMs = read.Int("rest.consumer-idle-timeout"),
            RequestTimeoutMs = read.Int("rest.request-timeout"),
        };
    }
}
