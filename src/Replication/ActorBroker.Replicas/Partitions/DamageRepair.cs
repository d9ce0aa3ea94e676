using ActorBroker.Engine;
using ActorBroker.Links;
using ActorBroker.Model;
using ActorBroker.Replicas.Upkeep;
using ActorBroker.Replication;
using ActorBroker.Storage;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Files;
using ActorBroker.Storage.Reading;
using ActorBroker.Storage.Repair;
using Akka.Actor;

namespace ActorBroker.Replicas.Partitions;

/// <summary>
/// Damage at rest, found by the scrubber or by a read: the other replicas are asked for the damaged bytes (<see cref="RepairCore"/>), and the first that has exactly what belongs there
/// (<see cref="PartitionLog.TryRepair"/>) repairs it. Meanwhile the damage is not served. Indexes, and header fields that
/// the neighboring batches determine, are repaired locally. If another replica has the records but its bytes do not fit,
/// the log is copied again from the damage on.
/// </summary>
internal sealed class DamageRepair(ReplicaContext replica)
{
    private readonly RepairCore core = new((long)replica.Settings.RepairPause.TotalMilliseconds);

    /// <summary>The damage that others are asked for.</summary>
    private DamagedSpan? span;

    /// <summary>Whether another replica has shown that it holds the records of <see cref="span"/>.</summary>
    private bool hasOtherCopy;
    private int responses;
    private bool isSearching;

    /// <summary>The segments that were searched since the last pause ended, by base offset.</summary>
    private readonly HashSet<Offset> searched = [];

    private bool IsReplicated =>
        replica.Settings.Replication is not null && replica.Known.State.Replicas is { IsDefault: false, Length: > 1 };

    /// <summary>Gets whether the damage exceeds one response, so that a request only finds out who has its first batch.</summary>
    private bool IsTooLarge => span!.Length > RepairCore.MaxBytes;

    /// <summary>A batch at the offset cannot be read.</summary>
    public void OnDamage(Offset at)
    {
        if (core.IsRepairing || isSearching)
        {
            return;
        }

        try
        {
            RebuildIndexes();
            var spans = replica.Log.FindDamage();
            if (spans.Any(span => span.From <= at && at < span.Until))
            {
                Begin(spans);
            }
            else if (MaySearch(at))
            {
                isSearching = true;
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
        isSearching = false;
        if (error is not null)
        {
            ReplicaTrace.DamageNotFound(replica.Logger, error, replica.Partition.Id, error.Message);
        }

        foreach (var range in found)
        {
            ReplicaTrace.Damaged(replica.Logger, range);
        }

        try
        {
            RebuildIndexes();
            if (!core.IsRepairing)
            {
                Begin(replica.Log.FindDamage());
            }
        }
        catch (IOException e)
        {
            replica.Fail(e);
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
            hasOtherCopy |= !answer.Batches.IsEmpty;
            responses++;
            var problem = answer.Batches.IsEmpty ? "it has no intact copy"
                : IsTooLarge ? $"the damaged span exceeds {RepairCore.MaxBytes} bytes"
                : replica.Log.TryRepair(span!, answer.Batches);
            if (problem is not null)
            {
                CarryOut(core.Refused(problem, replica.Now));
                return;
            }

            ReplicaTrace.Repaired(replica.Logger, replica.Partition.Id, answer.From, span!);
            OnRepaired();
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
            if (batches.Length == 0 && question.MaxBytes == RepairCore.MaxBytes)
            {
                batches = WholeBatches.ReadSubstitute(replica.Log.View, question.From, question.Until);
            }
        }
        catch (IOException e)
        {
            ReplicaTrace.UnreadableForRepair(replica.Logger, replica.Partition.Id, question.Asker, question.From, e.Message);
        }

        replica.Send(question.Asker, new RepairAnswer(question.Partition, replica.Partition.Self, question.Attempt, batches));
    }

    private void OnRepaired()
    {
        replica.Logs.Listener.DamageRepaired(replica.Partition.Id, span!);
        core.Repaired();
        searched.Clear();
        replica.Log.Compaction.Resume();
        RebuildIndexes();
        replica.Partition.Readable.WakeAll();
        var spans = replica.Log.FindDamage();
        replica.Known.CopyFrom = spans.Any(other => other.From == replica.Known.CopyFrom) ? replica.Known.CopyFrom : null;
        Begin(spans);
    }

    private void RebuildIndexes()
    {
        foreach (var file in replica.Log.LocalRepair.RebuildIndexes())
        {
            searched.Clear();
            DamageTrace.IndexRebuilt(replica.Logger, replica.Partition.Id, file);
        }
    }

    /// <summary>Allows one search of each segment per pause, and another after a repair.</summary>
    private bool MaySearch(Offset at)
    {
        if (core.MaySearch(replica.Now))
        {
            searched.Clear();
        }

        var content = replica.Log.View.Content;
        return searched.Add(content.Segments[content.SegmentOf(at)].BaseOffset);
    }

    /// <summary>A reader knows only that something is wrong; where it begins and ends is seen by reading the segment, off the replica's thread.</summary>
    private void Search(PartitionLog damaged, Offset at) => Task
        .Run(() => new ReplicaActor.SegmentScrubbed(new LogScrubber(BandwidthLimit.None).ScrubAt(damaged, at, CancellationToken.None).Corrupt, null))
        .PipeTo(replica.Self, replica.Self, failure: error => new ReplicaActor.SegmentScrubbed([], error));

    private void Begin(IReadOnlyList<DamagedSpan> spans)
    {
        var state = replica.Known.State;
        var others = IsReplicated
            ? state.Replicas.Where(other => other.Node != replica.Partition.Self && !other.IsFenced).Select(other => other.Node)
                .OrderBy(node => state.Isr.Contains(node) ? 0 : 1)
            : Enumerable.Empty<NodeId>();
        var damaged = spans.Select(static span => new Damage(span.File, span.Position, Math.Min(span.Length, RepairCore.MaxBytes)));
        var effect = core.Begin(damaged, others, replica.Now);
        (span, hasOtherCopy, responses) = (Find(spans, effect.Damage), false, 0);
        CarryOut(effect);
    }

    private void CarryOut(in RepairEffect effect)
    {
        switch (effect.Kind)
        {
            case RepairEffectKind.Ask:
                var until = IsTooLarge ? span!.From + 1 : span!.Until;
                replica.Send(
                    effect.Node,
                    new RepairQuestion(replica.WirePartition, replica.Partition.Self,
                        effect.Attempt, span.From, until, RepairCore.MaxBytes));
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
        if (Find(spans, effect.Damage) is null)
        {
            Begin(spans);
            return;
        }

        if (!hasOtherCopy && replica.Log.LocalRepair.TryFixHeaders(span!))
        {
            DamageTrace.HeaderFixed(replica.Logger, replica.Partition.Id, span!);
            OnRepaired();
            return;
        }

        if (hasOtherCopy)
        {
            DamageTrace.CopyingAgain(replica.Logger, replica.Partition.Id, span!, effect.Reasons, span!.From);
            replica.RequestCopyFrom(span.From);
        }
        else
        {
            ReplicaTrace.StaysDamaged(replica.Logger, replica.Partition.Id, span!, effect.Reasons);
            DamageTrace.NoIntactCopy(replica.Logger, replica.Partition.Id, span!, replica.Log.Directory.Path);
            if (IsReplicated && responses < replica.Known.State.Replicas.Length - 1)
            {
                // An absent replica may have the records, and nothing reads a follower's log. The margin outlasts the core's pause.
                replica.Actor.RemindAfter(replica.Settings.RepairPause * 1.1, new ReplicaActor.DamageFound(span!.From));
            }
        }

        replica.Logs.Listener.DamageRemains(replica.Partition.Id, span!);
        Begin(spans);
    }

    private static DamagedSpan? Find(IReadOnlyList<DamagedSpan> spans, Damage damage) =>
        spans.FirstOrDefault(span => span.File == damage.File && span.Position == damage.Position);
}
