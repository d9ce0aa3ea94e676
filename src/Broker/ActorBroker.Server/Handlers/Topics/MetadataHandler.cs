using System.Collections.Immutable;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Protocol.Messages;
using ActorBroker.Protocol;
using ActorBroker.Server.Access;
using ActorBroker.Server.Configs;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// Metadata, versions 0 to 13: brokers and topics from the local image, never from the controller. An empty list means all topics in
/// version 0, none from 1 on, where null means all; topic ids from 10, queries by id from 12 (KIP-516). Unknown topics are created when
/// the request and <c>auto.create.topics.enable</c> allow it, and the client's quota; above it they stay unknown. Errors, by topic: UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_TOPIC_ID,
/// INVALID_TOPIC_EXCEPTION; by partition: LEADER_NOT_AVAILABLE, LISTENER_NOT_FOUND (from 6), REPLICA_NOT_AVAILABLE (in 0). Fenced brokers and
/// those without the client's listener are left out; their replicas are offline (from 5). The controller's id is that of any broker that is alive.
/// </summary>
public sealed class MetadataHandler(Broker broker) : AsyncApiHandler<MetadataRequest>(MetadataRequest.MinVersion, MetadataRequest.MaxVersion)
{
    private const int OperationsNotAsked = int.MinValue;

    public override IReadOnlyList<Need> Needs { get; } =
    [
        Checks(AclOperation.Describe, ResourceType.Topic),
        Checks(AclOperation.Create, ResourceType.Cluster),
        Checks(AclOperation.Create, ResourceType.Topic),
        Checks(AclOperation.Describe, ResourceType.Cluster),
    ];

    protected override async ValueTask<IApiResponse?> HandleAsync(RequestContext context, MetadataRequest request)
    {
        // Some clients give an empty name together with the id.
        request.Topics?.FindAll(static topic => topic.TopicId != Guid.Empty).ForEach(static topic => topic.Name = null);
        var all = request.Topics is null || (context.ApiVersion == 0 && request.Topics.Count == 0);
        var creates = !all && request.AllowAutoTopicCreation && broker.Options.Topics.AutoCreate;
        var rejected = creates ? await CreateMissing(context, request.Topics!).ConfigureAwait(false) : null;
        broker.Partitions.Failover.NoteClientTold();
        var image = broker.Cluster.Image;
        var visible = broker.VisibleBrokers(context.Connection).ToList();
        var view = new ListenerView(context, creates, request.IncludeTopicAuthorizedOperations, image, visible.Select(entry => entry.Id).ToHashSet());
        return new MetadataResponse
        {
            ClusterAuthorizedOperations = !request.IncludeClusterAuthorizedOperations ? OperationsNotAsked
                : context.Allows(AclOperation.Describe, Resource.Cluster) ? context.OperationsOn(Resource.Cluster)
                : 0,
            ClusterId = broker.Cluster.ClusterId,
            ControllerId = Broker.ControllerFor(visible).Value,
            Brokers = [.. visible.Select(entry => new MetadataResponse.MetadataResponseBroker
            {
                NodeId = entry.Id.Value,
                Host = entry.Host,
                Port = entry.Port,
                Rack = entry.Rack,
            })],
            Topics = all
                ? [.. image.Topics.Values.Where(topic => context.Allows(AclOperation.Describe, Resource.Topic(topic.Name))).Select(topic => Describe(topic, view))]
                : [.. request.Topics!.DistinctBy(asked => (asked.Name, asked.TopicId)).Select(asked => Answer(asked, view, rejected))],
        };
    }

    private Task<HashSet<string>> CreateMissing(RequestContext context, List<MetadataRequest.MetadataRequestTopic> topics) =>
        broker.CreateOnDemand(
            topics.Select(topic => topic.Name).OfType<string>()
                .Where(name => InternalTopics.MayBeCreatedOnDemand(name) && MayCreate(context, name)).Distinct(),
            context.MutatingClient(firstStrictVersion: 0));

    private void NoteUnknown(RequestContext context, string topic) =>
        context.Failures.OnUnknownTopic(context, topic, () => broker.Cluster.Image.FindTopic(topic) is not null);

    private static bool MayCreate(RequestContext context, string name) =>
        context.Allows(AclOperation.Describe, Resource.Topic(name))
        && (context.Allows(AclOperation.Create, Resource.Cluster) || context.Allows(AclOperation.Create, Resource.Topic(name)));

    private MetadataResponse.MetadataResponseTopic Answer(
        MetadataRequest.MetadataRequestTopic asked, ListenerView view, HashSet<string>? rejected)
    {
        var topic = asked.Name is { } given ? view.Image.FindTopic(given) : view.Image.FindVisibleTopic(new TopicId(asked.TopicId));
        if ((asked.Name ?? topic?.Name) is { } name && view.Context.Check(AclOperation.Describe, Resource.Topic(name)) is var refusal and not ErrorCode.None)
        {
            // Neither the id of a name nor the name of an id is told.
            return new() { ErrorCode = refusal, Name = asked.Name ?? (view.Version < 12 ? "" : null), TopicId = asked.TopicId };
        }

        if (topic is not null)
        {
            return Describe(topic, view);
        }

        var error = asked.Name is null ? ErrorCode.UnknownTopicId
            : TopicName.Problem(asked.Name) is not null || rejected?.Contains(asked.Name) == true ? ErrorCode.InvalidTopicException
            : view.Creates && !MayCreate(view.Context, asked.Name) ? view.Context.Refuse(AclOperation.Create, Resource.Topic(asked.Name))
            : ErrorCode.UnknownTopicOrPartition;
        if (error == ErrorCode.UnknownTopicOrPartition && asked.Name is { } missing)
        {
            NoteUnknown(view.Context, missing);
        }

        // Versions below 12 have no way to say "no name".
        var shown = asked.Name ?? (view.Version < 12 ? "" : null);
        return new() { ErrorCode = error, Name = shown, TopicId = asked.TopicId, IsInternal = asked.Name is not null && TopicName.IsInternal(asked.Name) };
    }

    private MetadataResponse.MetadataResponseTopic Describe(TopicImage topic, ListenerView view) => new()
    {
        Name = topic.Name,
        TopicId = topic.Id.Value,
        IsInternal = broker.ServiceState.IsInternalTo(view.Context.Connection, topic.Name),
        TopicAuthorizedOperations = view.ShowsOperations ? view.Context.OperationsOn(Resource.Topic(topic.Name)) : OperationsNotAsked,
        Partitions = [.. topic.Partitions.Select(partition => Describe(partition, view))],
    };

    private static MetadataResponse.MetadataResponsePartition Describe(PartitionImage partition, ListenerView view)
    {
        var leader = view.LeaderOf(partition, out var error);
        var answer = new MetadataResponse.MetadataResponsePartition
        {
            ErrorCode = error,
            PartitionIndex = partition.Index,
            LeaderId = leader.Value,
            LeaderEpoch = view.Version >= 7 ? partition.LeaderEpoch.Value : -1,
            ReplicaNodes = Values(partition.Replicas),
            IsrNodes = Values(partition.Isr),
            OfflineReplicas = Values(partition.Replicas, id => !view.Visible.Contains(id)),
        };
        if (view.Version == 0)
        {
            LeaveOutHidden(answer, view);
        }

        return answer;
    }

    /// <summary>The oldest clients take every node that is named for one that they can reach.</summary>
    private static void LeaveOutHidden(MetadataResponse.MetadataResponsePartition answer, ListenerView view)
    {
        if (answer.ReplicaNodes.RemoveAll(Hidden) + answer.IsrNodes.RemoveAll(Hidden) > 0 && answer.ErrorCode == ErrorCode.None)
        {
            answer.ErrorCode = ErrorCode.ReplicaNotAvailable;
        }

        bool Hidden(int id) => !view.Visible.Contains(new NodeId(id));
    }

    private static List<int> Values(ImmutableArray<NodeId> nodes, Func<NodeId, bool>? filter = null)
    {
        var values = new List<int>(filter is null ? nodes.Length : 0);
        foreach (var node in nodes)
        {
            if (filter is null || filter(node))
            {
                values.Add(node.Value);
            }
        }

        return values;
    }

    /// <summary>The cluster as one listener's clients of one version see it.</summary>
    /// <param name="Creates">Whether topics that are missing were to be created.</param>
    /// <param name="ShowsOperations">Whether the client wants to know what it may do with each topic.</param>
    /// <param name="Visible">The brokers that are alive and have the listener.</param>
    private sealed record ListenerView(RequestContext Context, bool Creates, bool ShowsOperations, ClusterImage Image, HashSet<NodeId> Visible)
    {
        private const short FirstVersionWithListenerNotFound = 6;

        public short Version => Context.ApiVersion;

        /// <summary>The leader if clients can reach it, else none and the error that says why.</summary>
        public NodeId LeaderOf(PartitionImage partition, out ErrorCode error)
        {
            if (Visible.Contains(partition.Leader))
            {
                error = ErrorCode.None;
                return partition.Leader;
            }

            var isAlive = Image.Brokers.GetValueOrDefault(partition.Leader) is { Fenced: false };
            error = isAlive && Version >= FirstVersionWithListenerNotFound ? ErrorCode.ListenerNotFound : ErrorCode.LeaderNotAvailable;
            return NodeId.None;
        }
    }
}
