using System.Collections.Immutable;

namespace ActorBroker.Metadata.Balancing;

/// <summary>The starting layout for new partitions: round robin over the brokers, with alternating racks.</summary>
internal sealed class BrokerRing(IReadOnlyList<BrokerLoad> brokers)
{
    private readonly BrokerLoad[] active = Interleave(brokers.Where(static broker => broker.Availability == BrokerAvailability.Active));
    private readonly BrokerLoad[] reserve = Interleave(brokers.Where(static broker => broker.Availability != BrokerAvailability.Active));

    public int ActiveCount => active.Length;

    /// <summary>Returns the active brokers in the ring's order, starting at a position.</summary>
    public BrokerLoad[] From(int position) => [.. active[(position % active.Length)..], .. active[..(position % active.Length)]];

    public ImmutableArray<int> ReplicasAt(int position, int factor)
    {
        // The followers' distance from the leader changes with every round, so that a failed broker's load spreads widely.
        var (round, leader) = Math.DivRem(position, active.Length);
        var followers = active.Length - 1;
        List<BrokerLoad> chosen = [active[leader]];
        var candidates = Enumerable.Range(round, followers).Select(step => active[(leader + 1 + (step % followers)) % active.Length])
            .Where(broker => !chosen.Exists(one => one.Id == broker.Id));
        while (chosen.Count < Math.Min(factor, active.Length))
        {
            chosen.Add(candidates.FirstOrDefault(broker => broker.Rack is null || !chosen.Exists(one => one.Rack == broker.Rack))
                ?? candidates.First());
        }

        chosen.AddRange(Enumerable.Range(position, factor - chosen.Count).Select(step => reserve[step % reserve.Length]));
        return [.. chosen.Select(static broker => broker.Id)];
    }

    private static BrokerLoad[] Interleave(IEnumerable<BrokerLoad> brokers) =>
    [
        .. brokers.GroupBy(static broker => broker.Rack ?? "")
            .SelectMany(static rack => rack.OrderBy(static broker => broker.Id).Select(static (broker, index) => (broker, index)))
            .OrderBy(static entry => entry.index).ThenBy(static entry => entry.broker.Rack, StringComparer.Ordinal)
            .Select(static entry => entry.broker),
    ];
}
