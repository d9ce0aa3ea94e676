using ActorBroker.Client;
using ActorBroker.Http;
using ActorBroker.Model;
using ActorBroker.Model.Services;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Records;
using ActorBroker.SchemaRegistry.Decisions;
using ActorBroker.SchemaRegistry.State;

namespace ActorBroker.SchemaRegistry.Store;

/// <summary>The registry's I/O. Each call is one attempt, and fails with a <see cref="KafkaException"/>.</summary>
internal sealed class SchemasTopic : IDisposable
{
    private const int FetchBytes = 1024 * 1024;
    private const int MaxReplicas = 3;

    private readonly ServiceContext context;
    private readonly ConsumerOptions options;
    private readonly ConnectionPool connections;

    public SchemasTopic(ServiceContext context)
    {
        (this.context, Name) = (context, context.Options.Registry.Topic);
        options = new ConsumerOptions
        {
            BootstrapServers = context.Self.BootstrapServers,
            Connect = context.Self.Connect,
            ClientId = "actorbroker-registry",
            RequestTimeoutMs = 5000,
        };
        connections = new ConnectionPool(options);
    }

    public string Name { get; }

    public static LogTerm TermOf(StatePartition? partition) => partition is null ? default : new(partition.TopicId, partition.LeaderEpoch);

    /// <summary>Returns the partition according to this node's metadata; null if the topic does not exist.</summary>
    public StatePartition? Locate() => context.Node.Gateway!.FindStatePartition(Name);

    /// <summary>Fails if another broker knows the topic. This node's metadata may be older than an acknowledged write.</summary>
    public async Task ConfirmAbsentAsync(CancellationToken cancellation)
    {
        var terms = await Task.WhenAll(context.LiveBrokers.Select(node => GetTermAsync(node, cancellation))).ConfigureAwait(false);
        if (terms.Any(static term => term is { } known && known != default)
            || terms.Count(static term => term is not null) * 2 <= terms.Length)
        {
            throw new KafkaException(
                ErrorCode.LeaderNotAvailable, $"the other brokers do not confirm that it is absent{UnreachableHint()}");
        }
    }

    /// <summary>Fails unless a second node agrees on the leader. An isolated leader does not know that it was replaced.</summary>
    public async Task ConfirmLeaderAsync(StatePartition partition, CancellationToken cancellation)
    {
        if (partition.Leader != context.NodeId || partition.InSync.Count <= 1)
        {
            return;
        }

        var replies = partition.InSync.Where(node => node != context.NodeId).Select(node => GetTermAsync(node, cancellation));
        await foreach (var reply in Task.WhenEach(replies).ConfigureAwait(false))
        {
            if (await reply.ConfigureAwait(false) == TermOf(partition))
            {
                return;
            }
        }

        throw new KafkaException(ErrorCode.LeaderNotAvailable, $"no follower confirms that this node is its leader{UnreachableHint()}");
    }

    public async Task<long> ListOffsetAsync(StatePartition partition, OffsetSpec spec, CancellationToken cancellation)
    {
        var request = new ListOffsetsRequest
        {
            ReplicaId = -1,
            Topics =
                [new() { Name = Name, Partitions = [new() { CurrentLeaderEpoch = partition.LeaderEpoch, Timestamp = spec.Timestamp }] }],
        };
        var leader = await ConnectAsync(partition.Leader, cancellation).ConfigureAwait(false);
        var result = (await leader.SendAsync<ListOffsetsResponse>(request, cancellation).ConfigureAwait(false)).Topics[0].Partitions[0];
        KafkaException.ThrowIf(result.ErrorCode);
        return result.Offset;
    }

    /// <summary>Reads like Confluent's registry, without transaction isolation.</summary>
    public async Task<RegistryFetch> FetchAsync(StatePartition partition, long offset, CancellationToken cancellation)
    {
        var wanted = new FetchRequest.FetchPartition
        {
            CurrentLeaderEpoch = partition.LeaderEpoch, FetchOffset = offset, PartitionMaxBytes = FetchBytes,
        };
        var request = new FetchRequest { Topics = [new() { Topic = Name, TopicId = partition.TopicId, Partitions = [wanted] }] };
        var leader = await ConnectAsync(partition.Leader, cancellation).ConfigureAwait(false);
        var response = await leader.SendAsync<FetchResponse>(request, cancellation).ConfigureAwait(false);
        var data = response.Responses.FirstOrDefault()?.Partitions.FirstOrDefault()
            ?? throw new KafkaException(ErrorCode.OffsetNotAvailable, "the leader returned an empty response");
        if (data.ErrorCode == ErrorCode.OffsetOutOfRange)
        {
            var start = await ListOffsetAsync(partition, OffsetSpec.Earliest, cancellation).ConfigureAwait(false);
            return new([], start, start, long.MaxValue, HasGaps: true);
        }

        KafkaException.ThrowIf(data.ErrorCode);
        var bytes = data.Records is not { } batches ? default : batches.TryGetMemory(out var memory) ? memory : batches.ToArray();
        var fetched = new FetchedRecords(new TopicPartition(Name, 0), bytes, offset, null, options);
        var records = new List<RegistryRecord>();
        while (fetched.TryNext(out var record))
        {
            records.Add(new(new(record.Key?.ToArray() ?? []), record.Value?.ToArray(), record.Offset, record.TimestampMs));
        }

        var next = fetched.NextFetchOffset;
        return next <= offset && offset < data.HighWatermark
            ? throw new KafkaException(ErrorCode.OffsetNotAvailable, $"the leader returned no records at offset {offset}")
            : new(records, next, data.LogStartOffset, data.HighWatermark, records.Count + CountMarkers(bytes.Span) < next - offset);
    }

    public Task<(ConditionalAppendStatus Status, string? Reason)> AppendAsync(RegistryBatch batch)
    {
        using var builder = new RecordBatchBuilder(new());
        foreach (var record in batch.Records)
        {
            var value = record.Value is null ? default(ReadOnlyMemory<byte>?) : record.Value;
            builder.Append(record.TimestampMs, OptionalBytes.From(record.Key.Bytes.AsMemory()), OptionalBytes.From(value));
        }

        return context.Node.Gateway!.AppendAtAsync(batch.Term.TopicId, batch.Term.LeaderEpoch, batch.Offset, builder.BuildArray());
    }

    public async Task CreateAsync(CancellationToken cancellation)
    {
        // The controller counts brokers that are down, so an outage does not lower the replication factor.
        for (short replicas = MaxReplicas; ; replicas--)
        {
            var configs = new Dictionary<string, string?>
            {
                ["cleanup.policy"] = "compact",
                ["flush.mode"] = "group-commit",
                ["min.insync.replicas"] = replicas == MaxReplicas ? "2" : "1",
                ["unclean.leader.election.enable"] = "false",
            };
            var created = (await context.Self.Admin
                .CreateTopicsAsync([new NewTopic(Name, 1, replicas) { Configs = configs }], cancellation: cancellation)
                .ConfigureAwait(false))[0];
            if (created.Error != ErrorCode.InvalidReplicationFactor || replicas == 1)
            {
                KafkaException.ThrowIf(created.Error == ErrorCode.TopicAlreadyExists ? ErrorCode.None : created.Error, created.Message);
                return;
            }
        }
    }

    public async Task EnableCompactionAsync(CancellationToken cancellation)
    {
        var changes = new Dictionary<ConfigResource, IReadOnlyList<ConfigChange>>
        {
            [ConfigResource.Topic(Name)] = [new("cleanup.policy", ConfigOperation.Set, "compact")],
        };
        (await context.Self.Admin.AlterConfigsAsync(changes, cancellation: cancellation).ConfigureAwait(false))[0].ThrowIfFailed();
    }

    public void Dispose() => connections.Dispose();

    private static int CountMarkers(ReadOnlySpan<byte> batches)
    {
        var count = 0;
        foreach (var entry in new BatchEntries(batches))
        {
            count += entry.Magic == RecordBatch.CurrentMagic && entry.TryGetBatch(out var batch, out _) && batch.IsControl ? 1 : 0;
        }

        return count;
    }

    private string UnreachableHint() => context.Node.Gateway!.ReachesAllNodes
        ? ""
        : ". Set cluster.cookie or cluster.tls on all nodes, and upgrade any that run an earlier release";

    /// <summary>The in-process transport connects by node id, so the host name appears only in messages.</summary>
    private Task<BrokerConnection> ConnectAsync(int node, CancellationToken cancellation) => node < 0
        ? throw new KafkaException(ErrorCode.LeaderNotAvailable, "it has no leader")
        : connections.GetAsync(new BrokerAddress(node, $"node-{node}", 0), ConnectionPurpose.General, cancellation);

    /// <returns>The topic's term according to a node, or null if the node is unreachable.</returns>
    private async Task<LogTerm?> GetTermAsync(int node, CancellationToken cancellation)
    {
        try
        {
            var request = new MetadataRequest { Topics = [new() { Name = Name }], AllowAutoTopicCreation = false };
            var connection = await ConnectAsync(node, cancellation).ConfigureAwait(false);
            var topic = (await connection.SendAsync<MetadataResponse>(request, cancellation).ConfigureAwait(false)).Topics[0];
            return topic.Partitions.Find(static one => one.PartitionIndex == 0) is { } first
                ? new(topic.TopicId, first.LeaderEpoch)
                : new LogTerm();
        }
        catch (Exception error) when (error is KafkaException or OperationCanceledException)
        {
            return null;
        }
    }
}
