using System.Text;
using ActorBroker.Model;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Tests.Fixtures;

namespace ActorBroker.Storage.Tests;

public sealed class RenamedLogTests : IDisposable
{
    private const string NotePath = CommitFixture.Root + "/.actorbroker_renames";

    private readonly CommitFixture node = new();

    public void Dispose() => node.Dispose();

    [Fact]
    public void Renaming_a_topic_does_not_rewrite_the_checkpoints_for_each_log()
    {
        var id = Fill(50);
        var writes = 0;
        node.Disk.Fault = (_, path) =>
        {
            writes += path.Contains("offset-checkpoint", StringComparison.Ordinal) ? 1 : 0;
            return null;
        };

        Rename(id, HiddenTopicName.Of(id), 50);

        Assert.Equal(0, writes);
        Assert.Equal(50, node.Logs.Logs.Count(log => log.Partition.Topic == HiddenTopicName.Of(id)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_power_failure_at_any_point_leaves_each_log_with_its_own_offsets(bool reusesName)
    {
        for (var (allowed, isComplete) = (0, false); !isComplete; allowed++)
        {
            using var test = new RenamedLogTests();
            var id = test.Fill(3);
            var operations = 0;
            test.node.Disk.Fault = (_, _) => ++operations > allowed ? new IOException("the power is gone") : null;
            Record.Exception(() =>
            {
                test.Rename(id, HiddenTopicName.Of(id), 3);
                if (reusesName)
                {
                    test.node.Logs.GetOrCreate(new("orders", 0), TopicId.NewRandom(), LogConfig.Default);
                }

                test.Rename(id, "restored", 2);
            });
            isComplete = operations <= allowed;

            test.node.LosePower();

            var logs = test.node.Logs.Logs.Where(log => log.TopicId == id).OrderBy(static log => log.Partition.Partition);
            Assert.Equal(
                [(1, 3, 3), (1, 4, 4), (1, 5, 5)],
                logs.Select(static log => (log.View.LogStartOffset.Value, log.View.HighWatermark.Value, log.RecoveryPoint.Value)));
            Assert.All(test.node.Logs.Logs.Except(logs), static log => Assert.Equal(Offset.Zero, log.View.LogEndOffset));
            Assert.Empty(new DurabilityLedger(test.node.Logs, Guid.NewGuid()).Report.TruncatedPartitions);
        }
    }

    [Fact]
    public void A_log_that_disappears_during_a_rename_is_reported_as_lost()
    {
        var id = Fill(2);
        Rename(id, "restored", 1);

        node.Restart(() =>
        {
            node.Disk.KillProcess();
            node.Disk.DeleteDirectory($"{CommitFixture.Root}/orders-1");
        });

        Assert.Equal("orders-1", Assert.Single(new DurabilityLedger(node.Logs, Guid.NewGuid()).Report.TruncatedPartitions));
    }

    [Fact]
    public void The_note_lasts_until_the_checkpoints_have_the_new_names()
    {
        Rename(Fill(1), "restored", 1);
        node.LosePower();
        Assert.Equal("orders restored\n", Encoding.UTF8.GetString(node.Disk.Content(NotePath)));

        node.Logs.WriteRecoveryPoints();
        node.LosePower();

        Assert.False(node.Disk.FileExists(NotePath));
        var log = Assert.Single(node.Logs.Logs);
        Assert.Equal((1, 3, 3), (log.View.LogStartOffset.Value, log.View.HighWatermark.Value, log.RecoveryPoint.Value));
    }

    /// <summary>Creates checkpointed logs that start at 1 and end at 3, 4 and so on.</summary>
    private TopicId Fill(int partitions)
    {
        for (var partition = 0; partition < partitions; partition++)
        {
            while (node[partition].View.LogEndOffset.Value < partition + 3)
            {
                node.Append(partition);
            }

            node[partition].Flush();
            node[partition].SetHighWatermark(node[partition].View.LogEndOffset);
            node[partition].SetLogStartOffset(new Offset(1));
        }

        node.Logs.WriteCheckpoints();
        return node[0].TopicId;
    }

    private void Rename(TopicId id, string name, int partitions)
    {
        foreach (var log in node.Logs.Logs.Where(log => log.TopicId == id && log.Partition.Partition < partitions))
        {
            node.Logs.Released.Add(log);
            node.Logs.Released.Claim(new(name, log.Partition.Partition), id, LogConfig.Default);
        }
    }
}
