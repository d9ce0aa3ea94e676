using ActorBroker.Replicas.Partitions;

namespace ActorBroker.Replicas.Tests.Streams;

public sealed class DurableDeletionTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Deleted_records_stay_deleted_on_every_node_after_all_are_killed(int nodes)
    {
        await using var cluster = new ReplicaCluster(nodes);
        await TestAppend.SendTogether(cluster[1].Partition, "a", "b", "c");

        Assert.Equal(ReplicaError.None, (await cluster[1].Partition.DeleteRecordsAsync(new(2))).Error);
        await Task.WhenAll(Enumerable.Range(1, nodes).Select(cluster.Kill));

        for (var id = nodes; id >= 1; id--)
        {
            cluster.Start(id);
            Assert.Equal(2, Assert.Single(cluster[id].Logs.Logs).View.LogStartOffset.Value);
        }
    }

    [Theory]
    [InlineData(ReplicaError.None)]
    [InlineData(ReplicaError.NotLeader)]
    public async Task A_deletion_waits_for_a_dead_follower_until_the_isr_or_the_leader_changes(ReplicaError expected)
    {
        await using var cluster = new ReplicaCluster(3);
        await TestAppend.SendTogether(cluster[1].Partition, "a", "b");
        await cluster.Kill(3);

        var waiting = cluster[1].Partition.DeleteRecordsAsync(new(1));
        await Assert.ThrowsAsync<TimeoutException>(
            () => cluster[1].Partition.DeleteRecordsAsync(new(1), TimeSpan.FromMilliseconds(100)));
        if (expected == ReplicaError.None)
        {
            cluster.Fence(3);
        }
        else
        {
            cluster.Elect(2);
        }

        Assert.Equal(expected, (await waiting.WaitAsync(TimeSpan.FromSeconds(30))).Error);
    }
}
