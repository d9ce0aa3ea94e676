using ActorBroker.Model;
using ActorBroker.Replicas.Partitions;

namespace ActorBroker.Replicas.Tests.Streams;

/// <summary>Damage in the real files of a leader that only a consumer's reads can reveal.</summary>
public sealed class DamageAtRestTests
{
    [Theory]
    [InlineData(7)] // The base offset.
    [InlineData(15)] // The leader epoch.
    [InlineData(65)] // A record.
    public async Task A_flipped_bit_in_a_closed_segment_fails_the_read_and_is_repaired(int position)
    {
        await using var cluster = await Filled();
        var intact = File.ReadAllBytes(LogOf(cluster, 1));
        using (var file = new FileStream(LogOf(cluster, 1), FileMode.Open, FileAccess.Write, FileShare.ReadWrite))
        {
            file.Position = (intact.Length / 3) + position;
            file.WriteByte((byte)(intact[file.Position] ^ 64));
        }

        await Eventually.Holds(() => Read(cluster, 1) == ReplicaError.Unreadable);

        await Eventually.Holds(() => cluster[1].Repaired == 1);
        Assert.Equal(intact, File.ReadAllBytes(LogOf(cluster, 1)));
        Assert.Equal(ReplicaError.None, Read(cluster, 1));
    }

    [Fact]
    public async Task A_segment_that_is_truncated_while_the_node_runs_is_repaired()
    {
        await using var cluster = await Filled();
        var intact = File.ReadAllBytes(LogOf(cluster, 1));
        using (var file = new FileStream(LogOf(cluster, 1), FileMode.Open, FileAccess.Write, FileShare.ReadWrite))
        {
            file.SetLength(intact.Length / 3);
        }

        Assert.Equal(ReplicaError.Unreadable, Read(cluster, 1));

        await Eventually.Holds(() => cluster[1].Repaired == 1);
        Assert.Equal(intact, File.ReadAllBytes(LogOf(cluster, 1)));
    }

    private static ReplicaError Read(ReplicaCluster cluster, long offset)
    {
        var read = cluster[1].Partition.Read(new Offset(offset), int.MaxValue, ReadIsolation.HighWatermark, true, LeaderEpoch.Unknown);
        read.Records.Release();
        return read.Error;
    }

    private static async Task<ReplicaCluster> Filled()
    {
        var cluster = new ReplicaCluster(3);
        foreach (var value in (string[])["a", "b", "c"])
        {
            await TestAppend.Send(cluster[1].Partition, value);
        }

        await cluster.HasOnAll("a", "b", "c");
        cluster[1].Partition.Log!.Roll();
        return cluster;
    }

    private static string LogOf(ReplicaCluster cluster, int node) =>
        Path.Combine(cluster[node].Directory.FullName, "t-0", "00000000000000000000.log");
}
