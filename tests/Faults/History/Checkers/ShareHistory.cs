using System.Collections.Concurrent;

namespace ActorBroker.FaultHarness.Checkers;

/// <summary>What members of share groups were handed and said.</summary>
internal sealed class ShareHistory(IReadOnlyList<string> partitions) : LoadHistory(partitions)
{
    public List<ShareGroupHistory> Groups { get; } = [];
}

/// <summary>A share group: what its members were handed, and how far it came. Members of several threads add to it; it is read when they have stopped.</summary>
/// <param name="deliveryLimit">How often a record may be delivered.</param>
internal sealed class ShareGroupHistory(string name, int deliveryLimit)
{
    private readonly ConcurrentQueue<Delivery> deliveries = [];

    public string Name => name;

    public int DeliveryLimit => deliveryLimit;

    public IReadOnlyCollection<Delivery> Deliveries => deliveries;

    /// <summary>By partition how many records were not done in the end; partitions of which nothing is known are absent.</summary>
    public Dictionary<int, long> Lags { get; } = [];

    public Delivery Add(Delivery delivery)
    {
        deliveries.Enqueue(delivery);
        return delivery;
    }
}

/// <summary>What a member says of a record.</summary>
internal enum Decision
{
    Accepted,
    Released,
    Rejected,

    /// <summary>It keeps the record for longer.</summary>
    Renewed,
}

/// <summary>One time that a member was handed a record.</summary>
/// <param name="count">How often the record was delivered by then, as the broker said.</param>
/// <param name="acquiredAfterUs">The broker gave the record to the member later than this.</param>
/// <param name="handedUs">When the member saw it.</param>
internal sealed class Delivery(string member, int partition, long offset, WriteId id, int count, long acquiredAfterUs, long handedUs)
{
    private readonly ConcurrentQueue<ConfirmedDecision> confirmed = [];

    public string Member => member;

    public int Partition => partition;

    public long Offset => offset;

    public WriteId Id => id;

    public int Count => count;

    public long AcquiredAfterUs => acquiredAfterUs;

    public long HandedUs => handedUs;

    /// <summary>What the member said and the broker took: at all times until then the record was this member's.</summary>
    public IReadOnlyCollection<ConfirmedDecision> Confirmed => confirmed;

    public void Confirm(ConfirmedDecision decision) => confirmed.Enqueue(decision);

    public override string ToString() => $"delivery {count} to {member}";
}

/// <param name="SaidUs">When the member said it.</param>
/// <param name="AnsweredUs">When it heard that it counts.</param>
internal readonly record struct ConfirmedDecision(Decision Decision, long SaidUs, long AnsweredUs)
{
    /// <summary>Whether nobody may get the record any more.</summary>
    public bool IsFinal => Decision is Decision.Accepted or Decision.Rejected;
}
