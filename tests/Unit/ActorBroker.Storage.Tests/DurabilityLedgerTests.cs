using ActorBroker.Model;
using ActorBroker.Model.Configs;
using ActorBroker.Storage.Checkpoints;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Tests.Fixtures;

namespace ActorBroker.Storage.Tests;

public sealed class DurabilityLedgerTests : IDisposable
{
    private static readonly LogConfig Syncing = new() { FlushMode = FlushMode.GroupCommit };

    private readonly CommitFixture node = new();
    private readonly Guid first = Guid.NewGuid();
    private DurabilityLedger ledger;

    public DurabilityLedgerTests()
    {
        ledger = new DurabilityLedger(node.Logs, first);
        ledger.OnRegistered();
    }

    public void Dispose() => node.Dispose();

    [Fact]
    public void A_log_that_syncs_is_intact_after_any_number_of_power_failures()
    {
        ledger.Track(node[0], Syncing);
        node.Append(0);
        node.Commit(0);
        node.Logs.WriteCheckpoints();

        var report = Enumerable.Range(0, 20).Select(_ => LosePower()).ToList()[^1];

        Assert.Contains(first, report.Incarnations);
        Assert.Empty(report.UnsyncedTopics);
        Assert.Empty(report.TruncatedPartitions);
    }

    [Fact]
    public void A_topic_is_reported_while_one_of_its_logs_does_not_sync()
    {
        ledger.Track(node[0], LogConfig.Default);
        ledger.Track(node[1], LogConfig.Default);
        ledger.Track(node[0], Syncing);

        Assert.Equal("orders", Assert.Single(LosePower().UnsyncedTopics));
        Assert.Equal("orders", Assert.Single(LosePower().UnsyncedTopics));
    }

    [Fact]
    public void A_change_to_group_commit_syncs_what_was_acknowledged_before()
    {
        ledger.Track(node[0], LogConfig.Default);
        var batch = node.Append(0);

        ledger.Track(node[0], Syncing);

        Assert.Empty(LosePower().UnsyncedTopics);
        Assert.Equal(batch, node.Content(0));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Records_lost_in_recovery_are_reported_until_the_broker_has_registered(bool losesDirectory)
    {
        node.Append(0);
        node[0].Flush();
        node.Logs.WriteCheckpoints();
        var directory = node[0].DirectoryPath;
        node.Restart(() =>
        {
            node.Disk.KillProcess();
            node.Disk.Overwrite($"{directory}/00000000000000000000.log", []);
            if (losesDirectory)
            {
                node.Disk.DeleteDirectory(directory);
            }
        });

        DurabilityLedger.RecordLosses(node.Logs);
        node[1].Flush();
        node.Logs.WriteCheckpoints();

        Assert.Equal("orders-0", Assert.Single(LosePower().TruncatedPartitions));
        ledger.OnRegistered();
        Assert.Empty(LosePower().TruncatedPartitions);
    }

    [Fact]
    public void A_log_that_is_cut_at_a_corrupt_batch_is_reported_without_any_checkpoint()
    {
        node.Append(0);
        node.Disk.FlipBit($"{node[0].DirectoryPath}/00000000000000000000.log", 90, 0);

        node.Restart(node.Disk.KillProcess);

        Assert.Equal("orders-0", Assert.Single(new DurabilityLedger(node.Logs, Guid.NewGuid()).Report.TruncatedPartitions));
    }

    [Fact]
    public void A_ledger_that_cannot_be_updated_covers_nothing()
    {
        var log = node[0];
        node.Disk.Fault = static (_, path) => path.EndsWith("durability.tmp", StringComparison.Ordinal) ? new IOException("failed") : null;

        ledger.Track(log, LogConfig.Default);

        node.Disk.Fault = null;
        Assert.DoesNotContain(first, LosePower().Incarnations);
    }

    [Fact]
    public void An_overlong_list_matches_every_name() =>
        Assert.Equal("*", Assert.Single(DurabilityFile.Bounded(Enumerable.Range(0, 1_001).Select(static i => $"t{i}"))));

    private DurabilityFile LosePower()
    {
        node.LosePower();
        ledger = new DurabilityLedger(node.Logs, Guid.NewGuid());
        return ledger.Report;
    }
}
