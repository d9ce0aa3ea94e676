using System.Runtime.CompilerServices;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Sql.Language.Diagnostics;

namespace ActorBroker.Sql.Engine.Scans;

/// <summary>Follows topics without end, and merges their partitions by time so that a backlog does not make records late.</summary>
internal sealed class SqlTopicTail(SqlQueryContext context, IReadOnlyList<SqlOffsetRange> ranges)
{
    private const int BatchRecords = 500;
    private const int PartitionCheckMs = 30_000;

    /// <summary>The time that other partitions wait for one that lags, since it may be offline.</summary>
    private const int MaxWaitMs = 5000;

    /// <summary>Gets the order of records. In a tie, the earlier range comes first.</summary>
    public Func<ConsumeResult, long> TimeOf { get; init; } = static record => record.TimestampMs;

    public static SqlOffsetRange[] StartAt(SqlOffsetRange[] ranges, bool beginning) =>
        beginning ? ranges : Array.ConvertAll(ranges, static range => range with { Start = range.End });

    /// <summary>Returns batches of records, and empty batches while there are none to wait for. The list is reused.</summary>
    public async IAsyncEnumerable<List<ConsumeResult>> ReadAsync([EnumeratorCancellation] CancellationToken cancellation = default)
    {
        await using var cursor = context.Topics.OpenCursor(ranges);
        var heads = new PriorityQueue<TailInput, (long, int)>();
        List<TailInput> empty = [.. ranges.Select((range, index) => new TailInput(range, index, context.Time))];
        List<ConsumeResult> batch = [];
        for (var checkedMs = context.Time.NowMs(); ; batch.Clear())
        {
            cancellation.ThrowIfCancellationRequested();
            empty.RemoveAll(input => input.Fill(cursor) && TryEnqueue(input));
            var mustWait = empty.Exists(static input => input.IsAwaited);
            while (!mustWait && batch.Count < BatchRecords && heads.TryDequeue(out var input, out _))
            {
                batch.Add(input.Take());
                if (!TryEnqueue(input))
                {
                    empty.Add(input);
                    mustWait = input.IsAwaited;
                }
            }

            if (batch.Count > 0 || !mustWait)
            {
                yield return batch;
            }

            if (batch.Count == 0)
            {
                await cursor.WaitAsync(cancellation);
            }

            if (context.Time.NowMs() - checkedMs > PartitionCheckMs)
            {
                await CheckPartitionsAsync(cancellation);
                checkedMs = context.Time.NowMs();
            }
        }

        bool TryEnqueue(TailInput input)
        {
            if (input.Head is not { } head)
            {
                return false;
            }

            heads.Enqueue(input, (ranges.Count == 1 ? 0 : TimeOf(head), input.Index));
            return true;
        }
    }

    private async Task CheckPartitionsAsync(CancellationToken cancellation)
    {
        foreach (var (topic, count) in ranges.CountBy(static range => range.Partition.Topic))
        {
            if ((await context.Topics.DescribeAsync(topic, cancellation))?.Partitions != count)
            {
                throw new SqlException($"Topic {topic} was deleted or has new partitions. Run the query again.");
            }
        }
    }

    private sealed class TailInput(SqlOffsetRange range, int index, TimeProvider time)
    {
        private readonly List<ConsumeResult> records = [];
        private int next;
        private bool lags;
        private long? emptySinceMs;

        public int Index => index;

        public ConsumeResult? Head => next < records.Count ? records[next] : null;

        public bool IsAwaited => lags && !(time.NowMs() - emptySinceMs > MaxWaitMs);

        public ConsumeResult Take() => records[next++];

        public bool Fill(ISqlCursor cursor)
        {
            records.Clear();
            var (position, end) = cursor.Read(range.Partition, records);
            (next, lags) = (0, position < (end ?? range.End));
            emptySinceMs = records.Count > 0 || !lags ? null : emptySinceMs ?? time.NowMs();
            return records.Count > 0;
        }
    }
}
