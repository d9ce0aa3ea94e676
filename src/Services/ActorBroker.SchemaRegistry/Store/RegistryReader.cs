using ActorBroker.Model;
using ActorBroker.Model.Budgets;
using ActorBroker.SchemaRegistry.Decisions;
using ActorBroker.SchemaRegistry.State;
using ActorBroker.Services.Runtime.State;
using Microsoft.Extensions.Logging;

namespace ActorBroker.SchemaRegistry.Store;

/// <summary>Reads the schemas topic within the request timeout, and reports its problems. This class is thread-safe.</summary>
internal sealed class RegistryReader : IDisposable
{
    private const int UnhealthyAfterMs = 10_000;

    private readonly ServiceContext context;
    private readonly ILogger logger;
    private readonly CancellationToken stopping;
    private readonly MemoryLease memory;
    private volatile bool wasDeleted;

    public RegistryReader(ServiceContext context, ILogger logger, CancellationToken stopping)
    {
        (this.context, this.logger, this.stopping) = (context, logger, stopping);
        memory = context.Memory.Lease(null, MemoryUse.Schemas);

        // Confluent's registry reads without transaction isolation too.
        var options = new StateTopicOptions(context.Options.Registry.Topic, "actorbroker-registry") { ReadsMirror = true };
        Topic = new(context, options, new(), RegistryReplay.Edit) { OnRead = Report };
    }

    public StateTopic<RegistryState> Topic { get; }

    public MirroredRegistries? Mirrors { get; set; }

    public RegistryState State => Topic.State;

    /// <summary>Gets whether the last attempt to read the topic failed.</summary>
    public bool IsFailing => Topic.Failure is not null;

    /// <inheritdoc cref="StateTopic{TState}.IsBehind"/>
    public bool IsBehind => Topic.IsBehind;

    public string? Problem => (Topic.Locate(), State, Topic.Failure) switch
    {
        (_, _, { } failed) when context.Time.NowMs() - failed.SinceMs > UnhealthyAfterMs => $"failed to read {Topic.Name}: {failed.Reason}",
        (null, _, _) when wasDeleted => $"{Topic.Name} was deleted; restore it from a backup, or register the schemas again",
        ({ PartitionCount: > 1 }, _, _) => $"{Topic.Name} has more than one partition; set registry.topic to a topic with one partition",
        ({ HasRetention: true }, _, _) => $"retention can delete schemas from {Topic.Name}; set cleanup.policy=compact on it",
        (_, { Skipped: [var first, ..] } known, _) =>
            $"skipped {known.SkippedCount} invalid record(s) in {Topic.Name}, the first at offset {first.Offset}: {first.Reason}",
        _ => context.Node.SchemaMirrors.Count > 0 ? Mirrors?.Problem : null,
    };

    private int TimeoutMs => context.Options.Registry.RequestTimeoutMs;

    /// <summary>Returns a state with every write that was acknowledged before the call.</summary>
    /// <exception cref="RegistryRejection">The topic was unavailable for the request timeout.</exception>
    public async Task<RegistryState> CatchUpAsync(CancellationToken cancellation)
    {
        var state = await CatchUpOwnAsync(cancellation).ConfigureAwait(false);
        if (Mirrors is null || context.Node.SchemaMirrors.Count == 0)
        {
            return state;
        }

        await Mirrors.CatchUpAsync(cancellation).ConfigureAwait(false);
        return State;
    }

    /// <summary>Like <see cref="CatchUpAsync"/>, but imports nothing from other registries.</summary>
    public async Task<RegistryState> CatchUpOwnAsync(CancellationToken cancellation) =>
        await TryCatchUpAsync(TimeoutMs, cancellation).ConfigureAwait(false) ? State : throw TimedOut(null);

    public async Task<bool> TryCatchUpAsync(int waitMs, CancellationToken cancellation)
    {
        using var timeout = context.Time.Timeout(waitMs, cancellation);
        var read = (Task)Topic.ReadAsync(timeout.Token).WaitAsync(stopping);
        await read.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellation.ThrowIfCancellationRequested();
        return read.IsCompletedSuccessfully;
    }

    public RegistryRejection TimedOut(string? reason) => new(
        Topic.Locate() is { Leader: < 0 } ? RegistryCode.LeaderUnknown : RegistryCode.TimedOut,
        stopping.IsCancellationRequested
            ? "The registry is stopping. Retry on another node."
            : $"Timed out after {TimeoutMs} ms (registry.request-timeout) while waiting for the topic {Topic.Name}: "
                + $"{(Topic.Failure?.Reason ?? reason ?? "it is loading or unresponsive").TrimEnd('.')}.");

    public Task RunAsync() => Topic.RunAsync(stopping);

    /// <summary>Rejects a change that would take more memory than the node can spare for schemas.</summary>
    public void RequireMemory(long bytes)
    {
        memory.Set(State.MemoryBytes);
        if (bytes > Math.Min(memory.Holder.Room, (context.Memory.SharedBytes / 4) - memory.Bytes))
        {
            throw new RegistryRejection(RegistryCode.NotPermitted, $"The schema cannot be stored: {memory.Holder.Deny()}.");
        }
    }

    public void Dispose()
    {
        memory.Dispose();
        Topic.Dispose();
    }

    private void Report(RegistryState known, RegistryState next, long elapsedMs)
    {
        memory.Set(next.MemoryBytes);
        var isSameTopic = known.Term.TopicId == next.Term.TopicId;
        if (!isSameTopic && known.BySubject.Count > 0)
        {
            wasDeleted = true;
            RegistryTrace.TopicDeleted(logger, Topic.Name, known.BySubject.Count);
        }

        if (known.Term != next.Term && next.Position > 0)
        {
            RegistryTrace.Loaded(logger, next.BySubject.Count, Topic.Name, elapsedMs);
        }

        foreach (var (offset, reason) in next.Skipped.Where(skipped => !isSameTopic || skipped.Offset >= known.Position))
        {
            RegistryTrace.Skipped(logger, offset, Topic.Name, reason);
        }
    }
}
