using ActorBroker.Client;
using ActorBroker.Coordination.StreamsGroups;
using ActorBroker.Protocol;

namespace ActorBroker.Streams;

/// <summary>Sends a stream thread's heartbeats in the background, also while the thread processes or commits.</summary>
internal abstract class StreamGroupMembership(StreamsInstance instance, string name, Action wake) : IDisposable
{
    private const int LeaveTimeoutMs = 10_000;
    private const int MaxTopologyAttempts = 5;

    /// <summary>The time for which a coordinator's metadata may lag behind the creation of topics or partitions.</summary>
    private const int TopicGraceMs = 15_000;

    private readonly CancellationTokenSource leaving = new();
    private readonly SemaphoreSlim heartbeatRequested = new(0, 1);
    private Task heartbeats = Task.CompletedTask;
    private volatile bool isSettled;
    private string lastStatus = "";
    private long? topicErrorSinceMs;
    private long? otherProtocolSinceMs;
    private int topologyAttempts;
    private int failures;

    public abstract StreamGroupSession Session { get; }

    public ThreadOwnership Ownership { get; } = new();

    /// <summary>Gets whether the last heartbeat succeeded, and the group is not waiting to assign tasks.</summary>
    public bool IsSettled { get => isSettled; protected set => isSettled = value; }

    protected StreamsInstance Instance => instance;

    protected string GroupId => instance.Options.ApplicationId;

    public static StreamGroupMembership Create(StreamsInstance instance, string name, Action wake) => instance.UsesClassicProtocol
        ? new ClassicProtocolMembership(instance, name, wake)
        : new StreamsProtocolMembership(instance, name, wake);

    public void Start() => heartbeats = RunAsync(leaving.Token);

    public void RequestHeartbeat() => heartbeatRequested.Signal();

    /// <summary>Leaves the group.</summary>
    public virtual void Dispose()
    {
        leaving.Cancel();
        heartbeats.Block();
        LeaveAsync().Block();
        leaving.Dispose();
        heartbeatRequested.Dispose();
    }

    /// <summary>Joins the group or stays in it. Returns the time until the next call.</summary>
    protected abstract Task<int> HeartbeatAsync(CancellationToken cancellation);

    protected virtual void OnFailed(KafkaException error) => Session.OnFailed(error);

    /// <summary>Records that the coordinator has accepted a request.</summary>
    protected void OnAccepted() => (failures, topologyAttempts, otherProtocolSinceMs) = (0, 0, null);

    /// <summary>Records that the group runs another topology, and throws if that persists.</summary>
    protected void OnTopologyRejected(KafkaException? rejection)
    {
        if (++topologyAttempts > MaxTopologyAttempts)
        {
            var message = $"Group {GroupId} runs a topology with other topics or stores. Stop all its instances before you start this "
                + "version; an instance that crashed remains a member until its session expires.";
            throw rejection is null ? new StreamsException(message) : new StreamsException(message, rejection);
        }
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
            || (error.Error is ErrorCode.GroupIdNotFound or ErrorCode.InconsistentGroupProtocol && Session.IsMember))
        {
            Lose(error.Message);
            return Timeout.Infinite;
        }
        catch (KafkaException error) when (error.IsRetriable)
        {
            isSettled = false;
            OnFailed(error);
            if (++failures >= 4 && int.IsPow2(failures))
            {
                StreamsTrace.OperationFailed(instance.Log, $"send {failures} heartbeats to group {GroupId}", error.Message);
            }

            return (int)instance.Settings.Common.RetryPause(failures).TotalMilliseconds;
        }
        catch (KafkaException error) when (error.Error is ErrorCode.GroupIdNotFound or ErrorCode.InconsistentGroupProtocol)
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

        return Environment.TickCount64 - otherProtocolSinceMs < instance.Options.OtherProtocolGrace.TotalMilliseconds
            ? instance.Settings.Common.RetryBackoffMaxMs
            : throw new StreamsException(
                $"Group {GroupId} has members of another protocol; this instance uses the "
                + $"{(instance.UsesClassicProtocol ? "classic" : "streams")} group protocol. Stop those members, give all instances "
                + "the same GroupProtocol, or change ApplicationId.", error);
    }

    /// <summary>Returns whether the group is ready.</summary>
    protected bool ApplyStatus(List<StreamsStatus> statuses)
    {
        var text = string.Join(" ", statuses.Select(static status => status.Detail));
        if (text != lastStatus && text.Length > 0)
        {
            StreamsTrace.GroupStatus(instance.Log, GroupId, text);
        }

        lastStatus = text;
        var hasTopicError = Has(StreamsStatusCode.MissingSourceTopics) || Has(StreamsStatusCode.IncorrectlyPartitionedTopics);
        topicErrorSinceMs = hasTopicError ? topicErrorSinceMs ?? Environment.TickCount64 : null;
        if (Has(StreamsStatusCode.ShutdownApplication) || Environment.TickCount64 - topicErrorSinceMs > TopicGraceMs)
        {
            throw new StreamsException($"Group {GroupId} cannot run: {text}");
        }

        var isReady = !hasTopicError && !Has(StreamsStatusCode.MissingInternalTopics) && !Has(StreamsStatusCode.AssignmentDelayed);
        if (isReady && instance.Topics.RequiredTopics.Any(topic => instance.Topics.PartitionCountOf(topic) == 0))
        {
            // An instance without tasks also needs the partition counts, to route queries.
            instance.Topics.Cluster.RequestRefresh();
        }

        return isReady;

        bool Has(StreamsStatusCode code) => statuses.Exists(status => status.Code == code);
    }

    protected void Assign(ThreadAssignment assignment)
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
