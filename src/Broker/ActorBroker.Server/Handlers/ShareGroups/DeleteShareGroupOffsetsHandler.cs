using System.Collections.Immutable;
using ActorBroker.Coordination;
using ActorBroker.Coordinators.Sharing;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;
using ActorBroker.Server.Sharing;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// DeleteShareGroupOffsets, version 0 (KIP-932): forgets where a share group without members is in topics. Errors: NON_EMPTY_GROUP, GROUP_ID_NOT_FOUND, COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR;
/// UNSUPPORTED_VERSION where the cluster has no share groups; by topic UNKNOWN_TOPIC_OR_PARTITION for those that the group has not begun, TOPIC_AUTHORIZATION_FAILED.
/// </summary>
public sealed class DeleteShareGroupOffsetsHandler(Broker broker, ShareGroups groups)
    : AsyncApiHandler<DeleteShareGroupOffsetsRequest>(DeleteShareGroupOffsetsRequest.MinVersion, DeleteShareGroupOffsetsRequest.MaxVersion)
{
    public override IReadOnlyList<Need> Needs { get; } =
    [
        RequiresOnGroup(AclOperation.Delete, static request => request.GroupId),
        Checks(AclOperation.Read, ResourceType.Topic),
    ];

    protected override async ValueTask<IApiResponse?> HandleAsync(RequestContext context, DeleteShareGroupOffsetsRequest request)
    {
        if (!broker.HasShareGroups)
        {
            return Refused(ErrorCode.UnsupportedVersion, request.GroupId);
        }

        var asked = request.Topics.ConvertAll(topic => (Name: topic.TopicName, Id: broker.Cluster.Image.FindTopic(topic.TopicName)?.Id ?? TopicId.Zero, Refusal: context.Check(AclOperation.Read, Resource.Topic(topic.TopicName))));
        // The group is not asked when nothing is left to ask for.
        var (error, gone) = asked.Count > 0 && asked.TrueForAll(static topic => topic.Refusal != ErrorCode.None)
            ? (CoordinatorError.None, ImmutableHashSet<TopicId>.Empty)
            : await groups.ForgetAsync(request.GroupId, asked.Where(static topic => topic.Refusal == ErrorCode.None).Select(static topic => topic.Id).ToHashSet()).ConfigureAwait(false);
        var refused = error.ToErrorCode();
        return refused != ErrorCode.None ? Refused(refused, request.GroupId) : new DeleteShareGroupOffsetsResponse
        {
            Responses = asked.ConvertAll(topic =>
            {
                var error = topic.Refusal != ErrorCode.None ? topic.Refusal : gone.Contains(topic.Id) ? ErrorCode.None : ErrorCode.UnknownTopicOrPartition;
                return new DeleteShareGroupOffsetsResponse.DeleteShareGroupOffsetsResponseTopic { TopicName = topic.Name, TopicId = topic.Id.Value, ErrorCode = error, ErrorMessage = error == ErrorCode.None ? null : error.Message() };
            }),
        };
    }

    private static DeleteShareGroupOffsetsResponse Refused(ErrorCode error, string groupId) =>
        new() { ErrorCode = error, ErrorMessage = ShareAnswers.MessageOf(error, groupId) };
}
