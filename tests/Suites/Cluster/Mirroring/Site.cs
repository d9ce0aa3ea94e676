using System.Net;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Faults.Brokers;
using ActorBroker.Faults.Machine;
using ActorBroker.Harness;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Records;

namespace ActorBroker.Faults.Mirroring;

/// <summary>One of two linked clusters, as its operator and its consumers see it.</summary>
internal sealed class Site(BrokerCluster cluster) : IDisposable
{
    public const string Link = "standby";
    public const string Topic = "orders";

    public static readonly TopicPartition[] Partitions = [new(Topic, 0), new(Topic, 1), new(Topic, 2)];

    private const string Group = "billing";
    private static readonly Range LeaderEpochBytes = 12..16;
    private readonly KafkaAdmin admin = new(new ClientOptions { BootstrapServers = cluster.Bootstrap });

    public BrokerCluster Cluster => cluster;

    /// <summary>Runs <c>actorbroker links</c>, which must succeed.</summary>
    public JsonNode Links(params string[] arguments) => JsonNode.Parse(
        Command.Run(BrokerCluster.Executable, ["links", "--bootstrap-server", cluster.Bootstrap, "--link", Link, "--json", .. arguments]))!;

    public long[] EndOffsets(bool readCommitted = false) =>
    [
        .. admin.ListOffsetsAsync(Partitions.ToDictionary(static partition => partition, static _ => OffsetSpec.Latest), readCommitted)
            .Result.OrderBy(static end => end.Partition.Partition).Select(static end => end.Offset),
    ];

    public long[] GroupOffsets() =>
        [.. admin.ListGroupOffsetsAsync(Group).Result.OrderBy(static at => at.Partition.Partition).Select(static at => at.Offset)];

    /// <summary>Commits the end offsets for the consumer group, and returns them.</summary>
    public long[] CommitEndOffsets()
    {
        var ends = EndOffsets();
        var offsets = Partitions.ToDictionary(static partition => partition, partition => new OffsetAndMetadata(ends[partition.Partition]));
        foreach (var result in admin.AlterGroupOffsetsAsync(Group, offsets).Result)
        {
            result.ThrowIfFailed();
        }

        return ends;
    }

    /// <summary>Reads the committed records up to the high watermarks, so a hanging transaction fails the call.</summary>
    public async Task<List<SiteRecord>> ReadCommittedAsync()
    {
        var (ends, records) = (EndOffsets(), new List<SiteRecord>());
        await using var consumer = new KafkaConsumer(new ConsumerOptions { BootstrapServers = cluster.Bootstrap, ReadCommitted = true });
        consumer.Assign(Partitions.Select(static partition => KeyValuePair.Create(partition, 0L)));
        var deadline = DateTime.UtcNow + BrokerCluster.Patient;
        while (!Partitions.All(partition => consumer.PositionOf(partition) >= ends[partition.Partition]))
        {
            if (await consumer.ConsumeAsync(TimeSpan.FromMilliseconds(50)) is { } record)
            {
                records.Add(new(record.Partition.Partition, record.Offset, record.KeyText!));
            }
            else if (DateTime.UtcNow > deadline)
            {
                throw new FaultException($"a read-committed consumer of {cluster.Bootstrap} did not reach {string.Join(' ', ends)}");
            }
        }

        return records;
    }

    /// <summary>Returns the batches of each node's replicas.</summary>
    /// <exception cref="IOException">A replica is unavailable.</exception>
    public IEnumerable<List<SiteBatch>> ReadReplicas() => cluster.EndPoints.Values.Select(ReadBatches);

    public void Dispose() => admin.DisposeAsync().AsTask().Wait();

    private static List<SiteBatch> ReadBatches(IPEndPoint node)
    {
        using var connection = new WireConnection(node, (int)BrokerCluster.Patient.TotalMilliseconds);
        var batches = new List<SiteBatch>();
        foreach (var partition in Partitions)
        {
            for (long offset = 0, previous = -1; offset != previous;)
            {
                previous = offset;
                var response = BrokerCalls.Fetch(connection, Topic, partition.Partition, offset, 16 << 20);
                if (response.ErrorCode != ErrorCode.None)
                {
                    throw new IOException($"reading {partition} at {offset} from {node}: {response.ErrorCode}");
                }

                foreach (var entry in new BatchEntries(response.Records?.ToArray()))
                {
                    if (!entry.TryGetBatch(out var batch, out var error))
                    {
                        throw new FaultException($"{partition} on {node} has a corrupt batch at {offset}: {error}");
                    }

                    var bytes = batch.Bytes.ToArray();
                    bytes.AsSpan(LeaderEpochBytes).Clear();
                    batches.Add(new(partition.Partition, batch.BaseOffset, batch.ProducerId, Convert.ToHexString(SHA256.HashData(bytes))));
                    offset = batch.LastOffset + 1;
                }
            }
        }

        return batches;
    }
}

internal readonly record struct SiteRecord(int Partition, long Offset, string Key);

/// <param name="Digest">A hash of all bytes except the leader epoch, which each cluster assigns.</param>
internal readonly record struct SiteBatch(int Partition, long BaseOffset, long ProducerId, string Digest);
