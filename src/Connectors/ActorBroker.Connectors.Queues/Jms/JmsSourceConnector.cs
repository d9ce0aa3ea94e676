using ActorBroker.Connect;
using ActorBroker.Connectors.Queues.Common;
using Amqp;

namespace ActorBroker.Connectors.Queues.Jms;

/// <summary>Reads a JMS destination over AMQP 1.0.</summary>
internal abstract class JmsSourceConnector<TOptions> : QueueSourceConnector<TOptions>
    where TOptions : JmsSourceOptions, IQueueTlsOptions
{
    private List<Address> servers = [];

    protected abstract string TlsPrefix { get; }

    protected override bool IsShared => Options.DestinationType == "queue";

    /// <summary>Returns the servers in the order in which they are tried.</summary>
    protected abstract IEnumerable<Address> ParseServers();

    protected override void Configure()
    {
        base.Configure();
        PluginSettingError? error = Options switch
        {
            { Destination: "" } => new("jms.destination.name", "The name must not be empty."),
            { IsDurable: true, DestinationType: "queue" } =>
                new("jms.subscription.durable", "Subscriptions need jms.destination.type=topic."),
            { IsDurable: true, SubscriptionName: "" } => new("jms.subscription.name", "A durable subscription needs a name."),
            { IsDurable: false, SubscriptionName: not "" } => new("jms.subscription.name", "It needs jms.subscription.durable=true."),
            { IsDurable: false, ClientId: not "" } => new("jms.client.id", "It needs jms.subscription.durable=true."),
            _ => null,
        };
        servers = error is null ? [.. ParseServers()] : throw new PluginSettingsException([error]);
    }

    protected override QueueSubscription CreateSubscription() => new JmsSubscription(
        Options, Context, servers, QueueTls.Load(Options, TlsPrefix, servers.Exists(static server => server.UseSsl), Context));

    protected override TimeSpan? ReconnectDelay(TimeSpan waited) =>
        waited < Options.MaxRetryTime ? TimeSpan.FromMilliseconds(Math.Clamp(waited.TotalMilliseconds, 100, 10_000)) : null;

    /// <summary>Returns null unless the URL is only a known scheme, a host and an optional port.</summary>
    protected static Address? ParseServer(string url, string user, string password)
    {
        if (!Uri.TryCreate(url, UriKind.Absolute, out var uri) || uri is not { Host: not "", UserInfo: "", PathAndQuery: "/" })
        {
            return null;
        }

        var (scheme, port) = uri.Scheme switch
        {
            "amqp" or "tcp" or "nio" or "auto" => ("amqp", 5672),
            "amqps" or "amqp+ssl" or "ssl" => ("amqps", 5671),
            _ => (null, 0),
        };
        return scheme is null ? null : new(uri.IdnHost, uri.Port > 0 ? uri.Port : port, user is "" ? null : user, password, "/", scheme);
    }
}
