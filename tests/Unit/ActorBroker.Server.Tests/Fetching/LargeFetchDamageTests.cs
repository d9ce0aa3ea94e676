using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Records;
using ActorBroker.Server.Tests.Cluster;

namespace ActorBroker.Server.Tests.Fetching;

/// <summary>The responses are large enough for several threads to check them.</summary>
public sealed class LargeFetchDamageTests
{
    private const int BatchCount = 8;
    private const int BaseOffsetByte = 5;

    private static readonly string[] Topics = ["a", "b", "c", "d"];

    [Theory]
    [InlineData("a", 0, BaseOffsetByte)]
    [InlineData("b", 3, RecordBatch.LeaderEpochAt)]
    [InlineData("c", 5, RecordBatch.BatchLengthAt)]
    [InlineData("d", BatchCount - 1, BaseOffsetByte)]
    public async Task Damage_since_the_last_fetch_cuts_only_its_own_partition(string damaged, int intactBatches, int headerByte)
    {
        await using var node = new ClusterNode();
        using var client = await node.Connect();
        var batch = CreateBatch();
        foreach (var topic in Topics)
        {
            await node.CreateTopic(topic, ClusterNode.Self);
            for (var i = 0; i < BatchCount; i++)
            {
                var request = WireClient.ProduceRequestOf(topic, acks: -1);
                request.TopicData[0].PartitionData[0].Records = new MemoryRecords(batch);
                await client.Call<ProduceResponse>(request, 10);
            }
        }

        Assert.Equal(Topics.Select(_ => BatchCount * batch.Length), await FetchSizes(client));
        var path = Path.Combine(node.Partitions.Find(damaged, 0)!.DataDirectory!, $"{damaged}-0", "00000000000000000000.log");
        using (var file = File.OpenHandle(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete))
        {
            RandomAccess.Write(file, "@"u8, (intactBatches * batch.Length) + headerByte);
        }

        Assert.Equal(Topics.Select(topic => (topic == damaged ? intactBatches : BatchCount) * batch.Length), await FetchSizes(client));
    }

    private static byte[] CreateBatch()
    {
        using var builder = new RecordBatchBuilder(null);
        builder.Append(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), "k"u8, new byte[100_000]);
        return builder.BuildArray();
    }

    private static async Task<List<int>> FetchSizes(WireClient client)
    {
        var session = new SessionClient(client) { MaxBytes = 8 << 20 };
        Array.ForEach(Topics, topic => session.Seek(topic, 0));
        return (await session.Fetch()).ConvertAll(topic => topic.Partitions[0].Records?.Size ?? 0);
    }
}
