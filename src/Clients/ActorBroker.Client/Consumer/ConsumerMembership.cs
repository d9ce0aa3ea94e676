using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Client;

/// <summary>
/// Keeps one member in a group whose coordinator assigns (KIP-848, KIP-932). Each heartbeat may bring other partitions; while what is too many is given up and what is new is taken, heartbeats
/// go on, and the one that follows tells what the member has.
/// </summary>
internal sealed class ConsumerMembership(ClusterClient cluster, ReadingOptions options, HeartbeatSession session, IGroupMemberOwner owner, TopicSubscription subscription)
{
    /// <summary>How often to look whether who asked for nothing for too long does so again.</summary>
    private const int AbsenceMs = 500;

    /// <summary>What the coordinator wants this member to have.</summary>
    private IReadOnlyList<TopicIdPartition> target = [];

    /// <summary>What it has.</summary>
    private volatile IReadOnlyList<TopicIdPartition> owned = [];

    /// <summary>What the coordinator has heard that it has.</summary>
    private IReadOnlyList<TopicIdPartition> told = [];

    /// <summary>Brings it from one to the other.</summary>
    private Task change = Task.CompletedTask;

    /// <summary>Completes when the partitions are lost, so that a change stops waiting for the application.</summary>
    private TaskCompletionSource lost = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private bool IsAbsent => owner.SinceLastPoll > TimeSpan.FromMilliseconds(options.MaxPollIntervalMs);

    /// <summary>Runs until cancelled, then gives up the partitions and leaves.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        var failures = 0;
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                var intervalMs = await HeartbeatAsync(stopping).ConfigureAwait(false);
                failures = 0;
                if (ReferenceEquals(owned, told))
                {
                    await PauseAsync(intervalMs, stopping).ConfigureAwait(false);
                }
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
        }

        await LeaveAsync().ConfigureAwait(false);
    }

    private async Task<int> HeartbeatAsync(CancellationToken stopping)
    {
        if (IsAbsent)
        {
            await LoseAllAsync(stopping).ConfigureAwait(false);
            await session.LeaveAsync(stopping).ConfigureAwait(false);
            while (IsAbsent)
            {
                await Task.Delay(AbsenceMs, stopping).ConfigureAwait(false);
            }
        }

        if (cluster.Snapshot.Brokers.Count == 0 || !subscription.Topics.All(cluster.Snapshot.Topics.ContainsKey))
        {
            // Asking for a topic may bring it into existence.
            await cluster.RefreshAsync(stopping).ConfigureAwait(false);
        }

        var telling = owned;
        var answer = await session.HeartbeatAsync(subscription, telling, stopping).ConfigureAwait(false);
        (told, target) = (telling, answer.Assignment ?? target);
        if (change.IsCompleted)
        {
            var ended = change;
            change = Task.CompletedTask;
            await ended.ConfigureAwait(false);
            change = ChangeAsync(stopping);
        }

        return answer.HeartbeatIntervalMs;
    }

    /// <summary>Waits for the next heartbeat, which is due at once when partitions were given up or taken.</summary>
    private async Task PauseAsync(int intervalMs, CancellationToken stopping)
    {
        using var isDue = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        var pause = Task.Delay(intervalMs, isDue.Token);
        await Task.WhenAny(pause, change.IsCompleted ? pause : change).ConfigureAwait(false);
        await isDue.CancelAsync().ConfigureAwait(false);
        stopping.ThrowIfCancellationRequested();
    }

    /// <summary>Gives up what belongs to others now, then takes what is new. Topics whose name is not known yet come with a later heartbeat.</summary>
    private async Task ChangeAsync(CancellationToken stopping)
    {
        var wanted = target;
        if (IsOwned(wanted))
        {
            return;
        }

        var names = await cluster.NamesOfAsync([.. wanted.Select(static partition => partition.TopicId.Value).Distinct()], stopping).ConfigureAwait(false);
        wanted = [.. wanted.Where(partition => names.ContainsKey(partition.TopicId.Value))];
        if (IsOwned(wanted))
        {
            return;
        }

        TopicPartition[] assigned = [.. wanted.Select(partition => new TopicPartition(names[partition.TopicId.Value], partition.Partition))];
        var before = owner.Assigned;
        TopicPartition[] removed = [.. before.Except(assigned)];
        await Task.WhenAny(owner.WaitUntilReleasedAsync(removed, stopping), lost.Task).Unwrap().ConfigureAwait(false);
        if (lost.Task.IsCompleted)
        {
            return;
        }

        // A listener that blocks its thread must not delay the heartbeats.
        await Task.Run(() => owner.RevokeAsync(removed, stopping), stopping).ConfigureAwait(false);
        await Task.Run(() => owner.AssignAsync([.. assigned.Except(before)], stopping), stopping).ConfigureAwait(false);
        owned = wanted;
    }

    private bool IsOwned(IReadOnlyList<TopicIdPartition> partitions) => partitions.Count == owned.Count && partitions.All(owned.Contains);

    /// <summary>Prepares the next attempt; false when there should be none.</summary>
    private async Task<bool> RecoverAsync(KafkaException problem, int failures, CancellationToken stopping)
    {
        try
        {
            session.SayAllAgain();
            switch (problem.Error)
            {
                case ErrorCode.UnknownMemberId or ErrorCode.FencedMemberEpoch:
                    await LoseAllAsync(stopping).ConfigureAwait(false);
                    session.ForgetEpoch();
                    return true;
                case ErrorCode.NotCoordinator or ErrorCode.CoordinatorNotAvailable or ErrorCode.NetworkException or ErrorCode.RequestTimedOut or ErrorCode.BrokerNotAvailable:
                    session.ForgetCoordinator();
                    break;
                case var error when !error.IsRetriable():
                    await LoseAllAsync(stopping).ConfigureAwait(false);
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

    private async Task LoseAllAsync(CancellationToken stopping)
    {
        lost.TrySetResult();
        await EndChangeAsync().ConfigureAwait(false);
        lost = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await owner.LoseAsync(owner.Assigned, stopping).ConfigureAwait(false);
        target = told = owned = [];
    }

    /// <summary>Partitions are given up by one at a time.</summary>
    private async Task EndChangeAsync()
    {
        try
        {
            await change.ConfigureAwait(false);
        }
        catch (Exception problem) when (problem is KafkaException or OperationCanceledException)
        {
            // What it was to bring about is not wanted any more.
        }

        change = Task.CompletedTask;
    }

    private async Task LeaveAsync()
    {
        using var limit = new CancellationTokenSource(options.RequestTimeoutMs);
        try
        {
            await EndChangeAsync().ConfigureAwait(false);
            await owner.RevokeAsync(owner.Assigned, limit.Token).ConfigureAwait(false);
            await session.LeaveAsync(limit.Token).ConfigureAwait(false);
        }
        catch (Exception problem) when (problem is KafkaException or OperationCanceledException)
        {
            // The session timeout does what the farewell could not.
        }
    }
}
