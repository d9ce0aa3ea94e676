using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.WebConsole.Messages.Reading;

/// <summary>
/// Finds the last records of all partitions that a filter takes. Logs can only be read forwards: it reads the last offset of each partition, then more before it, as many as the budget has
/// room for by the size of the records seen so far. Partitions whose records are older than what is found are left alone.
/// </summary>
internal sealed class BackwardReading(ClientOptions access, MessagePresenter presenter, MessageQuery query, ReadBudget budget)
{
    /// <summary>How many offsets of a partition are read in one round at most.</summary>
    private const long MaxStep = 100_000;

    /// <summary>How many times as far each round goes back.</summary>
    private const long Growth = 8;

    private readonly NewestMessages newest = new(query.Limit);

    /// <summary>Of each partition the time of the oldest record seen.</summary>
    private readonly Dictionary<TopicPartition, long> reached = [];

    /// <param name="ranges">Where to look, from the ends on.</param>
    public async Task<MessagePage> ReadAsync(Dictionary<TopicPartition, OffsetRange> ranges, CancellationToken cancellation)
    {
        // What is not looked at yet of each partition.
        var left = ranges.Where(static one => one.Value.Begin < one.Value.End).ToDictionary();
        var step = 1L;
        await using (var reader = new RangeReader(access))
        {
            while (!budget.IsUsedUp && left.Where(MayHaveNewer).ToList() is { Count: > 0 } next)
            {
                var round = next.ToDictionary(static one => one.Key, one => one.Value with { Begin = Math.Max(one.Value.Begin, one.Value.End - step) });
                await ReadRoundAsync(reader, round, cancellation).ConfigureAwait(false);
                foreach (var (partition, range) in round.Where(one => !reader.Left.ContainsKey(one.Key)))
                {
                    left[partition] = left[partition] with { End = range.Begin };
                }

                step = NextStep(step, next.Count);
            }
        }

        return Page(ranges, left);
    }

    private bool MayHaveNewer(KeyValuePair<TopicPartition, OffsetRange> partition) => partition.Value.Begin < partition.Value.End
        && (!newest.IsFull || (reached.TryGetValue(partition.Key, out var time) && time > newest.OldestMs));

    private async Task ReadRoundAsync(RangeReader reader, Dictionary<TopicPartition, OffsetRange> round, CancellationToken cancellation)
    {
        await foreach (var stored in reader.ReadAsync(round, budget, cancellation).ConfigureAwait(false))
        {
            reached[stored.Partition] = Math.Min(stored.TimestampMs, reached.GetValueOrDefault(stored.Partition, long.MaxValue));
            if (newest.HasRoomFor(stored.TimestampMs, stored.Partition.Partition, stored.Offset)
                && await presenter.OpenAsync(stored, cancellation).ConfigureAwait(false) is var record && record.Matches(query.Filter))
            {
                newest.Add(await presenter.ShowAsync(record, cancellation).ConfigureAwait(false));
            }
        }

        // A partition that was not read to the end of its part lacks the newest of it: what was found there waits for the next request.
        newest.Remove(one => reader.Left.ContainsKey(new TopicPartition(query.Topic, one.Partition)) && one.Offset >= round[new TopicPartition(query.Topic, one.Partition)].Begin);
    }

    private long NextStep(long step, int partitions)
    {
        var room = budget.Records == 0 ? MaxStep : budget.BytesLeft / Math.Max(1, budget.Bytes / budget.Records) / partitions;
        var wanted = Math.Min(step * Growth, query.Filter.IsEverything ? query.Limit : MaxStep);
        return Math.Max(1, Math.Min(wanted, room));
    }

    private MessagePage Page(Dictionary<TopicPartition, OffsetRange> ranges, Dictionary<TopicPartition, OffsetRange> left)
    {
        var more = new Dictionary<int, long>();
        foreach (var (partition, range) in ranges)
        {
            var end = Math.Max(left.TryGetValue(partition, out var unread) ? unread.End : range.Begin, newest.NextOlder(partition.Partition));
            if (end > range.Begin)
            {
                more.Add(partition.Partition, end);
            }
        }

        return new MessagePage(
            MessageReader.Sorted(newest.All), budget.Records, budget.Bytes,
            more.Count == 0 ? null : ReadPosition.Cursor(backward: true, more),
            more.Count == 0 ? "end" : newest.IsFull ? "limit" : "budget")
        {
            Remaining = ranges.Sum(one => more.GetValueOrDefault(one.Key.Partition, one.Value.Begin) - one.Value.Begin),
        };
    }
}
