using System.Threading.Channels;
using ActorBroker.Client;
using ActorBroker.Http.Hosting;
using ActorBroker.SchemaRegistry.Decisions;
using ActorBroker.SchemaRegistry.State;
using Microsoft.Extensions.Logging;

namespace ActorBroker.SchemaRegistry.Store;

/// <summary>Keeps this node's state up to date. It never writes. This class is thread-safe.</summary>
internal sealed class RegistryReader(SchemasTopic topic, int timeoutMs, ILogger logger, CancellationToken stopping)
{
    private const int PollMs = 500;
    private const int RetryMs = 25;
    private const int UnhealthyAfterMs = 10_000;

    private readonly Lock gate = new();
    private readonly Channel<bool> wakeUps = Channel.CreateBounded<bool>(1);
    private TaskCompletionSource? requested;
    private volatile RegistryState state = new();
    private volatile ReadFailure? failure;
    private volatile bool wasDeleted;

    public RegistryState State => state;

    /// <summary>Gets whether the last attempt to read the topic failed.</summary>
    public bool IsFailing => failure is not null;

    /// <summary>Gets whether this node's metadata or replica shows changes that the state does not have yet.</summary>
    public bool IsBehind => topic.Locate() is var partition
        && (SchemasTopic.TermOf(partition) != state.Term || partition?.LocalEndOffset > state.Position);

    public string? Problem => (topic.Locate(), state, failure) switch
    {
        (_, _, { } failed) when Environment.TickCount64 - failed.SinceMs > UnhealthyAfterMs =>
            $"failed to read {topic.Name}: {failed.Reason}",
        (null, _, _) when wasDeleted => $"{topic.Name} was deleted; restore it from a backup, or register the schemas again",
        ({ PartitionCount: > 1 }, _, _) => $"{topic.Name} has more than one partition; set registry.topic to a topic with one partition",
        ({ HasRetention: true }, _, _) => $"retention can delete schemas from {topic.Name}; set cleanup.policy=compact on it",
        (_, { Skipped: [var first, ..] } known, _) =>
            $"skipped {known.SkippedCount} invalid record(s) in {topic.Name}, the first at offset {first.Offset}: {first.Reason}",
        _ => null,
    };

    /// <summary>Returns a state with every write that was acknowledged before the call.</summary>
    /// <exception cref="RegistryRejection">The topic was unavailable for the request timeout.</exception>
    public async Task<RegistryState> CatchUpAsync(CancellationToken cancellation) =>
        await TryCatchUpAsync(timeoutMs, cancellation).ConfigureAwait(false) ? state : throw TimedOut(null);

    public async Task<bool> TryCatchUpAsync(int waitMs, CancellationToken cancellation)
    {
        Task done;
        lock (gate)
        {
            done = (requested ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }

        wakeUps.Writer.TryWrite(true);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation, stopping);
        await done.WaitAsync(TimeSpan.FromMilliseconds(waitMs), ended.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellation.ThrowIfCancellationRequested();
        return done.IsCompleted;
    }

    public RegistryRejection TimedOut(string? reason) => new(
        topic.Locate() is { Leader: < 0 } ? RegistryCode.LeaderUnknown : RegistryCode.TimedOut,
        stopping.IsCancellationRequested
            ? "The registry is stopping. Retry on another node."
            : $"Timed out after {timeoutMs} ms (registry.request-timeout) while waiting for the topic {topic.Name}: "
                + $"{(failure?.Reason ?? reason ?? "it is loading or unresponsive").TrimEnd('.')}.");

    /// <summary>Applies a batch that this node has committed, unless the reader has already fetched it.</summary>
    public void Advance(RegistryBatch batch)
    {
        lock (gate)
        {
            state = batch.Advance(state);
        }
    }

    public async Task RunAsync()
    {
        await using var poll = new Timer(_ => wakeUps.Writer.TryWrite(true), null, 0, PollMs);
        while (await wakeUps.Reader.ReadAsync(stopping).ConfigureAwait(false))
        {
            TaskCompletionSource? served;
            lock (gate)
            {
                (served, requested) = (requested, null);
            }

            if (served is null && !IsBehind && topic.Locate() is not { LocalEndOffset: null })
            {
                continue;
            }

            for (var backoffMs = RetryMs; !await TryReadAsync().ConfigureAwait(false); backoffMs = Math.Min(backoffMs * 2, PollMs))
            {
                await Task.Delay(backoffMs, stopping).ConfigureAwait(false);
            }

            served?.SetResult();
        }
    }

    private async Task<bool> TryReadAsync()
    {
        var (known, partition, startedMs) = (state, topic.Locate(), Environment.TickCount64);
        var term = SchemasTopic.TermOf(partition);
        using var replaced = new PolledCancellation(
            () => SchemasTopic.TermOf(topic.Locate()) == term, TimeProvider.System, stopping, CancellationToken.None);
        try
        {
            RegistryState? next = null;
            if (partition is null)
            {
                await topic.ConfirmAbsentAsync(replaced.Token).ConfigureAwait(false);
                next = known.Restart(term);
            }
            else
            {
                await topic.ConfirmLeaderAsync(partition, replaced.Token).ConfigureAwait(false);
                if (known.Term != term)
                {
                    // This fails until a new leader's high watermark covers its predecessor's writes (KIP-207).
                    await topic.ListOffsetAsync(partition, OffsetSpec.Latest, replaced.Token).ConfigureAwait(false);
                }

                var replay = new RegistryReplay(known, term);
                while (next is null)
                {
                    next = replay.Accept(await topic.FetchAsync(partition, replay.Position, replaced.Token).ConfigureAwait(false));
                }
            }

            lock (gate)
            {
                state = ReferenceEquals(state, known) || state.Term != term || state.Position <= next.Position ? next : state;
            }

            Report(known, next, Environment.TickCount64 - startedMs);
            failure = null;
            return true;
        }
        catch (Exception error) when (error is KafkaException or OperationCanceledException)
        {
            failure = new(error is KafkaException ? error.Message : "its leader changed", failure?.SinceMs ?? startedMs);
            return false;
        }
    }

    private void Report(RegistryState known, RegistryState next, long elapsedMs)
    {
        var isSameTopic = known.Term.TopicId == next.Term.TopicId;
        if (!isSameTopic && known.BySubject.Count > 0)
        {
            wasDeleted = true;
            RegistryTrace.TopicDeleted(logger, topic.Name, known.BySubject.Count);
        }

        if (known.Term != next.Term && next.Position > 0)
        {
            RegistryTrace.Loaded(logger, next.BySubject.Count, topic.Name, elapsedMs);
        }

        foreach (var (offset, reason) in next.Skipped.Where(skipped => !isSameTopic || skipped.Offset >= known.Position))
        {
            RegistryTrace.Skipped(logger, offset, topic.Name, reason);
        }
    }

    private sealed record ReadFailure(string Reason, long SinceMs);
}
