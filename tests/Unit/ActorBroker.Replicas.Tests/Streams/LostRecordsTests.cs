using System.Text;
using ActorBroker.Model;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Replication;

namespace ActorBroker.Replicas.Tests.Streams;

/// <summary>Node 1 returns without records that it had acknowledged, and does not know it.</summary>
public sealed class LostRecordsTests
{
    private static readonly LeaderSettings ShortWait = new() { ProbeRetryMs = 50, CandidateTimeoutMs = 200 };

    [Fact]
    public async Task An_elected_replica_yields_to_a_candidate_with_more_records()
    {
        await using var cluster = new ReplicaCluster(2);
        await LoseRecordsAsync(cluster);

        cluster.Start(2);
        cluster.Elect(1);

        await cluster.HasOnAll("a", "b");
        Assert.Equal(new NodeId(2), cluster.State.Leader);
    }

    [Fact]
    public async Task A_leader_that_has_committed_nothing_yields_to_a_follower_that_returns_late()
    {
        await using var cluster = new ReplicaCluster(2, ShortWait);
        await LoseRecordsAsync(cluster);
        cluster.Elect(1, 1);
        await Eventually.Holds(() => cluster[1].Partition.IsServing);

        cluster.Start(2);

        await cluster.HasOnAll("a", "b");
        Assert.Equal(new NodeId(2), cluster.State.Leader);
    }

    [Fact]
    public async Task Committed_records_that_a_leader_has_replaced_are_saved()
    {
        await using var cluster = new ReplicaCluster(2, ShortWait);
        await LoseRecordsAsync(cluster);
        cluster.Elect(1, 1);
        await Eventually.Holds(() => cluster[1].Partition.IsServing);
        Assert.Equal(ReplicaError.None, (await TestAppend.Send(cluster[1].Partition, "c")).Error);

        cluster.Start(2);

        await Eventually.Holds(() => cluster[2].Partition.Log?.View.LatestEpoch == cluster.State.LeaderEpoch);
        await cluster.HasOnAll("a", "c");
        var saved = Assert.Single(Assert.Single(cluster[2].Directory.GetDirectories("t-0.*-stray")).GetFiles());
        Assert.Equal("00000000000000000001.log", saved.Name);
        Assert.EndsWith("b\0", Encoding.Latin1.GetString(File.ReadAllBytes(saved.FullName)));
    }

    /// <summary>Commits "a" and "b", kills both nodes, and starts node 1 with only "a".</summary>
    private static async Task LoseRecordsAsync(ReplicaCluster cluster)
    {
        var segment = new FileInfo(Path.Combine(cluster[1].Directory.FullName, "t-0", "00000000000000000000.log"));
        await TestAppend.Send(cluster[1].Partition, "a");
        var length = segment.Length;
        await TestAppend.Send(cluster[1].Partition, "b");
        await cluster.HasOnAll("a", "b");
        cluster[2].Logs.WriteHighWatermarks();
        await cluster.Kill(1);
        await cluster.Kill(2);
        using (var file = segment.OpenWrite())
        {
            file.SetLength(length);
        }

        cluster.Elect(NodeId.None.Value);
        cluster.Start(1);
    }
}
