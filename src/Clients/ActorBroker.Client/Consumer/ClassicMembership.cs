using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Client;

/// <summary>Keeps one member in its classic group: joins, sends heartbeats, joins again when the group or the subscription changes, leaves at the end.</summary>
internal sealed class ClassicMembership(
    ClusterClient cluster, ConsumerOptions options, ClassicSession session, IGroupMemberOwner owner, TopicFinder finder)
{
    private readonly bool isCooperative = options.Assignors[0] == PartitionAssignor.CooperativeSticky;

    /// <summary>Whether the group gave this member partitions of topics that it does not read: those that its predecessor of the same <see cref="ConsumerOptions.GroupInstanceId"/> had.</summary>
    private bool hasForeign;

    private bool IsAbsent => owner.SinceLastPoll > TimeSpan.FromMilliseconds(options.MaxPollIntervalMs);

    /// <summary>Runs until cancelled, then gives up the partitions and leaves.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        var failures = 0;
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                await JoinAsync(stopping).ConfigureAwait(false);
                failures = 0;
                await StayAsync(stopping).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (stopping.IsCancellationRequested)
            {
                break;
            }
            catch (KafkaException problem)
            {
                if (!await RecoverAsync(problem, ++failures, stopping).ConfigureAwait(false))
                {
                    break;
                }
            }
            catch (ProtocolException problem)
            {
                owner.Fail(
                    new KafkaException(ErrorCode.InconsistentGroupProtocol,
                        $"another member sent invalid consumer protocol data: {problem.Message}", problem));
                break;
            }
        }

        await LeaveAsync().ConfigureAwait(false);
    }

    private async Task JoinAsync(CancellationToken stopping)
    {
        await finder.UpdateAsync(stopping).ConfigureAwait(false);
        var topics = finder.Topics;
        if (!topics.All(cluster.Snapshot.Topics.ContainsKey))
        {
            // This also discovers the other brokers, in case the bootstrap server names an outdated coordinator.
            await cluster.RefreshAsync(stopping).ConfigureAwait(false);
        }

        if (!isCooperative)
        {
            await RevokeAsync(owner.Assigned, stopping).ConfigureAwait(false);
        }

        while (true)
        {
            var owned = owner.Assigned;
            var given = await session.JoinAsync(topics, owned, stopping).ConfigureAwait(false);
            var assigned = given.Where(partition => topics.Contains(partition.Topic)).ToList();
            hasForeign = assigned.Count < given.Count;
            var removed = owned.Except(assigned).ToList();
            await RevokeAsync(removed, stopping).ConfigureAwait(false);
            await NotifyAsync(() => owner.AssignAsync([.. assigned.Except(owned)], stopping), stopping).ConfigureAwait(false);
            if (!isCooperative || removed.Count == 0)
            {
                return;
            }

            // The others wait for what was just given up.
        }
    }

    /// <summary>Waits until the application has finished its records of the partitions, and then gives them up.</summary>
    private async Task RevokeAsync(IReadOnlyList<TopicPartition> removed, CancellationToken stopping)
    {
        if (removed.Count == 0)
        {
            return;
        }

        if (!await HeartbeatUntilAsync(owner.WaitUntilReleasedAsync(removed, stopping), stopping).ConfigureAwait(false))
        {
            await LeaveWhileAbsentAsync(stopping).ConfigureAwait(false);
            throw new KafkaException(ErrorCode.RebalanceInProgress, "the member must join again");
        }

        await NotifyAsync(() => owner.RevokeAsync(removed, stopping), stopping).ConfigureAwait(false);
    }

    /// <summary>Keeps the session alive while the listener runs. The next request finds out if the member was removed anyway.</summary>
    private async Task NotifyAsync(Func<Task> notify, CancellationToken stopping)
    {
        var notifying = Task.Run(notify, CancellationToken.None);
        await ((Task)HeartbeatUntilAsync(notifying, stopping)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await notifying.ConfigureAwait(false);
    }

    /// <returns>False if the application has exceeded <c>max.poll.interval.ms</c> first.</returns>
    /// <exception cref="KafkaException">The member was removed from the group.</exception>
    private async Task<bool> HeartbeatUntilAsync(Task task, CancellationToken stopping)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        while (await Task.WhenAny(task, Task.Delay(options.HeartbeatIntervalMs, ended.Token)).ConfigureAwait(false) != task)
        {
            stopping.ThrowIfCancellationRequested();
            if (IsAbsent)
            {
                return false;
            }

            try
            {
                await session.HeartbeatAsync(stopping).ConfigureAwait(false);
            }
            catch (KafkaException error) when (error.IsRetriable || IsCoordinatorLost(error.Error))
            {
                session.ForgetCoordinator();
            }
            catch (KafkaException error) when (error.Error == ErrorCode.RebalanceInProgress)
            {
                // The rebalance waits for this member.
            }
        }

        await ended.CancelAsync().ConfigureAwait(false);
        await task.ConfigureAwait(false);
        return true;
    }

    private async Task LeaveWhileAbsentAsync(CancellationToken stopping)
    {
        await owner.LoseAsync(owner.Assigned, stopping).ConfigureAwait(false);
        await session.LeaveAsync(stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        while (IsAbsent)
        {
            await Task.Delay(options.HeartbeatIntervalMs, stopping).ConfigureAwait(false);
        }
    }

    private async Task StayAsync(CancellationToken stopping)
    {
        while (true)
        {
            await Task.Delay(options.HeartbeatIntervalMs, stopping).ConfigureAwait(false);
            if (IsAbsent)
            {
                await LeaveWhileAbsentAsync(stopping).ConfigureAwait(false);
                return;
            }

            await HeartbeatAsync(stopping).ConfigureAwait(false);
            if (hasForeign || await finder.UpdateAsync(stopping).ConfigureAwait(false)
                || await TopicsChangedAsync(stopping).ConfigureAwait(false))
            {
                return;
            }
        }
    }

    /// <summary>
    /// Follows the group to its new coordinator for up to a session timeout. The generation stays valid there, whereas
    /// joining again would rebalance the whole group and fail the commits in flight.
    /// </summary>
    private async Task HeartbeatAsync(CancellationToken stopping)
    {
        using var sessionTimeout = new CancellationTokenSource(options.SessionTimeoutMs);
        for (var failures = 1; ; failures++)
        {
            try
            {
                await session.HeartbeatAsync(stopping).ConfigureAwait(false);
                return;
            }
            catch (KafkaException error) when (!sessionTimeout.IsCancellationRequested
                && (IsCoordinatorLost(error.Error) || error.Error == ErrorCode.CoordinatorLoadInProgress))
            {
                session.ForgetCoordinator();
                await Task.Delay(options.RetryPause(failures), stopping).ConfigureAwait(false);
            }
        }
    }

    private static bool IsCoordinatorLost(ErrorCode error) => error is ErrorCode.NotCoordinator or ErrorCode.CoordinatorNotAvailable
        or ErrorCode.NetworkException or ErrorCode.RequestTimedOut or ErrorCode.BrokerNotAvailable;

    /// <summary>Only the leader shares out, so only it has to notice new partitions.</summary>
    private async Task<bool> TopicsChangedAsync(CancellationToken stopping)
    {
        if (session.SharedCounts.Count == 0)
        {
            return false;
        }

        var hasMissing = session.SharedCounts.Any(topic => topic.Value == 0);
        var snapshot = cluster.IsStale || hasMissing ? await cluster.RefreshAsync(stopping).ConfigureAwait(false) : cluster.Snapshot;
        return session.SharedCounts.Any(topic => snapshot.Topics.TryGetValue(topic.Key, out var known) && known.Error == ErrorCode.None && known.Partitions.Count != topic.Value);
    }

    /// <summary>Prepares the next attempt; false when there should be none.</summary>
    private async Task<bool> RecoverAsync(KafkaException problem, int failures, CancellationToken stopping)
    {
        try
        {
            switch (problem.Error)
            {
                case ErrorCode.RebalanceInProgress:
                    return true;
                case ErrorCode.UnknownMemberId:
                    // Drop the partitions first: the coordinator cannot fence the offsets of a record read without a generation.
                    await owner.LoseAsync(owner.Assigned, stopping).ConfigureAwait(false);
                    session.ForgetMember();
                    return true;
                case ErrorCode.IllegalGeneration:
                    await owner.LoseAsync(owner.Assigned, stopping).ConfigureAwait(false);
                    session.ForgetGeneration();
                    return true;
                case var error when IsCoordinatorLost(error):
                    session.ForgetCoordinator();
                    break;
                case var error when !error.IsRetriable():
                    await owner.LoseAsync(owner.Assigned, stopping).ConfigureAwait(false);
                    owner.Fail(problem);
                    return false;
            }

            await Task.Delay(options.RetryPause(failures), stopping).ConfigureAwait(false);
            return true;
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            return false;
        }
    }

    private async Task LeaveAsync()
    {
        using var limit = new CancellationTokenSource(options.RequestTimeoutMs);
        try
        {
            await owner.RevokeAsync(owner.Assigned, limit.Token).ConfigureAwait(false);
            await session.LeaveAsync(limit.Token).ConfigureAwait(false);
        }
        catch (Exception problem) when (problem is KafkaException or OperationCanceledException)
        {
            // The session timeout does what the farewell could not.
        }
    }
}
