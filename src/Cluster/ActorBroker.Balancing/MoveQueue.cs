using ActorBroker.Metadata.Balancing;

namespace ActorBroker.Balancing;

/// <summary>
/// Decides when the moves of a plan start. A plan fits the disks only in its end state, so a copy may have to wait until
/// another move has freed the space.
/// </summary>
internal sealed class MoveQueue(BalancePlan plan, int maxCopiesPerBroker)
{
    /// <summary>Bounds the size of requests, and the number of leaders that change together.</summary>
    private const int MaxInFlight = 200;
    private const double MaxTransientDiskUse = 0.95;

    private readonly List<BalanceMove> pending = [.. plan.Moves];
    private readonly Dictionary<int, int> copies = [];
    private readonly Dictionary<int, double> freeBytes = plan.Brokers.ToDictionary(
        static row => row.Broker.Id,
        static row => (row.Broker.CapacityBytes * MaxTransientDiskUse) - row.Broker.OtherBytes - row.Before.Bytes ?? double.MaxValue);

    private int inFlight;

    public IReadOnlyList<BalanceMove> Pending => pending;

    /// <summary>Removes and returns the moves that can start now, in the plan's order.</summary>
    public List<BalanceMove> Take()
    {
        List<BalanceMove> taken = [];
        foreach (var move in pending.TakeWhile(_ => inFlight < MaxInFlight).Where(Fits))
        {
            taken.Add(move);
            inFlight++;
            foreach (var broker in move.Added)
            {
                copies[broker] = copies.GetValueOrDefault(broker) + 1;
                freeBytes[broker] -= ReplicaBytes(move);
            }
        }

        pending.RemoveAll(taken.ToHashSet().Contains);
        return taken;
    }

    /// <summary>Releases what a completed or abandoned move had reserved.</summary>
    public void Release(BalanceMove move, bool isComplete)
    {
        inFlight--;
        foreach (var broker in move.Added)
        {
            copies[broker]--;
        }

        foreach (var broker in isComplete ? move.Removed : move.Added)
        {
            freeBytes[broker] += ReplicaBytes(move);
        }
    }

    private static long ReplicaBytes(BalanceMove move) => move.Bytes / Math.Max(1, move.Added.Count());

    private bool Fits(BalanceMove move) => move.Added.All(broker =>
        copies.GetValueOrDefault(broker) < maxCopiesPerBroker && ReplicaBytes(move) <= Math.Max(0, freeBytes[broker]));
}
