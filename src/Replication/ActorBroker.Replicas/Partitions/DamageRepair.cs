using ActorBroker.Engine;
using ActorBroker.Links;
using ActorBroker.Model;
using ActorBroker.Replicas.Upkeep;
using ActorBroker.Replication;
using ActorBroker.Storage;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Files;
using ActorBroker.Storage.Reading;
using Akka.Actor;

namespace ActorBroker.Replicas.Partitions;

/// <summary>
/// Damage at rest, found by the scrubber or by a read: the other replicas are asked for the damaged bytes (<see cref="RepairCore"/>), and the first that has exactly what belongs there
/// (<see cref="PartitionLog.TryRepair"/>) repairs it. Nothing is truncated, so nothing that was acknowledged is lost; meanwhile, and when nobody has it, the damage is not served.
/// </summary>
internal sealed class DamageRepair(ReplicaContext replica)
{
    private readonly RepairCore core = new((long)replica.Settings.RepairPause.TotalMilliseconds);

    /// <summary>The damage that others are asked for.</summary>
    private DamagedSpan? span;

    /// <summary>A batch at the offset cannot be read.</summary>
    public void OnDamage(Offset at)
    {
        if (core.IsRepairing || replica.Settings.Replication is null || replica.Known.State is not { Replicas.Length: > 1 })
        {
            return;
        }

        try
        {
            var spans = replica.Log.FindDamage();
            if (spans.Any(span => span.From <= at && at < span.Until))
            {
                Begin(spans);
            }
            else if (core.MaySearch(replica.Now))
            {
                Search(replica.Log, at);
            }
        }
        catch (IOException e)
        {
            ReplicaTrace.UnreadableDamage(replica.Logger, e, replica.Partition.Id, at, e.Message);
        }
    }

    public void OnSegmentScrubbed(IReadOnlyList<CorruptRange> found, Exception? error)
    {
        if (error is not null)
        {
            ReplicaTrace.DamageNotFound(replica.Logger, error, replica.Partition.Id, error.Message);
        }

        foreach (var range in found)
        {
            ReplicaTrace.Damaged(replica.Logger, range);
        }

        if (!core.IsRepairing)
        {
            Begin(replica.Log.FindDamage());
        }
    }

    public void OnTimeout(long attempt) => CarryOut(core.TimedOut(attempt, replica.Now));

    public void OnAnswer(RepairAnswer answer)
    {
        if (!core.IsAwaited(answer.Attempt, answer.From))
        {
            return;
        }

        try
        {
            if ((answer.Batches.IsEmpty ? "it has no intact copy" : replica.Log.TryRepair(span!, answer.Batches)) is { } problem)
            {
                CarryOut(core.Refused(problem, replica.Now));
                return;
            }

            ReplicaTrace.Repaired(replica.Logger, replica.Partition.Id, answer.From, span!);
            replica.Logs.Listener.DamageRepaired(replica.Partition.Id, span!);
            core.Repaired();
            replica.Partition.Readable.WakeAll();
            Begin(replica.Log.FindDamage());
        }
        catch (IOException e)
        {
            core.Stop();
            replica.Fail(e);
        }
    }

    /// <summary>Another replica is damaged.</summary>
    public void OnQuestion(RepairQuestion question)
    {
        byte[] batches = [];
        try
        {
            batches = question.MaxBytes is > 0 and <= RepairCore.MaxBytes ? replica.Log.ReadWhole(question.From, question.Until, question.MaxBytes) : [];
        }
        catch (IOException e)
        {
            ReplicaTrace.UnreadableForRepair(replica.Logger, replica.Partition.Id, question.Asker, question.From, e.Message);
        }

        replica.Send(question.Asker, new RepairAnswer(question.Partition, replica.Partition.Self, question.Attempt, batches));
    }

    /// <summary>A reader knows only that something is wrong; where it begins and ends is seen by reading the segment, off the replica's thread.</summary>
    private void Search(PartitionLog damaged, Offset at) => Task
        .Run(() => new ReplicaActor.SegmentScrubbed(new LogScrubber(BandwidthLimit.None).ScrubAt(damaged, at, CancellationToken.None).Corrupt, null))
        .PipeTo(replica.Self, replica.Self, failure: error => new ReplicaActor.SegmentScrubbed([], error));

    private void Begin(IReadOnlyList<DamagedSpan> spans)
    {
        var state = replica.Known.State;
        var others = state.Replicas.Where(other => other.Node != replica.Partition.Self && !other.IsFenced).Select(other => other.Node).OrderBy(node => state.Isr.Contains(node) ? 0 : 1);
        var effect = core.Begin(spans.Select(static span => new Damage(span.File, span.Position, span.Length)), others, replica.Now);
        span = Find(spans, effect.Damage);
        CarryOut(effect);
    }

    private void CarryOut(in RepairEffect effect)
    {
        switch (effect.Kind)
        {
            case RepairEffectKind.Ask:
                replica.Send(effect.Node, new RepairQuestion(replica.WirePartition, replica.Partition.Self, effect.Attempt, span!.From, span.Until, span.Length));
                replica.Actor.RemindAfter(replica.Settings.RepairTimeout, new ReplicaActor.RepairTimedOut(effect.Attempt));
                break;
            case RepairEffectKind.GiveUp:
                GiveUp(effect);
                break;
        }
    }

    private void GiveUp(in RepairEffect effect)
    {
        var spans = replica.Log.FindDamage();
        if (Find(spans, effect.Damage) is not null)
        {
            ReplicaTrace.StaysDamaged(replica.Logger, replica.Partition.Id, span!, effect.Reasons);
            replica.Logs.Listener.DamageRemains(replica.Partition.Id, span!);
        }

        Begin(spans);
    }

    private static DamagedSpan? Find(IReadOnlyList<DamagedSpan> spans, Damage damage) =>
        spans.FirstOrDefault(span => span.File == damage.File && span.Position == damage.Position);
}
