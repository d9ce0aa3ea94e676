namespace ActorBroker.Client;

/// <summary>
/// Orders the brokers for a request that any broker can serve. A broker that is cut off from the controller still
/// responds, so a working connection does not make it a good choice. Thread-safe.
/// </summary>
internal sealed class BrokerSelector(IReadOnlyList<BrokerAddress> bootstrap, Random random, bool routesByNodeId = false)
{
    /// <summary>How long a failure counts against a broker.</summary>
    private const int PenaltyMs = 60_000;

    /// <summary>At most one for each endpoint, oldest first.</summary>
    private readonly List<Penalty> penalties = [];
    private readonly Lock gate = new();

    /// <summary>Gets or sets whether only the bootstrap servers are chosen, because the other brokers may be unresponsive.</summary>
    public bool UsesOnlyBootstrap { get; set; }

    /// <summary>Ranks a broker behind the others, because it failed a request or returned outdated metadata.</summary>
    /// <param name="isUnresponsive">Whether it did not respond at all, which ranks it last.</param>
    public void Avoid(BrokerAddress broker, bool isUnresponsive = false)
    {
        lock (gate)
        {
            penalties.RemoveAll(penalty => penalty.IsExpired || HaveSameEndpoint(penalty.Broker, broker));
            penalties.Add(new Penalty(broker, isUnresponsive, Environment.TickCount64 + PenaltyMs));
        }
    }

    /// <summary>Renews a broker's penalty, so that it ranks behind brokers that failed earlier. Never improves its rank.</summary>
    public void Suspect(BrokerAddress broker)
    {
        lock (gate)
        {
            Avoid(broker, penalties.Find(penalty => HaveSameEndpoint(penalty.Broker, broker)) is { IsUnresponsive: true, IsExpired: false });
        }
    }

    public bool IsAvoided(BrokerAddress broker) => RankOf(broker) > 0;

    /// <summary>Returns the known brokers in random order, then the bootstrap servers, then the avoided brokers.</summary>
    /// <param name="previous">A broker to place last among the known brokers.</param>
    public IEnumerable<BrokerAddress> Order(ClusterSnapshot snapshot, BrokerAddress? previous)
    {
        var known = UsesOnlyBootstrap ? [] : snapshot.Brokers.Values.ToArray();
        random.Shuffle(known);
        if (previous is not null && Array.FindIndex(known, broker => HaveSameEndpoint(broker, previous)) is var index and >= 0)
        {
            (known[index], known[^1]) = (known[^1], known[index]);
        }

        var all = known.Concat(bootstrap);
        return all.Any(IsAvoided) ? all.OrderBy(RankOf) : all;
    }

    private bool HaveSameEndpoint(BrokerAddress left, BrokerAddress right) =>
        left.Port == right.Port && left.Host == right.Host && (!routesByNodeId || left.NodeId == right.NodeId);

    private int RankOf(BrokerAddress broker)
    {
        lock (gate)
        {
            var index = penalties.FindIndex(penalty => !penalty.IsExpired && HaveSameEndpoint(penalty.Broker, broker));
            return index < 0 ? 0 : 1 + index + (penalties[index].IsUnresponsive ? penalties.Count : 0);
        }
    }

    private sealed record Penalty(BrokerAddress Broker, bool IsUnresponsive, long ExpiresAt)
    {
        public bool IsExpired => Environment.TickCount64 >= ExpiresAt;
    }
}
