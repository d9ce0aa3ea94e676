using System.Collections.Immutable;
using ActorBroker.Coordination;
using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.Groups;
using ActorBroker.Coordination.ShareGroups;
using ActorBroker.Coordination.Sharing;
using ActorBroker.Model;
using Akka.Actor;

namespace ActorBroker.Coordinators.Sharing;

/// <summary>What administrators do with share groups: it takes the group and the states of its partitions, which other nodes may keep.</summary>
public sealed class ShareGroups(GroupCoordinators groups, ShareStates states)
{
    /// <summary>Gets the groups of durable queues. A queue counts as a member of its group, so nothing else can move its offsets.</summary>
    internal QueueGroups? Queues { get; init; }

    /// <summary>Gets a request that leaves an existing state alone, because none has a lower epoch.</summary>
    private static ShareStateRequest.Initialize CreateIfMissing => new(default, 0, Offset.Zero);

    /// <summary>Initializes the states of partitions. The group retries those that fail.</summary>
    /// <param name="group">Who hears of it.</param>
    public static Task BeginAsync(ShareStates states, BeginShareStates task, IActorRef group) => BeginAsync(states, null, task, group);

    internal static async Task BeginAsync(ShareStates states, QueueGroups? queues, BeginShareStates task, IActorRef group)
    {
        var begun = await Task.WhenAll(task.Partitions.Select(async partition =>
        {
            var key = new SharePartitionKey(task.GroupId, partition);
            if ((queues is null ? false : await queues.IsOwnedAsync(key).ConfigureAwait(false)) is not { } isQueue)
            {
                return (Partition: partition, IsBegun: false);
            }

            var initialize = isQueue ? CreateIfMissing : new(default, task.StateEpoch, task.StartOffsetOf(partition));
            var reply = await states.AskAsync(key, initialize).ConfigureAwait(false);

            // A fenced attempt means that the state exists in a later epoch, for example after an offset reset.
            return (Partition: partition, IsBegun: reply.Error is CoordinatorError.None or CoordinatorError.FencedStateEpoch);
        })).ConfigureAwait(false);
        group.Tell(new ShareStatesBegun(PartitionSet.Of(begun.Where(static result => result.IsBegun).Select(static result => result.Partition))), ActorRefs.NoSender);
    }

    /// <summary>Where a group is in partitions; null for those that it has not begun.</summary>
    public async Task<IReadOnlyDictionary<TopicIdPartition, ShareState?>> SummarizeAsync(
        string groupId, IEnumerable<TopicIdPartition> partitions) =>
        (await ReadSummariesAsync(groupId, partitions).ConfigureAwait(false)).ToDictionary(found => found.Key, found => found.Value.State);

    /// <summary>Returns each partition's state, or the error that kept its coordinator from reading it.</summary>
    internal async Task<Dictionary<TopicIdPartition, ShareStateReply>> ReadSummariesAsync(
        string groupId, IEnumerable<TopicIdPartition> partitions)
    {
        var found = await Task.WhenAll(partitions.Distinct().Select(async partition =>
        {
            var reply = await states.AskAsync(new SharePartitionKey(groupId, partition), new ShareStateRequest.Summarize(default)).ConfigureAwait(false);
            return KeyValuePair.Create(partition, reply);
        })).ConfigureAwait(false);
        return new Dictionary<TopicIdPartition, ShareStateReply>(found);
    }

    /// <summary>Has a group without members go on elsewhere; what was delivered and not acknowledged is forgotten. A group that is not there is made.</summary>
    /// <param name="names">Of the topics, by id.</param>
    /// <returns>What is wrong with the group, and then with each partition.</returns>
    public async Task<(CoordinatorError Error, IReadOnlyDictionary<TopicIdPartition, CoordinatorError> Partitions)> ResetAsync(
        string groupId, IReadOnlyDictionary<TopicIdPartition, Offset> starts, ImmutableDictionary<TopicId, string> names)
    {
        var none = ImmutableDictionary<TopicIdPartition, CoordinatorError>.Empty;
        var queue = Queues?.FindCandidate(groupId) is { } candidate && starts.ContainsKey(candidate) ? candidate : (TopicIdPartition?)null;
        if ((queue is null ? false : await IsQueueAsync(new(groupId, queue.Value)).ConfigureAwait(false)) is not { } isQueue)
        {
            return (CoordinatorError.CoordinatorNotAvailable, none);
        }

        var epoch = await AskAsync<ShareGroupReply.States>(groupId, static token => new ShareGroupRequest.Reset(token)).ConfigureAwait(false);
        if (epoch.Error != CoordinatorError.None)
        {
            return (epoch.Error, none);
        }

        if (isQueue)
        {
            return (await RegisterQueueAsync(new(groupId, queue!.Value), names).ConfigureAwait(false), none);
        }

        var results = await Task.WhenAll(starts.Select(async start =>
        {
            // A truncation can have raised the state's epoch without the group's knowledge.
            var key = new SharePartitionKey(groupId, start.Key);
            var reply = await states.AskAsync(key, new ShareStateRequest.Read(default, LeaderEpoch.Unknown)).ConfigureAwait(false);
            if (reply.Error is CoordinatorError.None or CoordinatorError.InvalidRequest)
            {
                var stateEpoch = Math.Max(epoch.StateEpoch, (reply.State?.StateEpoch + 1) ?? 0);
                reply = await states.AskAsync(key, new ShareStateRequest.Initialize(default, stateEpoch, start.Value))
                    .ConfigureAwait(false);
            }

            return KeyValuePair.Create(start.Key, reply.Error);
        })).ConfigureAwait(false);
        var begun = PartitionSet.Of(results.Where(static result => result.Value == CoordinatorError.None).Select(static result => result.Key));
        var noted = await AskAsync<ShareGroupReply.Done>(groupId, token => new ShareGroupRequest.Begun(token, begun, names)).ConfigureAwait(false);
        return (noted.Error, new Dictionary<TopicIdPartition, CoordinatorError>(results));
    }

    /// <summary>Forgets where a group without members is in topics.</summary>
    /// <param name="topics">Null for all.</param>
    /// <returns>The topics that it had, or what is wrong.</returns>
    public async Task<(CoordinatorError Error, IReadOnlySet<TopicId> Topics)> ForgetAsync(string groupId, IReadOnlySet<TopicId>? topics)
    {
        if (Queues?.FindCandidate(groupId) is { } candidate && topics?.Contains(candidate.TopicId) != false
            && await IsQueueAsync(new(groupId, candidate)).ConfigureAwait(false) is var isQueue and not false)
        {
            return (isQueue is null ? CoordinatorError.CoordinatorNotAvailable : CoordinatorError.NonEmptyGroup,
                ImmutableHashSet<TopicId>.Empty);
        }

        var ending = await AskAsync<ShareGroupReply.States>(groupId, token => new ShareGroupRequest.EndStates(token, topics)).ConfigureAwait(false);
        var replies = await Task.WhenAll(ending.Partitions.Select(partition => states.AskAsync(new SharePartitionKey(groupId, partition), new ShareStateRequest.Delete(default)))).ConfigureAwait(false);
        var error = ending.Error != CoordinatorError.None ? ending.Error : replies.Select(static reply => reply.Error).FirstOrDefault(static error => error != CoordinatorError.None);
        var gone = ending.Partitions.Topics.ToHashSet();
        if (error == CoordinatorError.None && gone.Count > 0)
        {
            error = (await AskAsync<ShareGroupReply.Done>(groupId, token => new ShareGroupRequest.Ended(token, gone)).ConfigureAwait(false)).Error;
        }

        return (error, gone);
    }

    /// <summary>Forgets a group without members, and where it is.</summary>
    public async Task<CoordinatorError> DeleteAsync(string groupId)
    {
        var (error, _) = await ForgetAsync(groupId, null).ConfigureAwait(false);
        return error != CoordinatorError.None ? error : (await groups.AskAsync<GroupReply.Delete>(groupId, new GroupRequest.Delete(CoordinatorCall.NextToken())).ConfigureAwait(false)).Error;
    }

    private Task<bool?> IsQueueAsync(SharePartitionKey key) => Queues?.IsOwnedAsync(key) ?? Task.FromResult<bool?>(false);

    /// <summary>Gives a new queue its group and its state, and returns the error that rejects the reset.</summary>
    private async Task<CoordinatorError> RegisterQueueAsync(SharePartitionKey key, ImmutableDictionary<TopicId, string> names)
    {
        var error = (await states.AskAsync(key, CreateIfMissing).ConfigureAwait(false)).Error;
        if (error is CoordinatorError.None or CoordinatorError.FencedStateEpoch)
        {
            var begun = PartitionSet.Of([key.Partition]);
            error = (await AskAsync<ShareGroupReply.Done>(key.GroupId, token => new ShareGroupRequest.Begun(token, begun, names))
                .ConfigureAwait(false)).Error;
        }

        return error == CoordinatorError.None ? CoordinatorError.NonEmptyGroup : error;
    }

    private Task<T> AskAsync<T>(string groupId, Func<RequestToken, ShareGroupRequest> request)
        where T : ShareGroupReply => groups.AskAsync<T>(groupId, request(CoordinatorCall.NextToken()));
}
