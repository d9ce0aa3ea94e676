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
using MirrorTransaction = ActorBroker.Client.MirrorTransaction;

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

        var (open, transactions) = (0, AbortedBySwitch(partition));
        if (offsets.IsHeldBack)
        {
            var described = await partition.DescribeProducersAsync().ConfigureAwait(false);
            var producers = described.Producers.Where(static producer => producer.TransactionFirstOffset.Value >= 0).ToList();
            open = Math.Max(1, producers.Count);
            transactions ??= producers.ConvertAll(producer => TransactionOf(partition, producer.Id, producer.TransactionFirstOffset));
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
            LastContactMs = fetch?.LastContactMs ?? 0,
            Transactions = transactions is [_, ..] ? transactions : null,
        };
    }

    private static MirrorTransaction TransactionOf(Partition partition, ProducerId producer, Offset first) =>
        new(partition.Id.Topic, partition.Id.Partition, producer.Value, first.Value);

    /// <summary>Returns the transactions that span the switch offset; null if the partition is not sealed.</summary>
    private List<MirrorTransaction>? AbortedBySwitch(Partition partition)
    {
        if (context.Cluster.Image.FindMirror(partition.TopicId)?.PartitionOf(partition.Id.Partition) is not { SwitchOffset: >= 0 } state)
        {
            return null;
        }

        try
        {
            var offset = new Offset(state.SwitchOffset);
            var aborted = state.AbortedTransactions > 0 ? partition.Log?.View.AbortedTransactions(offset, offset) : null;
            return aborted?.ConvertAll(one => TransactionOf(partition, one.ProducerId, one.FirstOffset)) ?? [];
        }
        catch (IOException)
        {
            return []; // The metadata still has their number.
        }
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
