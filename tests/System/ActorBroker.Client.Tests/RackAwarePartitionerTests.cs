using ActorBroker.Testing;

namespace ActorBroker.Client.Tests;

public sealed class RackAwarePartitionerTests : RecoveryTest
{
    protected override void Configure(TestKafkaOptions options)
    {
        (options.Brokers, options.Racks) = (2, ["a", "b"]);
        options.Topic("spread", partitions: 4, replicationFactor: 1);
    }

    [Fact]
    public async Task Only_records_without_a_key_stay_in_the_rack()
    {
        await using var admin = new KafkaAdmin(ClientOptions.FromProperties(Properties()));
        var broker = (await admin.DescribeClusterAsync()).Brokers.Single(static broker => broker.Rack == "b");
        var local = (await admin.DescribeTopicsAsync(["spread"]))[0].Partitions.Where(partition => partition.Leader == broker.NodeId);

        Assert.Equal(local.Select(static partition => partition.Partition), await UsedPartitionsAsync("b", hasKeys: false));
        Assert.Equal([0, 1, 2, 3], await UsedPartitionsAsync("b", hasKeys: true));
        Assert.Equal([0, 1, 2, 3], await UsedPartitionsAsync("elsewhere", hasKeys: false));
        Assert.Contains("client.rack", Assert.Throws<ClientPropertyException>(() => Producer("partitioner.rack.aware=true")).Message);
    }

    private async Task<IEnumerable<int>> UsedPartitionsAsync(string rack, bool hasKeys)
    {
        await using var producer = Producer("partitioner.rack.aware=true", $"client.rack={rack}", "batch.size=1");
        var results = await Task.WhenAll(
            Enumerable.Range(0, 100).Select(i => producer.ProduceAsync(new ProducerRecord("spread", hasKeys ? $"{i}" : null, "v"))));
        return results.Select(static result => result.Partition.Partition).Distinct().Order();
    }
}
