using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Protocol.Messages;
using ActorBroker.Protocol;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// DeleteTopics, versions 0 to 6: by name, from 6 also by id (KIP-516). Errors: UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_TOPIC_ID,
/// TOPIC_DELETION_DISABLED (<c>delete.topic.enable</c>), INVALID_REQUEST, THROTTLING_QUOTA_EXCEEDED (from 5, KIP-599); REQUEST_TIMED_OUT when the controller does not answer.
/// </summary>
public sealed class DeleteTopicsHandler(Broker broker) : AsyncApiHandler<DeleteTopicsRequest>(DeleteTopicsRequest.MinVersion, DeleteTopicsRequest.MaxVersion)
{
    private const short FirstStrictVersion = 5;

    public override IReadOnlyList<Need> Needs { get; } =
    [
        Checks(AclOperation.Delete, ResourceType.Cluster),
        Checks(AclOperation.Describe, ResourceType.Topic),
        Checks(AclOperation.Delete, ResourceType.Topic),
    ];

    protected override async ValueTask<IApiResponse?> HandleAsync(RequestContext context, DeleteTopicsRequest request)
    {
        var topics = context.ApiVersion >= 6
            ? request.Topics.Select(topic => new TopicReference(topic.Name, new TopicId(topic.TopicId)))
            : request.TopicNames.Select(name => new TopicReference(name, TopicId.Zero));
        var asked = topics.ToList();
        var mayAll = context.Allows(AclOperation.Delete, Resource.Cluster);
        if (!mayAll && asked.Exists(topic => topic.TopicId != TopicId.Zero && broker.TopicNameOf(topic.TopicId.Value) is null))
        {
            // Rights are on names, and the controller may know the topic already.
            await broker.CatchUp().ConfigureAwait(false);
        }

        var refused = (mayAll ? [] : asked).Select(topic => (Topic: topic, Answer: FindRefusal(context, topic)!)).Where(static one => one.Answer is not null).ToList();
        asked.RemoveAll(topic => refused.Exists(one => one.Topic == topic));
        if (!broker.Options.Topics.DeleteEnabled)
        {
            return new DeleteTopicsResponse { Responses = [.. asked.Select(topic => Refused(topic, ErrorCode.TopicDeletionDisabled, null)), .. refused.Select(one => one.Answer)] };
        }

        // Those named twice go to the controller as they are: it refuses them.
        var wrong = asked.Where(topic => Problem(topic) is not null).ToList();
        var command = new DeleteTopics([.. asked.Where(topic => Problem(topic) is null)])
        {
            Client = context.MutatingClient(FirstStrictVersion),
            RespectsOwners = !context.Connection.IsNode,
            Window = ClusterDefaults.DeletedRetentionMs(broker.Options, broker.Cluster.Image) is > 0 and var retentionMs
                && broker.WallClockMs() is var nowMs ? new(nowMs, nowMs + retentionMs) : null,
        };
        var answer = await broker.AskController<DeleteTopicsReply>(command, request.TimeoutMs).ConfigureAwait(false);
        if (answer.Reply is not { } reply)
        {
            return new DeleteTopicsResponse { Responses = [.. asked.Select(topic => Refused(topic, answer.Error, answer.Message)), .. refused.Select(one => one.Answer)] };
        }

        context.Throttle(reply.ThrottleTimeMs);
        var deleted = reply.Topics.Where(topic => topic.Verdict.IsOk).ToList();
        await broker.WhenApplied(image => deleted.TrueForAll(topic => image.FindVisibleTopic(topic.Id) is null), [], request.TimeoutMs)
            .ConfigureAwait(false);
        var results = reply.Topics.Select(topic => new DeleteTopicsResponse.DeletableTopicResult
        {
            Name = topic.Name,
            TopicId = topic.Id.Value,
            ErrorCode = topic.Verdict.ToErrorCode(),
            ErrorMessage = topic.Verdict.Message,
        });
        return new DeleteTopicsResponse
        {
            Responses =
            [
                .. results,
                .. wrong.Select(topic => Refused(topic, ErrorCode.InvalidRequest, Problem(topic))),
                .. refused.Select(one => one.Answer),
            ],
        };
    }

    /// <summary>Null when the client may delete the topic, or there is none: the controller says so. Who may describe a topic learns its name and its id, but nobody else does.</summary>
    private DeleteTopicsResponse.DeletableTopicResult? FindRefusal(RequestContext context, TopicReference topic)
    {
        if ((topic.Name ?? broker.TopicNameOf(topic.TopicId.Value)) is not { } name)
        {
            return topic.TopicId == TopicId.Zero ? null : Refused(topic, ErrorCode.UnknownTopicId, null);
        }

        if (context.Check(AclOperation.Describe, Resource.Topic(name)) is var hidden and not ErrorCode.None)
        {
            return Refused(topic, hidden, null);
        }

        // The controller is not asked for others: it deletes what this node may not have heard of yet.
        return context.Allows(AclOperation.Delete, Resource.Topic(name)) ? null
            : broker.Cluster.Image.FindTopic(name) is { } known ? Refused(new TopicReference(name, known.Id), context.Refuse(AclOperation.Delete, Resource.Topic(name)), null)
            : Refused(topic, ErrorCode.UnknownTopicOrPartition, null);
    }

    private static string? Problem(TopicReference topic) => (topic.Name, topic.TopicId == TopicId.Zero) switch
    {
        (null, true) => "Neither topic name nor id were specified.",
        (not null, false) => "You may not specify both topic name and topic id.",
        _ => null,
    };

    private static DeleteTopicsResponse.DeletableTopicResult Refused(TopicReference topic, ErrorCode error, string? message) =>
        new() { Name = topic.Name, TopicId = topic.TopicId.Value, ErrorCode = error, ErrorMessage = message };
}
