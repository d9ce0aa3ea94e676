using ActorBroker.Model;
using ActorBroker.Model.Budgets;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Tests.Fixtures;

namespace ActorBroker.Storage.Tests;

/// <summary>What one step costs in a log that has accumulated aborted transactions, segments or producers.</summary>
public sealed class GrowthTests
{
    private readonly MemoryBudget budget = new(new(2 << 20), TimeProvider.System);

    [Fact]
    public void Recovery_reads_a_linear_amount_for_aborted_transactions()
    {
        static long Recover(int aborts)
        {
            var log = Abort(aborts);
            var before = log.Disk.BytesRead;
            Reopen(log, isClean: false);
            Assert.Equal(aborts, log.View.Content.Segments[0].Aborted.Count);
            return log.Disk.BytesRead - before;
        }

        Assert.InRange(Recover(3000), 1, 12 * Recover(300));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_fetch_reads_only_the_nearby_part_of_the_transaction_index(bool restarts)
    {
        var log = Abort(128 * 20);
        if (restarts)
        {
            log.Log.Close();
            Reopen(log, isClean: true);
        }

        for (var first = 0; first < log.View.LogEndOffset.Value; first += 2)
        {
            var before = log.Disk.BytesRead;

            var found = log.View.FindAbortedTransactions(new(first), new(first + 2));

            Assert.Equal(first, Assert.Single(found).FirstOffset.Value);
            Assert.InRange(log.Disk.BytesRead - before, 1, 10_000);
        }
    }

    [Fact]
    public void A_truncated_transaction_index_has_no_stale_blocks()
    {
        var log = Abort(1000);

        log.Log.TruncateTo(new(600));
        Abort(log, 2, 500);

        var found = log.View.FindAbortedTransactions(new(500), log.View.LogEndOffset);
        Assert.Equal(Enumerable.Range(250, 550).Select(static index => 2L * index), found.Select(static one => one.FirstOffset.Value));
    }

    [Fact]
    public void A_long_log_rewrites_its_manifest_for_few_rolls_and_recovers_the_rest()
    {
        var log = new LogFixture(LogConfig.Default with { SegmentBytes = 100 });
        Reopen(log, isClean: true);
        log.Append(700);
        var lengths = new HashSet<int>();

        for (var roll = 0; roll < 100; roll++)
        {
            log.Append(1);
            lengths.Add(log.Disk.Content(Path.Combine(log.Directory, ".actorbroker_manifest.tmp")).Length);
        }

        Assert.InRange(lengths.Count, 2, 7);
        Reopen(log, isClean: false);
        Assert.Equal((800, 800), (log.View.SegmentCount, log.View.LogEndOffset.Value));
    }

    [Fact]
    public void Under_pressure_the_oldest_idle_producers_are_forgotten()
    {
        var log = new LogFixture(memory: new(budget));
        log.Append(Batches.Of(0, 0, 0, transactional: true));

        for (var producer = 1; producer <= 10_000; producer++)
        {
            Assert.Equal(AppendStatus.Appended, log.Append(Batches.Of(producer, 0, 0)).Status);
        }

        Assert.InRange(budget.BytesOf(MemoryUse.Producers), budget.SharedBytes / 8, budget.SharedBytes);
        Assert.InRange(budget.ForgottenProducers, 7000, 10_000);
        Assert.Equal(AppendStatus.Duplicate, log.Append(Batches.Of(0, 0, 0, transactional: true)).Status);
        Assert.Equal(AppendStatus.Duplicate, log.Append(Batches.Of(9500, 0, 0)).Status);
        Assert.Equal(AppendStatus.Appended, log.Append(Batches.Of(1, 0, 1)).Status);
        log.Log.Close();
        Assert.Equal(0, budget.BytesOf(MemoryUse.Producers));
    }

    [Fact]
    public void Active_producers_do_not_suffer_for_a_leak_in_another_partition()
    {
        var log = new LogFixture(memory: new(budget));
        void Write(int producers, int sequence) => Assert.All(Enumerable.Range(0, producers),
            producer => Assert.Equal(AppendStatus.Appended, log.Append(Batches.Of(producer, 0, sequence)).Status));

        Write(1000, 0);
        budget.AccountOf(null)[MemoryUse.Producers].Add(budget.SharedBytes);
        log.Append(Batches.Of(1000, 0, 0));
        log.Log.ExpireProducers(1000);
        Write(600, 1);
        log.Log.ExpireProducers(2000);
        Assert.Equal(0, budget.ForgottenProducers);

        log.Log.ExpireProducers(400_000);

        Assert.Equal(401, budget.ForgottenProducers);
        Assert.Equal(AppendStatus.Duplicate, log.Append(Batches.Of(0, 0, 1)).Status);
    }

    [Fact]
    public void The_lost_transaction_index_of_an_unlisted_segment_is_rebuilt()
    {
        var log = Reopen(new(LogConfig.Default with { SegmentBytes = 200 }), isClean: true);
        Abort(log, 1, 300);
        log.Log.Close();
        Abort(Reopen(log, isClean: true), 2, 4);
        log.Log.Flush();
        var (end, index) = (log.View.LogEndOffset, log.View.Content.Segments[^2].Aborted.File.Path);
        log.Disk.Overwrite(index, []);

        log.Reopen(new(WasCleanShutdown: false, end, Offset.Zero, end) { IsChecked = true });

        Assert.Equal(304, log.View.FindAbortedTransactions(Offset.Zero, end).Count);
    }

    [Fact]
    public void With_enough_memory_no_producer_is_forgotten()
    {
        var log = new LogFixture(memory: new(budget));

        for (var producer = 0; producer < 1000; producer++)
        {
            log.Append(Batches.Of(producer, 0, 0));
        }

        Assert.Equal(AppendStatus.Duplicate, log.Append(Batches.Of(0, 0, 0)).Status);
        Assert.Equal(0, budget.ForgottenProducers);
    }

    /// <summary>Opens the log as a node does, with its manifest.</summary>
    private static LogFixture Reopen(LogFixture log, bool isClean)
    {
        log.Reopen(new(isClean, isClean ? log.Log.RecoveryPoint : Offset.Zero, Offset.Zero, log.View.LogEndOffset) { IsChecked = true });
        return log;
    }

    private static LogFixture Abort(int count) => Abort(Reopen(new(), isClean: true), 1, count);

    private static LogFixture Abort(LogFixture log, long producer, int count)
    {
        for (short epoch = 0; epoch < count; epoch++)
        {
            Assert.Equal(AppendStatus.Appended, log.Append(Batches.Of(producer, epoch, 0, transactional: true)).Status);
            Assert.Equal(AppendStatus.Appended, log.Append(Batches.Marker(producer, (short)(epoch + 1), commit: false)).Status);
            log.Log.SetHighWatermark(log.View.LogEndOffset);
        }

        return log;
    }
}
