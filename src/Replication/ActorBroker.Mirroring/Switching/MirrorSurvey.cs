using System.Collections.Concurrent;
using ActorBroker.Metadata;
using ActorBroker.Mirroring.Fetching;
using ActorBroker.Mirroring.Following;
using ActorBroker.Model;
using ActorBroker.Model.Services;
using ActorBroker.Protocol;
using ActorBroker.Replicas.Partitions;
using ClusterClient = ActorBroker.Client.ClusterClient;
using ClusterLinkAdmin = ActorBroker.Client.ClusterLinkAdmin;
using ClusterLinkJson = ActorBroker.Client.ClusterLinkJson;
using ConnectionPurpose = ActorBroker.Client.ConnectionPurpose;
using KafkaException = ActorBroker.Client.KafkaException;

namespace ActorBroker.Mirroring.Switching;

/// <summary>What all brokers know about a link.</summary>
/// <param name="Leaders">The partitions whose leader responded in the current leader epoch.</param>
internal sealed record ClusterLinkStatus(IReadOnlyDictionary<TopicPartition, MirrorLeaderStatus> Leaders, IReadOnlyList<string> Warnings);

/// <summary>Gathers the status of a link from the brokers.</summary>
internal sealed class MirrorSurvey(MirroringContext context, MirrorFetchers fetchers, LinkFollowing following) : IDisposable
{
    private readonly ClusterClient cluster = new(context.LocalClientOptions(CallerIdentity.Node), autoCreateTopics: false);

    /// <summary>Gets the warnings of the latest promotion that this node ran, by link id.</summary>
    public ConcurrentDictionary<Guid, IReadOnlyList<string>> PromotionWarnings { get; } = new();

    public void Dispose() => cluster.Dispose();

    /// <summary>Queries all live brokers. A broker that does not respond in time becomes a warning.</summary>
    public async Task<ClusterLinkStatus> GatherAsync(ClusterLink link, CancellationToken cancellation)
    {
        var image = context.Cluster.Image;
        var nodes = await Task.WhenAll(image.Brokers.Where(static broker => !broker.Value.Fenced)
            .Select(broker => QueryAsync(broker.Key, link, cancellation))).ConfigureAwait(false);
        var leaders = new Dictionary<TopicPartition, MirrorLeaderStatus>();
        foreach (var status in nodes.SelectMany(static node => node.Partitions).OrderBy(static status => status.LeaderEpoch))
        {
            if (image.FindTopic(status.Topic)?.Partitions.ElementAtOrDefault(status.Partition)?.LeaderEpoch.Value <= status.LeaderEpoch)
            {
                leaders[new(status.Topic, status.Partition)] = status;
            }
        }

        return new(leaders, [.. nodes.SelectMany(static node => node.Warnings).Distinct()]);
    }

    /// <summary>Returns the status of the partitions that this broker leads.</summary>
    public async Task<MirrorNodeStatus> ReadLocalAsync(ClusterLink link, CancellationToken cancellation)
    {
        var led = MirrorView.AllOf(context.Cluster.Image, link)
            .SelectMany(topic => topic.Partitions.Select(id => context.Partitions.Find(new TopicIdPartition(topic.Topic.Id, id.Partition))))
            .OfType<Partition>().Where(static partition => partition.IsServing);
        var partitions = await Task.WhenAll(led.Select(ReadAsync)).WaitAsync(cancellation).ConfigureAwait(false);
        return new(
            [.. partitions.OfType<MirrorLeaderStatus>()],
            [.. following.WarningsOf(link), .. PromotionWarnings.GetValueOrDefault(link.Id, [])]);
    }

    private async Task<MirrorLeaderStatus?> ReadAsync(Partition partition)
    {
        // Read the epoch first: an offset from before a fence must not be reported with the fence's epoch.
        var epoch = partition.LeaderEpoch;
        if (partition.Offsets is not { } offsets)
        {
            return null;
        }

        var open = 0;
        if (offsets.IsHeldBack)
        {
            var described = await partition.DescribeProducersAsync().ConfigureAwait(false);
            open = Math.Max(1, described.Producers.Count(static producer => producer.TransactionFirstOffset.Value >= 0));
        }

        var end = offsets.Latest(ReadIsolation.HighWatermark).Offset.Value;
        var fetch = fetchers.StatusOf(new TopicIdPartition(partition.TopicId, partition.Id.Partition));
        return new(partition.Id.Topic, partition.Id.Partition, epoch.Value, end)
        {
            UncommittedRecords = Math.Max(0, partition.LogEndOffset.Value - end),
            OpenTransactions = open,
            IsVerified = fetch?.IsVerified ?? false,
            SourceEndOffset = fetch?.SourceEndOffset >= 0 ? fetch.SourceEndOffset : null,
            LagMs = fetch?.LagMs,
            Error = fetch?.Error,
        };
    }

    private async Task<MirrorNodeStatus> QueryAsync(NodeId node, ClusterLink link, CancellationToken cancellation)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(context.Options.StatusTimeoutMs);
        try
        {
            if (node == context.Self)
            {
                return await ReadLocalAsync(link, deadline.Token).ConfigureAwait(false);
            }

            var connection = await cluster.ConnectAsync(node.Value, ConnectionPurpose.General, deadline.Token).ConfigureAwait(false);
            return await ClusterLinkAdmin.SendAsync(
                connection, ClusterLinkAction.NodeStatus, new(link.Name), ClusterLinkJson.Default.ClusterLinkRequest,
                MirrorStatusJson.Default.MirrorNodeStatus, deadline.Token).ConfigureAwait(false);
        }
        catch (KafkaException error) when (error.Error == ErrorCode.ResourceNotFound)
        {
            return new([], []); // The broker has not applied the new link yet.
        }
        catch (Exception error) when (error is KafkaException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            cluster.RequestRefresh();
            return new([], [$"Broker {node} did not report its partitions: {(error is KafkaException ? error.Message : "timed out.")}"]);
        }
    }
}
