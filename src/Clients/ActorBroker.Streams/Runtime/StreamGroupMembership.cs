using ActorBroker.Client;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Streams;

/// <summary>Sends a stream thread's heartbeats in the background, also while the thread processes or commits.</summary>
internal sealed class StreamGroupMembership(StreamsInstance instance, string name, Action wake) : IDisposable
{
    private const int LeaveTimeoutMs = 10_000;
    private const int MaxTopologyAttempts = 5;

    /// <summary>The time for which a coordinator's metadata may lag behind the creation of topics or partitions.</summary>
    private const int TopicGraceMs = 15_000;

    /// <summary>Exceeds the default session timeout, since classic Kafka Streams does not leave its group when it stops.</summary>
    private const int OtherProtocolGraceMs = 60_000;

    /// <summary>The number of heartbeats during which the coordinator may still process a request that has failed here.</summary>
    private const int ChecksAfterFailure = 3;

    private readonly CancellationTokenSource leaving = new();
    private readonly SemaphoreSlim heartbeatRequested = new(0, 1);
    private Task heartbeats = Task.CompletedTask;
    private volatile bool isSettled;
    private string lastStatus = "";
    private long? topicErrorSinceMs;
    private long? otherProtocolSinceMs;
    private int assignmentChecks;
    private int topologyAttempts;
    private int failures;

    private enum HeartbeatStatus : sbyte
    {
        MissingSourceTopics = 1,
        IncorrectlyPartitionedTopics = 2,
        MissingInternalTopics = 3,
        ShutdownApplication = 4,
        AssignmentDelayed = 5,
    }

    public StreamGroupSession Session { get; } = new(instance);

    public ThreadOwnership Ownership { get; } = new();

    /// <summary>Gets whether the last heartbeat succeeded, and the group is not waiting to assign tasks.</summary>
    public bool IsSettled => isSettled;

    private string GroupId => instance.Options.ApplicationId;

    public void Start() => heartbeats = RunAsync(leaving.Token);

    public void RequestHeartbeat() => heartbeatRequested.Signal();

    /// <summary>Leaves the group.</summary>
    public void Dispose()
    {
        leaving.Cancel();
        heartbeats.Block();
        LeaveAsync().Block();
        leaving.Dispose();
        heartbeatRequested.Dispose();
    }

    private async Task RunAsync(CancellationToken cancellation)
    {
        try
        {
            while (true)
            {
                var waitMs = await StepAsync(cancellation).ConfigureAwait(false);
                await heartbeatRequested.WaitAsync(waitMs, cancellation).ConfigureAwait(false);
            }
        }
        catch (Exception error)
        {
            isSettled = false;
            instance.RequestStop(cancellation.IsCancellationRequested ? null : error);
        }
    }

    /// <summary>Returns the time until the next heartbeat.</summary>
    private async Task<int> StepAsync(CancellationToken cancellation)
    {
        if (Session.IsMember && Ownership.MsSincePoll > instance.Settings.Common.MaxPollIntervalMs)
        {
            Lose("A record or a commit took longer than max.poll.interval.ms.");
            await LeaveAsync().ConfigureAwait(false);
        }

        try
        {
            return Ownership.IsLossPending ? Timeout.Infinite : await HeartbeatAsync(cancellation).ConfigureAwait(false);
        }
        catch (KafkaException error) when (error.Error is ErrorCode.FencedMemberEpoch or ErrorCode.UnknownMemberId
            || (error.Error == ErrorCode.GroupIdNotFound && Session.IsMember))
        {
            Lose(error.Message);
            return Timeout.Infinite;
        }
        catch (KafkaException error) when (error.IsRetriable)
        {
            (isSettled, assignmentChecks) = (false, ChecksAfterFailure);
            Session.ForgetCoordinator();
            if (error.UnresponsiveBroker is { } broker)
            {
                instance.Topics.Cluster.Selector.Avoid(broker, isUnresponsive: true);
            }

            if (++failures >= 4 && int.IsPow2(failures))
            {
                StreamsTrace.OperationFailed(instance.Log, $"send {failures} heartbeats to group {GroupId}", error.Message);
            }

            return (int)instance.Settings.Common.RetryPause(failures).TotalMilliseconds;
        }
        catch (KafkaException error) when (error.Error == ErrorCode.GroupIdNotFound)
        {
            return WaitForOtherProtocol(error);
        }
    }

    private int WaitForOtherProtocol(KafkaException error)
    {
        if (otherProtocolSinceMs is null)
        {
            otherProtocolSinceMs = Environment.TickCount64;
            StreamsTrace.GroupStatus(instance.Log, GroupId, "It has members of another protocol. Waiting for their sessions to expire.");
        }

        return Environment.TickCount64 - otherProtocolSinceMs < OtherProtocolGraceMs
            ? instance.Settings.Common.RetryBackoffMaxMs
            : throw new StreamsException($"Group {GroupId} has members of another protocol. Stop them, or change ApplicationId.", error);
    }

    private async Task<int> HeartbeatAsync(CancellationToken cancellation)
    {
        StreamsGroupHeartbeatResponse response;
        try
        {
            response = await Session.HeartbeatAsync(Ownership.Owned, cancellation).ConfigureAwait(false);
        }
        catch (KafkaException error) when (error.Error == ErrorCode.StreamsInvalidTopologyEpoch
            || (error.Error == ErrorCode.InvalidRequest && error.Message.Contains("Topology updates", StringComparison.Ordinal)))
        {
            await ReplaceTopologyAsync(error, cancellation).ConfigureAwait(false);
            return instance.Settings.Common.RetryBackoffMs;
        }

        (failures, topologyAttempts, otherProtocolSinceMs) = (0, 0, null);
        if (response.ActiveTasks is not null)
        {
            Assign(new ThreadAssignment(ToTasks(response.ActiveTasks), ToTasks(response.StandbyTasks), ToTasks(response.WarmupTasks)));
        }

        if (response.PartitionsByUserEndpoint is { } endpoints)
        {
            instance.Endpoints.Update(endpoints);
        }

        isSettled = ApplyStatus(response.Status ?? []);
        if (assignmentChecks > 0)
        {
            assignmentChecks--;
            await CheckAssignmentAsync(cancellation).ConfigureAwait(false);
        }

        if (response.TopologyDescriptionRequired)
        {
            await Session.SendDescriptionAsync(cancellation).ConfigureAwait(false);
        }

        return Math.Max(1, response.HeartbeatIntervalMs);

        static IEnumerable<StreamTaskId> ToTasks(List<StreamsGroupHeartbeatResponse.TaskIds>? tasks) =>
            (tasks ?? []).SelectMany(static part => StreamGroupSession.ToTasks(part.SubtopologyId, part.Partitions));
    }

    /// <summary>The coordinator sends each assignment once, so a lost response would leave tasks without an owner.</summary>
    private async Task CheckAssignmentAsync(CancellationToken cancellation)
    {
        var group = await Session.DescribeAsync(cancellation).ConfigureAwait(false);
        var self = group?.Members.Find(member => member.MemberId == Session.MemberId && member.MemberEpoch == Session.Generation);
        if (self?.Assignment is { } assigned)
        {
            Assign(new ThreadAssignment(ToTasks(assigned.ActiveTasks), ToTasks(assigned.StandbyTasks), ToTasks(assigned.WarmupTasks)));
        }

        static IEnumerable<StreamTaskId> ToTasks(List<StreamsGroupDescribeResponse.TaskIds> tasks) =>
            tasks.SelectMany(static part => StreamGroupSession.ToTasks(part.SubtopologyId, part.Partitions));
    }

    private async Task ReplaceTopologyAsync(KafkaException rejection, CancellationToken cancellation)
    {
        if (++topologyAttempts > MaxTopologyAttempts)
        {
            throw new StreamsException(
                $"Group {GroupId} runs a topology with other topics or stores. Stop all its instances before you start this version; "
                + "an instance that crashed remains a member until its session expires.", rejection);
        }

        if (await Session.DescribeAsync(cancellation).ConfigureAwait(false) is { Members: [] })
        {
            await StartupCheck.CheckOrphansAsync(instance, cancellation).ConfigureAwait(false);
            StreamsTrace.ReplacingTopology(instance.Log, GroupId);
            await Session.ClearTopologyAsync(cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Returns whether the group is ready.</summary>
    private bool ApplyStatus(List<StreamsGroupHeartbeatResponse.StatusData> statuses)
    {
        var text = string.Join(" ", statuses.Select(static status => status.StatusDetail));
        if (text != lastStatus && text.Length > 0)
        {
            StreamsTrace.GroupStatus(instance.Log, GroupId, text);
        }

        lastStatus = text;
        var hasTopicError = Has(HeartbeatStatus.MissingSourceTopics) || Has(HeartbeatStatus.IncorrectlyPartitionedTopics);
        topicErrorSinceMs = hasTopicError ? topicErrorSinceMs ?? Environment.TickCount64 : null;
        if (Has(HeartbeatStatus.ShutdownApplication) || Environment.TickCount64 - topicErrorSinceMs > TopicGraceMs)
        {
            throw new StreamsException($"Group {GroupId} cannot run: {text}");
        }

        var isReady = !hasTopicError && !Has(HeartbeatStatus.MissingInternalTopics) && !Has(HeartbeatStatus.AssignmentDelayed);
        if (isReady && instance.Topics.RequiredTopics.Any(topic => instance.Topics.PartitionCountOf(topic) == 0))
        {
            // An instance without tasks also needs the partition counts, to route queries.
            instance.Topics.Cluster.RequestRefresh();
        }

        return isReady;

        bool Has(HeartbeatStatus code) => statuses.Exists(status => status.StatusCode == (sbyte)code);
    }

    private void Assign(ThreadAssignment assignment)
    {
        Ownership.Assign(assignment);
        wake();
    }

    private void Lose(string reason)
    {
        StreamsTrace.TasksLost(instance.Log, name, reason);
        isSettled = false;
        Session.ForgetEpoch();
        Assign(new ThreadAssignment([], [], []) { IsLost = true });
    }

    private async Task LeaveAsync()
    {
        using var limit = new CancellationTokenSource(LeaveTimeoutMs);
        try
        {
            await Session.LeaveAsync(limit.Token).ConfigureAwait(false);
        }
        catch (Exception error) when (error is KafkaException or OperationCanceledException)
        {
            StreamsTrace.OperationFailed(instance.Log, $"leave group {GroupId}", error.Message);
        }
    }
}
