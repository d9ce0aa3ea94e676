using System.Security.Cryptography;
using ActorBroker.Harness;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Records;
using PartitionState = ActorBroker.Protocol.Messages.MetadataResponse.MetadataResponsePartition;

namespace ActorBroker.FaultHarness;

/// <summary>Queries each node on a raw connection, because a client would hide that one of them differs.</summary>
/// <remarks>An <see cref="IOException"/> means that a node is unavailable.</remarks>
internal sealed class ClusterView(Nodes nodes)
{
    private static readonly Range LeaderEpochBytes = 12..16;

    /// <summary>Passes a replica's batches from an offset up to its high watermark to an action.</summary>
    /// <exception cref="AnomalyException">A batch is corrupt.</exception>
    public static void ReadBatches(WireConnection connection, TopicPartition partition, long offset, Action<RecordBatchView> action)
    {
        for (var previous = -1L; offset != previous;)
        {
            previous = offset;
            var response = BrokerCalls.Fetch(connection, partition.Topic, partition.Partition, offset, 4 << 20);
            if (response.ErrorCode != ErrorCode.None)
            {
                throw new IOException($"Failed to read {partition} at offset {offset}: {response.ErrorCode}");
            }

            foreach (var entry in new BatchEntries(response.Records?.ToArray()))
            {
                if (!entry.TryGetBatch(out var batch, out var error) || !batch.IsCrcValid)
                {
                    throw new AnomalyException($"{partition} has a corrupt batch at offset {offset}: {error}");
                }

                action(batch);
                offset = batch.LastOffset + 1;
            }
        }
    }

    /// <summary>Waits until all replicas have as many batches, and returns those that differ from the first replica.</summary>
    /// <param name="isGrowing">Whether the load continues, so that only the common prefixes can be compared.</param>
    public static async Task<List<string>> CompareAsync(Func<IEnumerable<Replica>> readReplicas, TimeSpan timeout, bool isGrowing = false)
    {
        List<string> differences = [];
        await Steps.RequireAsync("all replicas have the same length", () =>
        {
            List<string> pending = [];
            foreach (var replicas in readReplicas().GroupBy(static replica => replica.Partition))
            {
                var first = replicas.First();
                foreach (var replica in replicas)
                {
                    var same = first.Batches.Zip(replica.Batches).TakeWhile(static pair => pair.First == pair.Second).Count();
                    var subject = $"{replicas.Key} on {first.Host} and {replica.Host}";
                    if (same < Math.Min(first.Batches.Count, replica.Batches.Count))
                    {
                        differences.Add($"{subject} differs at offset {replica.Batches[same].BaseOffset}");
                    }
                    else if (first.Batches.Count != replica.Batches.Count)
                    {
                        pending.Add($"{subject} has {first.Batches.Count} and {replica.Batches.Count} batches");
                    }
                }
            }

            return differences is [] && !isGrowing ? pending : [];
        }, timeout);
        return differences;
    }

    /// <summary>Opens a connection as the cluster's operator.</summary>
    public WireConnection Connect(int id, int timeoutMs = 2_000)
    {
        if (nodes.Operator.Kafka?.Sasl is not { } user)
        {
            return new(nodes.EndPointOf(id), timeoutMs);
        }

        var connection = new WireConnection(nodes.EndPointOf(id), timeoutMs, tls: new() { TargetHost = nodes.HostOf(id) });
        ScramHandshake.Run(connection, user);
        return connection;
    }

    public MetadataResponse Describe(int id)
    {
        using var connection = Connect(id);
        return connection.Call<MetadataResponse>(new MetadataRequest { Topics = null }, BrokerCalls.MetadataVersion);
    }

    /// <summary>Returns empty metadata if the node is unavailable.</summary>
    public MetadataResponse TryDescribe(int id)
    {
        try
        {
            return Describe(id);
        }
        catch (IOException)
        {
            return new();
        }
    }

    /// <summary>Returns each partition's leader in the newest epoch that a node reports. Partitions without one are left out.</summary>
    public Dictionary<TopicPartition, int> FindLeaders() => nodes.Ids.SelectMany(id => PartitionsOf(TryDescribe(id)))
        .GroupBy(static partition => partition.Id, static partition => partition.State)
        .Select(static states => (states.Key, states.MaxBy(static state => state.LeaderEpoch)!.LeaderId))
        .Where(static partition => partition.LeaderId >= 0)
        .ToDictionary();

    /// <summary>Returns what each of the nodes lacks to report exactly these brokers, with all their replicas in sync.</summary>
    public IEnumerable<string> FindDefects(IReadOnlyList<int> ids)
    {
        foreach (var id in ids)
        {
            var metadata = Describe(id);
            if (metadata.Brokers.Select(static broker => broker.NodeId).Order().ToList() is var brokers && !brokers.SequenceEqual(ids))
            {
                yield return $"node {id} lists the brokers {string.Join(' ', brokers)}";
            }

            foreach (var (partition, state) in PartitionsOf(metadata))
            {
                if (ids.Intersect(state.ReplicaNodes).ToList() is [_, ..] available
                    && (state.LeaderId < 0 || !state.IsrNodes.Order().SequenceEqual(available)))
                {
                    yield return $"node {id} reports {partition} with leader {state.LeaderId} and ISR {string.Join(' ', state.IsrNodes)}";
                }
            }
        }
    }

    /// <summary>Reads partitions that have their replicas on the first three nodes.</summary>
    public IEnumerable<Replica> ReadReplicas(IReadOnlyList<TopicPartition> partitions)
    {
        foreach (var id in nodes.Ids.Take(3))
        {
            using var connection = Connect(id, 30_000);
            foreach (var partition in partitions)
            {
                List<BatchDigest> batches = [];
                ReadBatches(connection, partition, 0, batch =>
                {
                    var bytes = batch.Bytes.ToArray();
                    bytes.AsSpan(LeaderEpochBytes).Clear();
                    batches.Add(new(batch.BaseOffset, batch.ProducerId, BitConverter.ToInt64(SHA256.HashData(bytes))));
                });
                yield return new(nodes.HostOf(id), partition, batches);
            }
        }
    }

    private static IEnumerable<(TopicPartition Id, PartitionState State)> PartitionsOf(MetadataResponse metadata) =>
        metadata.Topics.SelectMany(static topic => topic.Partitions, static (topic, state) =>
            (new TopicPartition(topic.Name!, state.PartitionIndex), state));
}

internal sealed record Replica(string Host, TopicPartition Partition, List<BatchDigest> Batches);

/// <param name="Hash">Of all bytes except the leader epoch, which a mirror assigns itself.</param>
internal readonly record struct BatchDigest(long BaseOffset, long ProducerId, long Hash);
