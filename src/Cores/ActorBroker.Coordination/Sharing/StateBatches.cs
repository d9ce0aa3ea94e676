using System.Collections.Immutable;
using ActorBroker.Model;

namespace ActorBroker.Coordination.Sharing;

/// <summary>What is stored of a partition's records: batches in the order of their offsets that do not overlap, each as long as it can be.</summary>
internal static class StateBatches
{
    /// <summary>Takes newer batches in. Where both know a record, the higher delivery count holds, and of equal ones the higher state.</summary>
    /// <param name="newer">In any order.</param>
    /// <param name="start">What lies below it is dropped.</param>
    public static ImmutableArray<StateBatch> Merge(ImmutableArray<StateBatch> known, IReadOnlyList<StateBatch> newer, Offset start)
    {
        var ordered = newer.OrderBy(static batch => batch.First).ToArray();
        for (var i = 1; i < ordered.Length; i++)
        {
            if (ordered[i].First <= ordered[i - 1].Last)
            {
                // They contradict each other: one after the other.
                return ordered.Aggregate(known, (merged, batch) => Merge(merged, [batch], start));
            }
        }

        return MergeOrdered(known, ordered, start);
    }

    private static ImmutableArray<StateBatch> MergeOrdered(ImmutableArray<StateBatch> known, StateBatch[] newer, Offset start)
    {
        var merged = ImmutableArray.CreateBuilder<StateBatch>(known.Length + newer.Length);
        var (left, right) = (new Reader(known), new Reader([.. newer]));
        while (left.Current is { } old && right.Current is { } fresh)
        {
            if (old.First == fresh.First)
            {
                var last = Offset.Min(old.Last, fresh.Last);
                Add(merged, (old.DeliveryCount, old.State).CompareTo((fresh.DeliveryCount, fresh.State)) > 0 ? old with { Last = last } : fresh with { Last = last }, start);
                left.SkipTo(last + 1);
                right.SkipTo(last + 1);
            }
            else
            {
                var (first, other) = old.First < fresh.First ? (left, fresh) : (right, old);
                var batch = first.Current!.Value;
                var last = Offset.Min(batch.Last, other.First - 1);
                Add(merged, batch with { Last = last }, start);
                first.SkipTo(last + 1);
            }
        }

        foreach (var rest in new[] { left, right })
        {
            while (rest.Current is { } batch)
            {
                Add(merged, batch, start);
                rest.SkipTo(batch.Last + 1);
            }
        }

        return merged.DrainToImmutable();
    }

    private static void Add(ImmutableArray<StateBatch>.Builder merged, StateBatch next, Offset start)
    {
        if (next.Last < start)
        {
            return;
        }

        next = next with { First = Offset.Max(next.First, start) };
        if (merged.Count > 0 && merged[^1] is var before && before.Last + 1 == next.First && before.State == next.State && before.DeliveryCount == next.DeliveryCount)
        {
            merged[^1] = before with { Last = next.Last };
        }
        else
        {
            merged.Add(next);
        }
    }

    /// <summary>Goes through batches, also by parts of them.</summary>
    private sealed class Reader
    {
        private readonly ImmutableArray<StateBatch> batches;
        private int next;

        public Reader(ImmutableArray<StateBatch> batches)
        {
            this.batches = batches;
            Current = batches.Length > 0 ? batches[0] : null;
        }

        public StateBatch? Current { get; private set; }

        public void SkipTo(Offset offset)
        {
            if (Current is { } batch && offset <= batch.Last)
            {
                Current = batch with { First = offset };
            }
            else
            {
                Current = ++next < batches.Length ? batches[next] : null;
            }
        }
    }
}
