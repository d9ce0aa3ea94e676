using ActorBroker.Model.Services;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.Hosting;

/// <summary>Reads what a queue has stored, and returns the function that activates it in its mailbox.</summary>
/// <param name="log">Null for a transient queue.</param>
internal delegate Task<Func<IActiveQueue>> QueueLoader(HostServices services, QueueMailbox mailbox, QueueDefinition queue, ILeaderLog? log);

/// <summary>A loaded queue, as its host sees it. All members run in the queue's mailbox.</summary>
internal interface IActiveQueue
{
    /// <summary>Gets whether the queue must be deleted, and accepts no more requests.</summary>
    bool IsRetired { get; }

    /// <summary>Gets or sets whether clients get no messages. Publishes, settlements and expiry continue.</summary>
    bool IsDeliveryPaused { get; set; }

    QueueStats Stats { get; }

    /// <summary>Gets whether finished records are still in the log.</summary>
    bool HasRecordsToFree { get; }

    /// <summary>Gets the end of the committed log if publishes get <see cref="PublishReceipts"/>; otherwise null.</summary>
    long? ReceiptEnd => null;

    void Handle(HostChannel channel, PeerMessage message);

    /// <summary>Ends the consumers of a channel that has ended.</summary>
    void Detach(HostChannel channel);

    /// <summary>Does everything that the requests and events of a turn have made possible.</summary>
    /// <exception cref="IOException">The queue must be loaded again.</exception>
    void EndTurn();

    /// <summary>Frees finished records, and the caches of a queue that has been idle.</summary>
    void Maintain(bool isIdle);

    Task CloseAsync();
}
