using System.Collections.Concurrent;
using System.Threading.Channels;
using ActorBroker.Connect;

namespace ActorBroker.Connectors.Queues.Common;

/// <param name="Tag">Identifies the message to the subscription that received it, and to no other.</param>
/// <param name="Position">Where to resume after a message of a stream, which does not redeliver it.</param>
internal readonly record struct SourceDelivery(ConnectRecord Record, object Tag, long Bytes, SourcePosition? Position = null);

/// <summary>One connection to a message broker. Closing it returns the unacknowledged messages to their queue.</summary>
internal abstract class QueueSubscription : IAsyncDisposable
{
    // Each protocol's flow control bounds this channel.
    private readonly Channel<SourceDelivery> inbox = Channel.CreateUnbounded<SourceDelivery>();
    private Exception? failure;

    /// <summary>Gets whether the broker sends unacknowledged messages again after a reconnect.</summary>
    protected virtual bool Redelivers => true;

    /// <summary>Gets the batches that were passed to the worker and are not acknowledged, oldest first.</summary>
    public ConcurrentQueue<List<SourceDelivery>> Outstanding { get; } = [];

    /// <summary>Gets or sets how many connections in a row have ended before this one with messages, and without progress.</summary>
    public int Setbacks { get; set; }

    /// <summary>Gets whether the broker counts redeliveries, and may drop a message after too many.</summary>
    public bool CountsDeliveries { get; protected set; }

    public bool HasFailed => Volatile.Read(ref failure) is not null;

    /// <summary>Connects and authenticates, without consuming.</summary>
    public abstract Task ProbeAsync(CancellationToken cancellationToken);

    /// <summary>Connects and starts consuming.</summary>
    /// <exception cref="IOException">A later attempt can succeed.</exception>
    public abstract Task ConsumeAsync(CancellationToken cancellationToken);

    /// <summary>Acknowledges a batch. Batches are acknowledged in the order in which they were received.</summary>
    public abstract ValueTask AcknowledgeAsync(List<SourceDelivery> deliveries, CancellationToken cancellationToken);

    public abstract ValueTask DisposeAsync();

    /// <summary>Waits for messages. An empty batch asks the caller to subscribe again.</summary>
    public async Task<List<SourceDelivery>> ReceiveAsync(int maxCount, CancellationToken cancellationToken)
    {
        var hasMessages = await inbox.Reader.WaitToReadAsync(cancellationToken);
        if (Volatile.Read(ref failure) is { } error && (Redelivers || !hasMessages))
        {
            throw error;
        }

        var batch = new List<SourceDelivery>();
        while (batch.Count < maxCount && inbox.Reader.TryRead(out var delivery))
        {
            batch.Add(delivery);
        }

        return batch;
    }

    protected void Deliver(SourceDelivery delivery) => inbox.Writer.TryWrite(delivery);

    /// <summary>Stops all further deliveries.</summary>
    protected void Complete(Exception? error)
    {
        Interlocked.CompareExchange(ref failure, error, null);
        inbox.Writer.TryComplete();
    }
}
