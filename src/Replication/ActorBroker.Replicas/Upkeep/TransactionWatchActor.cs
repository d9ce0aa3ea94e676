using System.Diagnostics.Metrics;
using ActorBroker.Engine;
using ActorBroker.Model;
using ActorBroker.Model.Figures;
using ActorBroker.Replicas.Partitions;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Replicas.Upkeep;

/// <summary>
/// Looks at the partitions that this node leads for transactions that stay open: readers of committed records stand still there. Says once which transaction it is, and counts such partitions.
/// Supervision: restarted; then each transaction has its time again.
/// </summary>
public sealed class TransactionWatchActor : HandlerActor
{
    public const string MeterName = "ActorBroker.Transactions";

    private static readonly Meter Meter = new(MeterName);
    private static readonly UpDownCounter<int> Blocked = Meter.CreateUpDownCounter<int>(
        "actorbroker.transactions.blocked", "{partition}", "Partitions whose committed records are held back by a transaction that stays open");

    private readonly PartitionChangeFeed.Subscription changes;
    private readonly LocalPartitions partitions;
    private readonly TimeProvider time;
    private readonly ILogger logger = ActorLogger.Of(Context);

    /// <summary>Where readers stand still, and since when.</summary>
    private Dictionary<Partition, Standstill> standstills = [];
    private ICancelable? looks;

    public TransactionWatchActor(LocalPartitions partitions, TimeProvider time)
    {
        changes = partitions.Changes.Subscribe();
        this.partitions = partitions;
        this.time = time;
        Receive<Look>(_ => OnLook());
    }

    /// <summary>How long a transaction may hold readers back without a word about it.</summary>
    public TimeSpan Patience { get; init; } = TimeSpan.FromMinutes(1);

    public TimeSpan Interval { get; init; } = TimeSpan.FromSeconds(10);

    protected override void PreStart() => looks = time.TellEvery(Context, Interval, Look.Instance);

    protected override void PostStop()
    {
        changes.Dispose();
        looks?.Cancel();
        partitions.Blocked = [];
        Blocked.Add(-standstills.Values.Count(static standstill => standstill.IsTold));
    }

    private void OnLook()
    {
        var now = time.GetUtcNow();
        var next = new Dictionary<Partition, Standstill>();
        foreach (var partition in changes.Take())
        {
            if (partition.Offsets is not { IsHeldBack: true } offsets)
            {
                continue;
            }

            changes.Revisit(partition);
            if (partition is { IsServing: true, MirrorLink: null })
            {
                var at = offsets.Latest(ReadIsolation.Committed).Offset;
                var standstill = standstills.TryGetValue(partition, out var known) && known.At == at ? known : new Standstill(at, now, false);
                next.Add(partition, standstill with { IsTold = standstill.IsTold || TryTell(partition, standstill, now) });
            }
        }

        Blocked.Add(next.Values.Count(static standstill => standstill.IsTold) - standstills.Values.Count(static standstill => standstill.IsTold));
        standstills = next;
        partitions.Blocked =
        [
            .. from entry in next
               where entry.Value.IsTold
               let transaction = entry.Key.Log?.FindBlockingTransaction()
               where transaction is not null
               select new BlockedPartition(
                   entry.Key.Id.Topic, entry.Key.Id.Partition, entry.Value.At.Value, transaction.Value.Producer.Value,
                   entry.Value.Since.ToUnixTimeMilliseconds()),
        ];
    }

    private bool TryTell(Partition partition, in Standstill standstill, DateTimeOffset now)
    {
        if (now - standstill.Since < Patience || partition.Log?.FindBlockingTransaction() is not { } transaction)
        {
            return false;
        }

        ReplicaTrace.HeldBack(logger, partition.Id, standstill.At, transaction.Producer, transaction.Epoch, standstill.Since);
        return true;
    }

    private readonly record struct Standstill(Offset At, DateTimeOffset Since, bool IsTold);

    private sealed record Look
    {
        public static Look Instance { get; } = new();
    }
}
