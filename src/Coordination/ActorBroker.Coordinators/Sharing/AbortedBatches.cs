using ActorBroker.Coordination.Sharing;
using ActorBroker.Model;
using ActorBroker.Replicas.Partitions;

namespace ActorBroker.Coordinators.Sharing;

/// <summary>Finds the batches that readers of committed records do not get.</summary>
internal static class AbortedBatches
{
    /// <param name="aborted">The aborted transactions among the batches; null for a reader that gets everything.</param>
    public static LogBatch[] Mark(IReadOnlyList<FetchedBatch> batches, IReadOnlyList<AbortedRange>? aborted)
    {
        var marked = new LogBatch[batches.Count];
        var next = new Queue<AbortedRange>((aborted ?? []).OrderBy(static transaction => transaction.FirstOffset));
        var open = new HashSet<ProducerId>();
        for (var i = 0; i < marked.Length; i++)
        {
            var batch = batches[i];
            while (next.TryPeek(out var transaction) && transaction.FirstOffset <= batch.Last)
            {
                open.Add(next.Dequeue().ProducerId);
            }

            marked[i] = new LogBatch(batch.First, batch.Last, !batch.IsControl && open.Contains(batch.Producer));
            if (batch.IsControl)
            {
                open.Remove(batch.Producer); // the end of its transaction
            }
        }

        return marked;
    }
}
