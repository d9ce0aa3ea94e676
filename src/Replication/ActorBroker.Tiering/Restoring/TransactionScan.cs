using ActorBroker.Model;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Tiering.Restoring;

/// <param name="FirstOffset">The first of its batches that the scan has seen.</param>
/// <param name="IsAborted">Whether <c>read_committed</c> consumers skip its records.</param>
internal sealed record UnmarkedTransaction(ProducerId Producer, ProducerEpoch Epoch, Offset FirstOffset, bool IsAborted);

/// <summary>Follows a log forwards, and tracks the transactions whose marker it has not reached.</summary>
internal sealed class TransactionScan
{
    private readonly Dictionary<ProducerId, UnmarkedTransaction> open = [];

    /// <summary>Gets the offset at which the next read starts.</summary>
    public Offset Position { get; private set; }

    public IEnumerable<UnmarkedTransaction> OpenBelow(Offset end) => open.Values.Where(transaction => transaction.FirstOffset < end);

    public void SkipTo(Offset offset) => Position = Offset.Max(Position, offset);

    /// <summary>Consumes the result of one <c>read_committed</c> read.</summary>
    public void Add(ReadOnlySpan<byte> batches, IReadOnlyList<AbortedRange> aborted)
    {
        var pending = new Queue<AbortedRange>(aborted.OrderBy(static range => range.FirstOffset));
        HashSet<ProducerId> aborting = [];
        for (; BatchHeader.TryRead(batches, out var batch) && batch.Size <= batches.Length; batches = batches[batch.Size..])
        {
            while (pending.TryPeek(out var next) && next.FirstOffset <= batch.LastOffset)
            {
                aborting.Add(pending.Dequeue().ProducerId);
            }

            if (batch.IsControl)
            {
                open.Remove(batch.ProducerId);
                aborting.Remove(batch.ProducerId);
            }
            else if (batch.IsTransactional)
            {
                var first = open.GetValueOrDefault(batch.ProducerId)?.FirstOffset ?? batch.BaseOffset;
                open[batch.ProducerId] = new(batch.ProducerId, batch.ProducerEpoch, first, aborting.Contains(batch.ProducerId));
            }

            SkipTo(batch.NextOffset);
        }
    }
}
