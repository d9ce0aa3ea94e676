using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;
using ActorBroker.Services.Runtime.State;

namespace ActorBroker.Queues.Coordination;

/// <summary>This node's copy of the definitions. Changes go to the leader of their topic. This class is thread-safe.</summary>
internal sealed class TopologyStore(ServiceContext context, PeerNetwork peers) : IDisposable
{
    private const int SegmentBytes = 32 << 20;

    /// <summary>A node that has not run for this long may have been fenced, and left out of a change.</summary>
    private const int MaxPauseMs = 1000;

    /// <summary>How long a committed change may take to arrive by the long poll, which is much cheaper than a read.</summary>
    private const int MaxPollWaitMs = 50;

    private static readonly Backoff Retries = new(10, 250);

    private long checkedMs;
    private long staleMarks = 1;
    private long refreshedMarks;

    public StateTopic<TopologyState> Topic { get; } = new(
        context,
        new(context.Options.Queues.Topic, "actorbroker-queues")
        {
            Replicas = context.Options.Queues.ReplicationFactor,
            MaxBatchBytes = SegmentBytes,
            AppliesPolls = true,
            SizeHint = "Delete some of the bindings first.",

            // Short-lived queues leave many records, which every node replays after a change of the leader.
            Initial = new Dictionary<string, string?>
            {
                ["segment.bytes"] = $"{SegmentBytes}",
                ["segment.ms"] = "600000",
                ["delete.retention.ms"] = "600000",
            },
        },
        new(),
        TopologyState.Edit);

    public TopologyState State => Topic.State;

    public CreatorAccess Access => field ??= new(context, () => State);

    /// <summary>Gets whether the state has every change that has been acknowledged, so that messages can be routed by it.</summary>
    public bool IsCurrent =>
        Volatile.Read(ref refreshedMarks) >= Volatile.Read(ref staleMarks)
            && context.Time.NowMs() - Volatile.Read(ref checkedMs) < MaxPauseMs;

    /// <summary>Notices a pause or a fencing of this node. It must be called several times a second.</summary>
    public void Check(bool isLive)
    {
        var nowMs = context.Time.NowMs();
        if (!isLive || nowMs - Volatile.Read(ref checkedMs) >= MaxPauseMs)
        {
            Interlocked.Increment(ref staleMarks);
        }

        Volatile.Write(ref checkedMs, nowMs);
    }

    /// <summary>Completes synchronously if <see cref="IsCurrent"/> is true.</summary>
    /// <exception cref="QueueException">The state topic is unavailable.</exception>
    public async ValueTask<TopologyState> GetCurrentAsync()
    {
        if (!IsCurrent)
        {
            Check(isLive: true);
            var marks = Volatile.Read(ref staleMarks);
            await WithTimeoutAsync(Topic.ReadAsync).ConfigureAwait(false);
            Volatile.Write(ref refreshedMarks, marks);
        }

        return State;
    }

    /// <summary>Completes when every live broker routes by the change, and a new durable queue has its topic.</summary>
    /// <exception cref="QueueException">The change is rejected, or its outcome is unknown.</exception>
    public Task<TopologyState> ChangeAsync(TopologyChange change) => WithTimeoutAsync(async timeout =>
    {
        for (var failures = 1; ; failures++)
        {
            if (await TryChangeAsync(change, timeout).ConfigureAwait(false) is { Error: not QueueError.Unavailable } reply)
            {
                return await CatchUpAsync(reply.ThrowIfFailed().Position!, timeout).ConfigureAwait(false);
            }

            await Task.Delay(Retries.Delay(failures), context.Time, timeout).ConfigureAwait(false);
        }
    });

    public async Task<TopologyState> CatchUpAsync(SyncTopology wanted, CancellationToken cancellation)
    {
        if (IsBehind())
        {
            using var timeout = context.Time.Timeout(MaxPollWaitMs, cancellation);
            await Topic.Changed.UntilAsync(() => !IsBehind(), timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return State is var state && state.Term == wanted.Term && state.Position >= wanted.Position
            ? state
            : await Topic.ReadAsync(cancellation).ConfigureAwait(false);

        bool IsBehind() => State is var known && known.Term == wanted.Term && known.Position < wanted.Position;
    }

    public void Dispose() => Topic.Dispose();

    private async Task<PeerReply?> TryChangeAsync(TopologyChange change, CancellationToken cancellation)
    {
        try
        {
            await Topic.CreateAsync(cancellation).ConfigureAwait(false);
        }
        catch (KafkaException error)
        {
            return error.IsRetriable
                ? null
                : PeerReply.Failed(QueueError.PreconditionFailed, $"failed to create {Topic.Name}: {error.Message}");
        }

        return Topic.Locate() is { Leader: >= 0 and var leader }
            ? await peers.CallAsync(leader, new ChangeTopology(change)).WaitAsync(cancellation).ConfigureAwait(false)
            : null;
    }

    private async Task<TopologyState> WithTimeoutAsync(Func<CancellationToken, Task<TopologyState>> work)
    {
        using var timeout = context.Time.Timeout(context.Options.Queues.RequestTimeoutMs, context.Stopping);
        try
        {
            return await work(timeout.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            var reason = context.Stopping.IsCancellationRequested
                ? "the node is stopping"
                : Topic.Failure?.Reason ?? "the request timed out";
            throw new QueueException(QueueError.Unavailable, $"the definitions in topic {Topic.Name} are unavailable: {reason}");
        }
    }
}
