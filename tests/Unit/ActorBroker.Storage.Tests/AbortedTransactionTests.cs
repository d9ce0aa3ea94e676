using ActorBroker.Model;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Tests.Fixtures;

namespace ActorBroker.Storage.Tests;

/// <summary>Which aborted transactions a reader hears of who gets a part of the log.</summary>
public sealed class AbortedTransactionTests
{
    [Theory]
    [InlineData(1, false)]
    [InlineData(2, false)]
    [InlineData(3, true)]
    public void A_reader_hears_of_all_that_touch_its_records_and_of_few_others(int seed, bool restarts)
    {
        var random = new Random(seed);
        var log = new LogFixture(LogConfig.Default with { IndexIntervalBytes = 300 });
        var aborted = Fill(log, random);
        if (restarts)
        {
            log.CloseAndReopen();
        }

        for (var i = 0; i < 500; i++)
        {
            var from = new Offset(random.Next((int)log.View.LastStableOffset.Value));
            var read = log.View.Read(from, random.Next(1, 2000), log.View.LastStableOffset, atLeastOneBatch: true);
            var last = LogFixture.LastOffset(read.Slice.ToArray());

            var told = log.View.AbortedTransactions(from, log.View.LastStableOffset, read.Slice).Select(transaction => (transaction.FirstOffset.Value, transaction.LastOffset.Value)).ToList();

            read.Slice.Release();
            Assert.Equal(aborted.Where(transaction => transaction.Last >= from.Value && transaction.First <= last).Order(), told.Where(transaction => transaction.Item1 <= last).Order());
            // As near as the index tells: an interval of it, and the batch behind.
            Assert.All(told, transaction => Assert.InRange(transaction.Item1, 0, last + 10));
        }
    }

    [Fact]
    public void Recovery_needs_no_space_for_aborted_transactions()
    {
        var log = new LogFixture();
        var aborted = Fill(log, new Random(1));
        var end = log.View.LogEndOffset;
        log.Disk.FreeBytes = 0;

        log.Reopen(new(WasCleanShutdown: false, Offset.Zero, Offset.Zero, end));

        var found = log.View.Content.Segments.SelectMany(static segment => segment.Aborted.ReadAll());
        Assert.Equal(aborted, found.Select(static transaction => (transaction.FirstOffset.Value, transaction.LastOffset.Value)));
    }

    /// <summary>Transactions of three producers that overlap, over several segments.</summary>
    private static List<(long First, long Last)> Fill(LogFixture log, Random random)
    {
        var aborted = new List<(long, long)>();
        var (first, epochs, sequences) = (new long[3], new short[3], new int[3]);
        Array.Fill(first, -1);
        for (var i = 0; i < 600; i++)
        {
            var producer = random.Next(3);
            var offset = log.View.LogEndOffset.Value;
            if (first[producer] >= 0 && random.Next(3) == 0)
            {
                var commit = random.Next(2) == 0;
                log.Append(Batches.Marker(producer, ++epochs[producer], commit));
                if (!commit)
                {
                    aborted.Add((first[producer], offset));
                }

                (first[producer], sequences[producer]) = (-1, 0);
            }
            else
            {
                Assert.Equal(AppendStatus.Appended, log.Append(Batches.Of(producer, epochs[producer], sequences[producer]++, transactional: true)).Status);
                first[producer] = first[producer] < 0 ? offset : first[producer];
            }

            if (i % 70 == 0)
            {
                log.Log.Roll();
            }
        }

        log.Log.SetHighWatermark(log.View.LogEndOffset);
        return aborted;
    }
}
