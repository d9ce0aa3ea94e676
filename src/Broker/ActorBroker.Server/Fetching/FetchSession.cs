using ActorBroker.Model;
using ActorBroker.Server.Access;

namespace ActorBroker.Server.Fetching;

/// <summary>
/// A client's incremental fetch session (KIP-227): the partitions it reads, kept here so that it need not repeat them.
/// Safe for several requests at a time.
/// </summary>
internal sealed class FetchSession(Principal owner, int id, bool usesTopicIds)
{
    /// <summary>Whose it is. Ids can be tried: others would learn which topics he reads, and could end it.</summary>
    public Principal Owner { get; } = owner;

    public int Id { get; } = id;

    public bool UsesTopicIds { get; } = usesTopicIds;

    /// <summary>The epoch that the next request must carry.</summary>
    public int NextEpoch { get; set; } = 1;

    public MonotonicTime LastUsedAt { get; set; }

    /// <summary>Partitions that the cache has counted for this session; guarded by the cache.</summary>
    public int Counted { get; set; }

    public SessionPartitions Partitions { get; } = new();

    public static int EpochAfter(int epoch) => epoch == int.MaxValue ? 1 : epoch + 1;
}
