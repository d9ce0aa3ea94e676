using ActorBroker.Connect;
using ActorBroker.Connectors.Queues.Common;

namespace ActorBroker.Connectors.Queues.Rabbit;

/// <summary>Reads RabbitMQ queues over AMQP 0-9-1.</summary>
[Plugin("io.confluent.connect.rabbitmq.RabbitMQSourceConnector")]
internal sealed class RabbitSourceConnector : QueueSourceConnector<RabbitSourceOptions>
{
    private int prefetch;
    private RabbitStreams? streams;

    protected override bool RetainsConnection => true;

    protected override string ServerSetting => "rabbitmq.host";

    protected override void Configure()
    {
        base.Configure();
        if (Options.Queues.Count == 0)
        {
            throw new PluginSettingsException("rabbitmq.queue", "Name at least one queue.");
        }

        prefetch = Options.Prefetch == 0 ? ushort.MaxValue : Options.Prefetch;
    }

    protected override QueueSubscription CreateSubscription() => new RabbitSubscription(Options, Context, (ushort)prefetch, ReducePrefetch)
    {
        Streams = Running is null ? null : streams ??= new(Options, Running),
    };

    protected override TimeSpan? ReconnectDelay(TimeSpan waited) => Options.Reconnects ? Options.ReconnectDelay : null;

    /// <summary>Goes straight to a count that fits, because each requeue counts towards a quorum queue's delivery limit.</summary>
    private void ReducePrefetch(int capacity)
    {
        prefetch = Math.Max(1, Math.Min(prefetch, capacity / (Options.IsPrefetchGlobal ? 1 : Options.Queues.Count)) / 2);
        Context.Logger.PrefetchReduced(prefetch);
    }
}
