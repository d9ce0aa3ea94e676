using System.Collections.Immutable;
using ActorBroker.Coordination.ShareGroups;
using ActorBroker.Coordinators;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Configs;
using ActorBroker.Protocol;
using ConfigResource = ActorBroker.Metadata.ConfigResource;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// Pauses share groups and queues. The leaders of their partitions hand out the records, so the pause is a group setting, which every
/// broker has.
/// </summary>
internal sealed class SharedPauses(Broker broker, GroupCoordinators groups)
{
    public async Task<(ErrorCode Error, string? Message, SteeringStatus? Status, bool IsChanged)> SteerAsync(
        SteeringArguments arguments, bool isQueue)
    {
        var obstacle = isQueue
            ? "it is a queue, whose consumers have no committed offsets"
            : "it is a share group, whose members have no committed offsets";
        if (arguments.Move is not null)
        {
            return (ErrorCode.InvalidRequest, $"Group {arguments.Group} cannot be moved while it runs: {obstacle}.", null, false);
        }

        var resource = ConfigResource.Group(arguments.Group);
        var settings = broker.Cluster.Image.ConfigOf(resource);
        var before = GroupConfigs.PausedOf(settings);
        var topics = arguments.Partitions.Named.Select(static named => named.Topic)
            .Except(before.Named.Select(static named => named.Topic));
        if (arguments.Action != SteeringAction.Describe && topics.Any()
            && topics.Except(isQueue ? [arguments.Group] : await ListTopicsAsync(arguments.Group).ConfigureAwait(false)).FirstOrDefault()
                is { } unknown)
        {
            return (ErrorCode.InvalidRequest, $"Group {arguments.Group} does not read topic {unknown}.", null, false);
        }

        var after = arguments.Action switch
        {
            SteeringAction.Pause => before.Union(arguments.Partitions),
            SteeringAction.Resume => before.Except(arguments.Partitions),
            _ => before,
        };
        var status = new SteeringStatus
        {
            Steering = after.IsEmpty ? null : new() { Paused = after },
            IsShared = true,
            IsAssigned = true,
            Obstacle = obstacle,
        };
        if (arguments.Action == SteeringAction.Describe)
        {
            return (ErrorCode.None, null, status, false);
        }

        // Even a request that changes nothing goes to the controller, because this broker's settings may be outdated.
        var edit = new ConfigEdit(GroupConfigs.Paused, after.IsEmpty ? ConfigOperation.Delete : ConfigOperation.Set, after.ToString());
        var edits = new ResourceEdits(resource, [edit], Replace: false)
        {
            Expected = ImmutableSortedDictionary<string, string?>.Empty.Add(edit.Name, settings.GetValueOrDefault(edit.Name)),
        };
        var answer = (await new ConfigEditor(broker).ApplyAsync([edits], validateOnly: false).ConfigureAwait(false))[0];

        // The client retries this error, and the next attempt starts from the concurrent change.
        var error = answer.Error == ErrorCode.InvalidUpdateVersion ? ErrorCode.CoordinatorLoadInProgress : answer.Error;
        return (error, answer.Message, status, !after.Equals(before));
    }

    private async Task<IEnumerable<string>> ListTopicsAsync(string groupId)
    {
        var request = new ShareGroupRequest.DescribeGroup(CoordinatorCall.NextToken());
        return (await groups.AskAsync<ShareGroupReply.DescribeGroup>(groupId, request).ConfigureAwait(false)).Group is { } group
            ? group.Members.SelectMany(static member => member.Member.Topics).Concat(group.States.Names.Values)
            : [];
    }
}
