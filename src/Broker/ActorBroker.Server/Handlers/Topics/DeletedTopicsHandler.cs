using System.Text.Json;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// DeletedTopics, version 0: ActorBroker's private API that lists, undeletes and purges topics. Listing and undeleting need Alter on the
/// cluster. A purge needs the same permission as a deletion. Errors: UNKNOWN_TOPIC_OR_PARTITION, TOPIC_ALREADY_EXISTS,
/// INVALID_TOPIC_EXCEPTION, POLICY_VIOLATION, TOPIC_DELETION_DISABLED, INVALID_REQUEST, and those of the controller.
/// </summary>
internal sealed class DeletedTopicsHandler(Broker broker) : AsyncApiHandler<DeletedTopicsRequest>(0, 0)
{
    private const int MaxArgumentBytes = 4096;

    public override IReadOnlyList<Need> Needs { get; } =
    [
        Checks(AclOperation.Alter, ResourceType.Cluster),
        Checks(AclOperation.Delete, ResourceType.Cluster),
        Checks(AclOperation.Delete, ResourceType.Topic),
    ];

    protected override async ValueTask<IApiResponse?> HandleAsync(RequestContext context, DeletedTopicsRequest request)
    {
        if (Parse(request.Json) is not { } arguments)
        {
            return Failed(ErrorCode.InvalidRequest, "The arguments are not valid.");
        }

        var denial = arguments.Action != DeletedTopicAction.Purge ? context.Check(AclOperation.Alter, Resource.Cluster)
            : context.Allows(AclOperation.Delete, Resource.Cluster) ? ErrorCode.None
            : context.Check(AclOperation.Delete, Resource.Topic(arguments.Name!));
        if (denial != ErrorCode.None)
        {
            return Failed(denial, null);
        }

        if (arguments.Action == DeletedTopicAction.List)
        {
            return Succeeded(broker.Cluster.Image.DeletedTopics.Select(static one => EntryOf(one.Topic, one.History)));
        }

        // The deletion may have gone through another broker.
        await broker.CatchUp().ConfigureAwait(false);
        return arguments.Action == DeletedTopicAction.Undelete
            ? await UndeleteAsync(arguments).ConfigureAwait(false)
            : await PurgeAsync(context, arguments).ConfigureAwait(false);
    }

    private static DeletedTopicArguments? Parse(byte[] json)
    {
        try
        {
            var arguments =
                json.Length > MaxArgumentBytes ? null : JsonSerializer.Deserialize(json, DeletedTopicJson.Default.DeletedTopicArguments);
            return arguments is { Action: DeletedTopicAction.List }
                or { Action: DeletedTopicAction.Undelete or DeletedTopicAction.Purge, Name: not null } ? arguments : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private async Task<DeletedTopicsResponse> UndeleteAsync(DeletedTopicArguments arguments)
    {
        var image = broker.Cluster.Image;
        var name = arguments.NewName ?? arguments.Name!;
        var newest = FindDeleted(image, arguments).LastOrDefault();
        if (image.FindTopic(name) is { } existing && image.Histories.GetValueOrDefault(existing.Id) is { ExpiresAtMs: null } earlier
            && IsSelected(arguments, existing.Id, earlier.Last.Name) && !(newest.History?.Last.UntilMs > earlier.Last.UntilMs))
        {
            // A repeated request must not fail, or go on to an older topic with the same name.
            return Succeeded([EntryOf(existing, null)]);
        }

        if (newest is not (Topic: { } topic, History: { } history))
        {
            return Failed(
                ErrorCode.UnknownTopicOrPartition, $"There is no deleted topic '{arguments.Name}' that can return. {Hint(image)}");
        }

        var (error, message) = await broker.AskVerdict(new UndeleteTopic(topic.Id, name, arguments.AllowOffline)).ConfigureAwait(false);
        if (error == ErrorCode.None)
        {
            await broker.WhenApplied(now => !now.IsDeleted(topic.Id), [name]).ConfigureAwait(false);
        }

        var response = error == ErrorCode.None
            ? Succeeded([EntryOf(topic, history) with { Name = name, ExpiresAtMs = null }])
            : Failed(error, message);
        response.Audit = (arguments.Name!, name == arguments.Name ? "undeleted" : $"undeleted as {AclText.Short(name)}");
        return response;
    }

    private async Task<DeletedTopicsResponse> PurgeAsync(RequestContext context, DeletedTopicArguments arguments)
    {
        var response = broker.Options.Topics.DeleteEnabled
            ? await DestroyAsync(context, arguments).ConfigureAwait(false)
            : Failed(ErrorCode.TopicDeletionDisabled, null);
        response.Audit = (arguments.Name!, "purged");
        return response;
    }

    private async Task<DeletedTopicsResponse> DestroyAsync(RequestContext context, DeletedTopicArguments arguments)
    {
        List<DeletedTopicEntry> purged = [];
        if (broker.Cluster.Image.FindTopic(arguments.Name!) is { } topic && IsSelected(arguments, topic.Id, topic.Name))
        {
            var command = new DeleteTopics([new(null, topic.Id)])
            {
                Client = context.MutatingClient(firstStrictVersion: 0),
                RespectsOwners = !context.Connection.IsNode,
            };
            var answer = await broker.AskController<DeleteTopicsReply>(command).ConfigureAwait(false);
            if (answer.Reply is not { Topics: [{ Verdict: var verdict }] } reply)
            {
                return Failed(answer.Error, answer.Message);
            }

            // A topic that another client has just deleted is among the deleted ones now.
            context.Throttle(reply.ThrottleTimeMs);
            if (verdict.Error is not (MetadataError.None or MetadataError.UnknownTopicId))
            {
                return Failed(verdict.ToErrorCode(), verdict.Message);
            }

            purged.AddRange(verdict.IsOk ? [EntryOf(topic, null)] : []);
        }

        if (FindDeleted(broker.Cluster.Image, arguments) is [_, ..] deleted)
        {
            var command = new PurgeDeletedTopics([.. deleted.Select(static one => one.Topic.Id)]);
            var answer = await broker.AskController<DeleteTopicsReply>(command).ConfigureAwait(false);
            if (answer.Reply is not { } reply)
            {
                return Failed(answer.Error, answer.Message);
            }

            purged.AddRange(deleted.Where(one => reply.Topics.Any(gone => gone.Id == one.Topic.Id))
                .Select(static one => EntryOf(one.Topic, one.History)));
        }

        return purged is []
            ? Failed(ErrorCode.UnknownTopicOrPartition, $"There is no existing or deleted topic '{arguments.Name}'.")
            : Succeeded(purged);
    }

    private string Hint(ClusterImage image) =>
        !UndeleteWindow.IsSupported(image) ? "Deleted topics are retained only after actorbroker features finalize."
        : ClusterDefaults.DeletedRetentionMs(broker.Options, image) == 0 ? "Set topics.deleted-retention to retain deleted topics."
        : "Run actorbroker topics list --deleted to see those that can.";

    private static List<(TopicImage Topic, TopicHistory History)> FindDeleted(ClusterImage image, DeletedTopicArguments arguments) =>
        [.. image.DeletedTopics.Where(one => IsSelected(arguments, one.Topic.Id, one.History.Last.Name))];

    private static bool IsSelected(DeletedTopicArguments arguments, TopicId id, string name) =>
        name == arguments.Name && (arguments.TopicId ?? id.Value) == id.Value;

    private static DeletedTopicEntry EntryOf(TopicImage topic, TopicHistory? history) => new(
        history?.Last.Name ?? topic.Name, topic.Id.Value, topic.Partitions.Count,
        [.. topic.Partitions.SelectMany(static one => one.Replicas).Select(static broker => broker.Value).Distinct().Order()],
        [.. topic.Partitions.Where(static one => one.Leader == NodeId.None).Select(static one => one.Index)],
        history?.Last.UntilMs, history?.ExpiresAtMs);

    private static DeletedTopicsResponse Succeeded(IEnumerable<DeletedTopicEntry> topics) =>
        new() { Json = JsonSerializer.SerializeToUtf8Bytes(new([.. topics]), DeletedTopicJson.Default.DeletedTopicResult) };

    private static DeletedTopicsResponse Failed(ErrorCode error, string? message) => new() { ErrorCode = error, ErrorMessage = message };
}
