using System.Collections.Concurrent;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using ActorBroker.Protocol;

namespace ActorBroker.Rest.Common;

/// <summary>The Kafka clients that a caller's requests share. This class is thread-safe.</summary>
internal sealed class CallerClients(Caller caller, BrokerOptions broker, TimeProvider time) : IAsyncDisposable
{
    private const int TopicCacheMs = 1000;
    private const int MaxCachedTopics = 1000;
    private const int MaxIdleClients = 16;
    private const int EnqueueGates = 16;

    private readonly ConcurrentDictionary<string, (TopicDescription Topic, long Expires)> topics = new();
    private readonly ConcurrentStack<ClusterClient> idle = new();
    private readonly ConcurrentDictionary<int, long> throttledUntilMs = new();
    private readonly SemaphoreSlim[] enqueueGates = [.. Enumerable.Range(0, EnqueueGates).Select(static _ => new SemaphoreSlim(1))];

    /// <summary>One producer for all requests, so that concurrent requests share batches. It splits a rejected batch by request.</summary>
    private readonly Lazy<KafkaProducer> producer = new(() => new KafkaProducer(new ProducerOptions
    {
        BootstrapServers = caller.BootstrapServers,
        Connect = caller.Connect,
        ClientId = RestNode.ClientId,
        PushMetrics = false,
        IsolatesInvalidRecords = true,
        FailTogether = RequestReports.AreOfOneRequest,
        BatchSizeBytes = 256 * 1024,
        MaxRequestBytes = broker.Http.MaxBodyBytes + broker.Http.MaxHeaderBytes,
        BufferMemoryBytes = Math.Max(32 * 1024 * 1024, 2L * broker.Http.MaxBodyBytes),
        MaxBlockMs = broker.Rest.RequestTimeoutMs,
        ApiTimeoutMs = broker.Rest.RequestTimeoutMs,
        DeliveryTimeoutMs = broker.Rest.RequestTimeoutMs,
        RequestTimeoutMs = broker.Rest.RequestTimeoutMs / 2,
    }));

    public KafkaProducer Producer => producer.Value;

    public TimeProvider Time => time;

    /// <summary>Gets the options for clients without a group.</summary>
    public ConsumerOptions Options => field ??= new ConsumerOptions
    {
        BootstrapServers = caller.BootstrapServers,
        Connect = caller.Connect,
        ClientId = RestNode.ClientId,
        PushMetrics = false,
        AllowAutoCreateTopics = false,
        AutoOffsetReset = AutoOffsetReset.Earliest,
        ReadCommitted = true,
        FetchMaxBytes = 1024 * 1024,
        QueuedMaxBytes = 1024 * 1024,
        ApiTimeoutMs = broker.Rest.RequestTimeoutMs,
        RequestTimeoutMs = broker.Rest.RequestTimeoutMs / 2,
    };

    /// <summary>Describes a topic. Unlike a Kafka client, it does not wait for an unknown topic to appear.</summary>
    /// <param name="create">Whether to create an unknown topic, if the cluster and the caller's ACLs allow it.</param>
    public async ValueTask<TopicDescription> GetTopicAsync(string name, bool create, CancellationToken cancellation)
    {
        if (topics.TryGetValue(name, out var cached) && time.NowMs() < cached.Expires)
        {
            return cached.Topic;
        }

        var topic = (await caller.Admin.DescribeTopicsAsync([name], cancellation).ConfigureAwait(false))[0];
        if (topic.Error == ErrorCode.UnknownTopicOrPartition && create && broker.Topics.AutoCreate)
        {
            using var creator = new ClusterClient(Options, autoCreateTopics: true);
            topic = caller.Allows(AclOperation.Create, AclResourceType.Topic, name)
                || caller.Allows(AclOperation.Create, AclResourceType.Cluster)
                ? await creator.LoadTopicAsync(name, cancellation).ConfigureAwait(false)
                : topic;
        }

        RestErrors.ThrowIfFailed(topic);
        if (topics.Count >= MaxCachedTopics)
        {
            topics.Clear();
        }

        topics[name] = (topic, time.NowMs() + TopicCacheMs);
        return topic;
    }

    /// <summary>Keeps a request's records adjacent, so that few splits separate them from others. The caller releases the gate.</summary>
    public async ValueTask<SemaphoreSlim> EnterEnqueueGateAsync(string topic, CancellationToken cancellation)
    {
        var gate = enqueueGates[(uint)topic.GetHashCode() % EnqueueGates];
        if (!gate.Wait(0, cancellation))
        {
            using var timeout = time.Timeout(broker.Rest.RequestTimeoutMs, cancellation);
            await gate.WaitAsync(timeout.Token).ConfigureAwait(false);
        }

        return gate;
    }

    /// <summary>Returns the remaining milliseconds for which a broker reads no fetches from the caller's connections.</summary>
    public long FetchThrottleMs(int nodeId) =>
        throttledUntilMs.TryGetValue(nodeId, out var untilMs) ? Math.Max(0, untilMs - time.NowMs()) : 0;

    public void ThrottleFetches(int nodeId, int throttleMs)
    {
        var untilMs = time.NowMs() + throttleMs;
        throttledUntilMs.AddOrUpdate(nodeId, untilMs, (_, knownMs) => Math.Max(knownMs, untilMs));
    }

    /// <summary>Runs an operation on a partition's leader, with retries. It has the connection to itself, so it may long-poll.</summary>
    public async Task<T> AtLeaderAsync<T>(
        TopicPartition partition, ConnectionPurpose purpose, Func<BrokerConnection, Task<T>> operation, CancellationToken cancellation)
    {
        var cluster = idle.TryPop(out var reused) ? reused : new ClusterClient(Options, autoCreateTopics: false);
        var isReusable = false;
        try
        {
            var result = await cluster.RetryAsync(AttemptAsync, cancellation).ConfigureAwait(false);
            isReusable = idle.Count < MaxIdleClients;
            return result;
        }
        finally
        {
            if (isReusable)
            {
                idle.Push(cluster);
            }
            else
            {
                cluster.Dispose();
            }
        }

        async Task<T> AttemptAsync(CancellationToken token)
        {
            await cluster.GetTopicAsync(partition.Topic, token).ConfigureAwait(false);
            var leader = cluster.Snapshot.LeaderOf(partition.Topic, partition.Partition)
                ?? throw new KafkaException(ErrorCode.LeaderNotAvailable, $"{partition} has no leader.");
            var connection = await cluster.ConnectAsync(leader, purpose, token).ConfigureAwait(false);
            return await operation(connection).ConfigureAwait(false);
        }
    }

    public ValueTask DisposeAsync()
    {
        while (idle.TryPop(out var cluster))
        {
            cluster.Dispose();
        }

        return producer.IsValueCreated ? producer.Value.DisposeAsync() : ValueTask.CompletedTask;
    }
}
