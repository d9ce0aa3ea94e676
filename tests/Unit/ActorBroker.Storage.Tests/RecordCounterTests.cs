using ActorBroker.Model;
using ActorBroker.Model.Configs;
using ActorBroker.Storage.Compaction;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Reading;
using ActorBroker.Storage.Tests.Fixtures;

namespace ActorBroker.Storage.Tests;

/// <summary>The count of readable records, against a list of their offsets.</summary>
public sealed class RecordCounterTests
{
    [Theory]
    [InlineData(1, 20_000, false)]
    [InlineData(2, 1 << 30, false)]
    [InlineData(3, 3 << 20, true)]
    public void Counts_agree_with_a_model_while_transactions_overlap(int seed, int segmentBytes, bool restarts)
    {
        var random = new Random(seed);
        var log = new LogFixture(LogConfig.Default with { SegmentBytes = segmentBytes });
        SortedSet<long> readable = [];
        List<long>[] open = [[], [], []];
        var sequences = new int[open.Length];
        for (var step = 1; step <= 900; step++)
        {
            var (producer, records, first) = (random.Next(open.Length), random.Next(1, 5), log.View.LogEndOffset.Value);
            var offsets = Enumerable.Range(0, records).Select(index => first + index).ToList();
            if (random.Next(3) == 0)
            {
                log.Append(Batches.Plain(records, valueSize: Math.Min(segmentBytes / 10, 8_000)));
                readable.UnionWith(offsets);
            }
            else if (open[producer].Count == 0 || random.Next(2) == 0)
            {
                log.Append(Batches.Of(producer, 0, sequences[producer], records, transactional: true));
                sequences[producer] += records;
                open[producer].AddRange(offsets);
                readable.UnionWith(offsets);
            }
            else
            {
                var commits = random.Next(2) == 0;
                log.Append(Batches.Marker(producer, 0, commits));
                readable.ExceptWith(commits ? [] : open[producer]);
                open[producer].Clear();
            }

            if (restarts && step % 400 == 0)
            {
                log.CloseAndReopen();
            }

            log.Log.SetHighWatermark(log.View.LogEndOffset);
            var end = log.View.HighWatermark.Value;
            var from = random.NextInt64(end);
            var upTo = step % 2 == 0 ? end : random.NextInt64(from + 1, end + 1);
            var counter = new RecordCounter(log.View, new(long.MaxValue));
            var expected = readable.GetViewBetween(from, upTo - 1);
            Assert.Equal(expected.Count, counter.Count(new(from), new(upTo)));
            Assert.Equal(expected.Count == 0 ? null : expected.Min, counter.First?.Offset);
        }
    }

    [Fact]
    public void Compacted_records_are_not_counted()
    {
        var log = new LogFixture(new() { CleanupPolicy = CleanupPolicy.Compact, MinCleanableDirtyRatio = 0 });
        log.Append(Batches.Keyed(log.NowMs, ("a", "1"), ("b", "1"), ("a", "2")));
        log.Append(Batches.Keyed(log.NowMs, ("c", "1"), ("a", "3")));
        log.Log.SetHighWatermark(log.View.LogEndOffset);
        log.Log.Roll();
        var job = log.Log.TryBeginCompaction(new CompactionLimits(), log.NowMs)!;
        job.Run(default);
        log.Log.CompleteCompaction(job);

        var counts = Enumerable.Range(0, 5).Select(from => new RecordCounter(log.View, new(long.MaxValue)).Count(new(from), new(5)));

        Assert.Equal([3, 3, 2, 2, 1], counts);
    }

    [Fact]
    public void A_log_without_transactions_is_counted_from_its_first_batch_alone()
    {
        var log = new LogFixture();
        log.Append(2_000, records: 3, valueSize: 1_000);
        log.Log.SetHighWatermark(log.View.LogEndOffset);
        var before = log.Disk.BytesRead;

        Assert.Equal(5_990, new RecordCounter(log.View, new(long.MaxValue)).Count(new(10), log.View.HighWatermark));
        Assert.InRange(log.Disk.BytesRead - before, 0, 20_000);
    }

    [Fact]
    public void Counts_with_a_small_budget_become_exact_in_turns()
    {
        var log = new LogFixture();
        log.Append(2_000, records: 3, valueSize: 1_000);
        log.Append(Batches.Of(1, 0, 0, transactional: true));
        log.Append(Batches.Marker(1, 0, commit: false));
        log.CloseAndReopen();
        log.Log.SetHighWatermark(log.View.LogEndOffset);

        var results = Enumerable.Range(0, 8).Select(_ =>
        {
            var counter = new RecordCounter(log.View, new(2 << 20));
            return (counter.Count(Offset.Zero, log.View.HighWatermark), counter.IsExact);
        }).ToList();

        Assert.Equal(((6_002, false), (6_000, true)), (results[0], results[^1]));
    }
}
