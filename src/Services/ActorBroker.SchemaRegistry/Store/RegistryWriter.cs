using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Model.Services;
using ActorBroker.SchemaRegistry.Decisions;
using ActorBroker.SchemaRegistry.State;
using ActorBroker.Services.Runtime.State;
using Microsoft.Extensions.Logging;

namespace ActorBroker.SchemaRegistry.Store;

/// <summary>A change, both as a decision to run locally and as a request to forward.</summary>
/// <param name="Decide">Returns the records and a function that builds the response's body from the resulting state.</param>
internal sealed record RegistryWrite(
    ServiceCall Call, bool IsForwarded, Func<RegistryState, RegistryDecision<Func<RegistryState, byte[]>>> Decide)
{
    /// <summary>Gets whether an unknown outcome may be retried. Deleting the latest version twice would delete two versions.</summary>
    public bool IsIdempotent => Call.Method != "DELETE";

    /// <summary>Gets whether the records are copies from another cluster's registry, which has already accepted them.</summary>
    public bool IsImport { get; init; }
}

/// <summary>Executes changes on the topic's leader. See docs/decisions/0031-the-registry-appends-conditionally.md.</summary>
internal sealed class RegistryWriter(ServiceContext context, RegistryReader reader, RegistryGate work, ILogger logger)
{
    public const string MaxIdsPath = "/v1/metadata/max-ids";

    private const int PeerTimeoutMs = 5000;
    private const string UnknownOutcome = "The change may have been stored; check before you retry.";

    private static readonly Backoff Retries = new(5, 250);

    private readonly StateTopic<RegistryState> topic = reader.Topic;
    private readonly RegistryGate exclusive = new(1);
    private (LogTerm Term, long LogStartOffset) rescued;
    private long writes;

    public long Writes => Volatile.Read(ref writes);

    /// <returns>The response, which is an error only if another node produced it.</returns>
    public async Task<(int Status, byte[] Body)> ExecuteAsync(RegistryWrite write, CancellationToken cancellation)
    {
        using var deadline = context.Time.Timeout(context.Options.Registry.RequestTimeoutMs, cancellation);
        string? reason = null;
        try
        {
            for (var failures = 1; ; failures++)
            {
                var attempt = topic.Locate() is { Leader: >= 0 and var leader } && leader != context.NodeId
                    ? await ForwardAsync(write, leader, deadline.Token).ConfigureAwait(false)
                    : await WriteLocallyAsync(write, deadline.Token).ConfigureAwait(false);
                if (attempt.Body is not null)
                {
                    return (attempt.Status, attempt.Body);
                }

                reason = attempt.RetryReason;
                await Task.Delay(Retries.Delay(failures), context.Time, deadline.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            var timeout = reader.TimedOut(reason);
            throw new RegistryRejection(timeout.Code, $"{timeout.Message} {UnknownOutcome}");
        }
        catch (KafkaException error)
        {
            throw new RegistryRejection(RegistryCode.StoreFailed, $"Failed to prepare the topic {topic.Name}: {error.Message}");
        }
    }

    private async Task<WriteAttempt> ForwardAsync(RegistryWrite write, int leader, CancellationToken cancellation)
    {
        if (write.IsForwarded)
        {
            throw new RegistryRejection(RegistryCode.NotWriter, $"Node {leader} leads {topic.Name}.");
        }

        try
        {
            // A failed read is safe to retry, so this waits out a failover before it sends a request that is not.
            if (!write.IsIdempotent)
            {
                await reader.CatchUpAsync(cancellation).ConfigureAwait(false);
                if (topic.Locate()?.Leader != leader)
                {
                    return new("its leader changed");
                }
            }

            var (status, body) = await context.Services.CallAsync(ISchemaRegistry.ServiceName, leader, write.Call, cancellation)
                .ConfigureAwait(false);
            return status switch
            {
                421 => new("the nodes do not agree on its leader"),
                >= 500 when write.IsIdempotent && !IsStoreFailure(body) => new($"its leader, node {leader}, is unavailable"),
                >= 400 when body is not [(byte)'{', ..] => throw new RegistryRejection(
                    RegistryCode.ForwardingFailed, $"Node {leader} leads {topic.Name} but runs no registry. Check registry.enabled there."),
                _ => new(null, body, status),
            };
        }
        catch (ServiceException problem)
        {
            return write.IsIdempotent
                ? new(problem.Message)
                : throw new RegistryRejection(RegistryCode.ForwardingFailed, $"{problem.Message} {UnknownOutcome}");
        }

        static bool IsStoreFailure(byte[] body) =>
            body is [(byte)'{', ..] && JsonElement.Parse(body).GetProperty("error_code").GetInt32() == (int)RegistryCode.StoreFailed;
    }

    private async Task<WriteAttempt> WriteLocallyAsync(RegistryWrite write, CancellationToken cancellation)
    {
        // Deciding first keeps rejected and redundant requests from blocking other writes, or touching the topic.
        var seen = await (write.IsImport ? reader.CatchUpOwnAsync(cancellation) : reader.CatchUpAsync(cancellation)).ConfigureAwait(false);
        var decision = await work.ComputeAsync(() => Decide(write, seen), cancellation).ConfigureAwait(false);
        return decision.Records is []
            ? new(null, decision.Result(seen))
            : await exclusive.RunAsync(CommitAsync, cancellation).ConfigureAwait(false);

        async Task<WriteAttempt> CommitAsync()
        {
            var state = reader.State;
            if (await PrepareAsync(state, cancellation).ConfigureAwait(false) is { } notReady)
            {
                return new(notReady);
            }

            state = state.Position == state.LogStartOffset ? await AddPeerIdsAsync(state, cancellation).ConfigureAwait(false) : state;
            decision = ReferenceEquals(state, seen) ? decision : Decide(write, state);
            if (decision.Records is [])
            {
                return new(null, decision.Result(state));
            }

            var batch = RegistryBatch.Of(state, decision.Records, context.Time.GetUtcNow().ToUnixTimeMilliseconds());
            if (batch.Next.MemoryBytes > state.MemoryBytes)
            {
                reader.RequireMemory(batch.Next.MemoryBytes - state.MemoryBytes);
            }

            var body = decision.Result(batch.Next);
            return await AppendAsync(batch, write.IsIdempotent, cancellation).ConfigureAwait(false) is { } failed
                ? new(failed)
                : new(null, body);
        }
    }

    private RegistryDecision<Func<RegistryState, byte[]>> Decide(RegistryWrite write, RegistryState state)
    {
        var decision = write.Decide(state);
        if (write.IsImport)
        {
            return decision;
        }

        reader.Mirrors?.RequireWritable(state, decision.Records);

        // A soft delete rewrites a schema, which may be older than the limit.
        if (write.Call.Method != "DELETE")
        {
            var largest = decision.Records.Max(static record => record.Value?.Length) ?? 0;
            RegistryGuards.RequireSize(largest, context.Options.Registry.MaxSchemaBytes);
        }

        return decision;
    }

    /// <summary>Takes one step toward a topic that is safe to write.</summary>
    /// <returns>The reason to retry, or null if the topic is ready.</returns>
    private async Task<string?> PrepareAsync(RegistryState state, CancellationToken cancellation)
    {
        switch (topic.Locate())
        {
            case null:
                await topic.CreateAsync(cancellation).ConfigureAwait(false);
                return "it is being created";
            case not null when context.Node.FindMirror(topic.Name) is { IsRestore: true, IsReadOnly: true }:
                throw new RegistryRejection(
                    RegistryCode.NotPermitted,
                    $"The registry is read-only while {topic.Name} is being restored. Complete 'actorbroker restore', or add --abandon.");
            case { MirrorLink: { } link }:
                throw new RegistryRejection(
                    RegistryCode.NotPermitted,
                    $"The registry is read-only while the cluster link {link} mirrors {topic.Name}. Make the change at the source, "
                    + $"or run 'actorbroker links --promote --link {link} --topic {topic.Name}'.");
            case var found when found.Leader != context.NodeId || new LogTerm(found.TopicId, found.LeaderEpoch) != state.Term:
                return "its leader changed";
            case { PartitionCount: > 1 }:
                throw new RegistryRejection(
                    RegistryCode.StoreFailed,
                    $"{topic.Name} has more than one partition. Set registry.topic to a topic with one partition.");
            case { HasRetention: true }:
                var changes = new Dictionary<ConfigResource, IReadOnlyList<ConfigChange>>
                {
                    [ConfigResource.Topic(topic.Name)] = [new("cleanup.policy", ConfigOperation.Set, "compact")],
                };
                (await context.Self.Admin.AlterConfigsAsync(changes, cancellation: cancellation).ConfigureAwait(false))[0].ThrowIfFailed();
                RegistryTrace.PolicyChanged(logger, topic.Name);
                return "its cleanup.policy is being changed";
        }

        if (rescued != (state.Term, state.LogStartOffset) && RegistryBatch.FindExpired(state) is [_, ..] expired)
        {
            var batch = RegistryBatch.Of(state, expired, context.Time.GetUtcNow().ToUnixTimeMilliseconds());
            if (await AppendAsync(batch, isIdempotent: true, cancellation).ConfigureAwait(false) is { } failed)
            {
                return failed;
            }

            RegistryTrace.Rescued(logger, expired.Count, topic.Name);
            return "its expired records are being rewritten";
        }

        rescued = (state.Term, state.LogStartOffset);
        return null;
    }

    /// <returns>The reason to retry, or null if the batch is committed.</returns>
    private async Task<string?> AppendAsync(RegistryBatch batch, bool isIdempotent, CancellationToken cancellation)
    {
        var (status, reason) = await topic
            .AppendLocallyAsync(batch.Term, batch.Offset, batch.Records.Select(RegistryReplay.ToStateRecord), batch.Advance)
            .WaitAsync(cancellation).ConfigureAwait(false);
        if (status == ConditionalAppendStatus.Committed)
        {
            Interlocked.Increment(ref writes);
            return null;
        }

        var isUnknown = status == ConditionalAppendStatus.Unknown;
        return status == ConditionalAppendStatus.Rejected || (isUnknown && isIdempotent)
            ? reason
            : throw new RegistryRejection(
                RegistryCode.StoreFailed,
                $"Failed to write to {topic.Name}: {reason!.TrimEnd('.')}. {(isUnknown ? UnknownOutcome : "")}".Trim());
    }

    /// <summary>An empty topic may replace a deleted one, whose ids only other nodes remember.</summary>
    private async Task<RegistryState> AddPeerIdsAsync(RegistryState state, CancellationToken cancellation)
    {
        using var timeout = context.Time.Timeout(Math.Min(PeerTimeoutMs, context.Options.Registry.RequestTimeoutMs / 2), cancellation);
        var calls = context.LiveBrokers.Where(node => node != context.NodeId)
            .Select(node =>
                context.Services.CallAsync(ISchemaRegistry.ServiceName, node, new(context.Self, "GET", MaxIdsPath, []), timeout.Token))
            .ToArray();
        await ((Task)Task.WhenAll(calls)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellation.ThrowIfCancellationRequested();
        return calls.Where(static call => call.IsCompletedSuccessfully && call.Result.Status == 200)
            .SelectMany(static call => JsonElement.Parse(call.Result.Body).EnumerateObject())
            .Aggregate(state, static (raised, max) => raised.WithMaxId(max.Name, max.Value.GetInt32()));
    }

    private sealed record WriteAttempt(string? RetryReason, byte[]? Body = null, int Status = 200);
}
