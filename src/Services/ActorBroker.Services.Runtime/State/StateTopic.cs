using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Model.Services;
using ActorBroker.Records;

namespace ActorBroker.Services.Runtime.State;

/// <summary>
/// This node's copy of a state that is stored in the first partition of a topic. Only committed records change it. This
/// class is thread-safe. See docs/internals/state-topics.md.
/// </summary>
/// <param name="edit">Starts applying records to a state. Records are applied again after each change of the leader.</param>
internal sealed class StateTopic<TState>(
    ServiceContext context, StateTopicOptions options, TState empty, Func<TState, StateEditor<TState>> edit) : IDisposable
    where TState : class, ITopicState<TState>
{
    private static readonly TimeSpan MetadataPoll = TimeSpan.FromMilliseconds(500);
    private static readonly Backoff Retries = new(10, 250);

    private readonly StateTopicClient client = new(context, options);
    private readonly ChangeSignal wanted = new();
    private readonly Lock gate = new();
    private TaskCompletionSource? requested;
    private volatile TState state = empty;

    public string Name => options.Name;

    /// <summary>Gets the latest state that this node has read. It may be stale.</summary>
    public TState State => state;

    public ChangeSignal Changed { get; } = new();

    /// <summary>Gets the callback for a read that has changed the state: the old state, the new one, and the time in ms.</summary>
    public Action<TState, TState, long>? OnRead { get; init; }

    /// <summary>Gets why and since when reads have been failing; null if the last one succeeded.</summary>
    public StateFailure? Failure { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>Gets whether this node's metadata or replica shows changes that the state does not have yet.</summary>
    public bool IsBehind => Locate() is var partition && (TermOf(partition) != state.Term || partition?.LocalEndOffset > state.Position);

    /// <inheritdoc cref="ServiceTopics.FindTopic"/>
    public StatePartition? Locate() => context.FindTopic(Name);

    /// <inheritdoc cref="ServiceTopics.CreateTopicAsync"/>
    public Task CreateAsync(CancellationToken cancellation)
    {
        var configs = new Dictionary<string, string?>(options.Required.Concat(options.Initial))
        {
            ["flush.mode"] = "group-commit",
            ["unclean.leader.election.enable"] = "false",
        };
        if (options.MaxBatchBytes is { } maxBytes)
        {
            configs["max.message.bytes"] = $"{maxBytes}";
        }

        return context.CreateTopicAsync(Name, 1, options.Replicas, configs, cancellation);
    }

    /// <inheritdoc cref="ServiceTopics.VerifyTopicAsync"/>
    public Task<string?> VerifyAsync(CancellationToken cancellation) => context.VerifyTopicAsync(Name, options.Required, cancellation);

    /// <summary>Serves reads and follows the topic, until it is canceled.</summary>
    public Task RunAsync(CancellationToken stopping) => Task.WhenAny(ServeReadsAsync(stopping), FollowAsync(stopping)).Unwrap();

    /// <summary>Returns a state with every write that was acknowledged before the call. Concurrent calls share a read.</summary>
    public async Task<TState> ReadAsync(CancellationToken cancellation)
    {
        Task done;
        lock (gate)
        {
            done = (requested ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }

        wanted.Raise();
        await done.WaitAsync(cancellation).ConfigureAwait(false);
        return state;
    }

    /// <summary>Waits until the topic exists and has been replayed.</summary>
    public Task WhenLoadedAsync(CancellationToken cancellation) => Changed.UntilAsync(() => state.Term != default, cancellation);

    /// <summary>Fails when the loaded topic disappears, for a service that must then start afresh.</summary>
    public async Task FailWhenDeletedAsync(CancellationToken stopping)
    {
        await WhenLoadedAsync(stopping).ConfigureAwait(false);
        for (var id = state.Term.TopicId; Locate()?.TopicId == id;)
        {
            await Task.Delay(MetadataPoll, context.Time, stopping).ConfigureAwait(false);
        }

        throw context.TopicGone(Name);
    }

    /// <summary>Appends records from any node, as the immediate successor of the state from which they were decided.</summary>
    /// <param name="records">The first record's value or headers must be unique to this write.</param>
    /// <returns>True once <see cref="State"/> includes the records; false if they must be decided again from a newer state.</returns>
    /// <exception cref="ServiceException">The log cannot store the batch, or the outcome is unknown.</exception>
    public async Task<bool> TryAppendAsync(TState basis, IReadOnlyList<StateRecord> records, CancellationToken cancellation)
    {
        // The caller may have created the topic since it read the basis.
        var term = basis.Term == default && await ReadAsync(cancellation).ConfigureAwait(false) is { Position: 0 } created
            ? created.Term
            : basis.Term;
        var (append, batch) = (new StateAppend(term, basis.Position, records[0]), Encode(term, basis.Position, records));
        var outcome = BatchOutcome.Open;
        for (var failures = 0; outcome is BatchOutcome.Open or BatchOutcome.Taken; failures++)
        {
            await Task.Delay(failures == 0 ? default : Retries.Delay(failures), context.Time, cancellation).ConfigureAwait(false);
            if (outcome == BatchOutcome.Open)
            {
                await SendAsync(batch, cancellation).ConfigureAwait(false);
            }

            var current = await ReadAsync(cancellation).ConfigureAwait(false);
            outcome = append.Check(current.Term, current.Position);
            outcome = outcome == BatchOutcome.Taken ? await IdentifyAsync(append, cancellation).ConfigureAwait(false) : outcome;
        }

        return outcome == BatchOutcome.Unknown
            ? throw new ServiceException(500, "STORE_FAILED", $"Failed to confirm a write to {Name}.", "Check whether it took effect.")
            : outcome == BatchOutcome.Committed;
    }

    /// <summary>Makes one attempt on this node, for a service that runs its changes on the topic's leader.</summary>
    /// <param name="advance">Applies the committed records to the latest state, unless that already has them.</param>
    public async Task<(ConditionalAppendStatus Status, string? Reason)> AppendLocallyAsync(
        LogTerm term, long offset, IEnumerable<StateRecord> records, Func<TState, TState> advance)
    {
        var result = await AppendAtAsync(Encode(term, offset, records)).ConfigureAwait(false);
        if (result.Status == ConditionalAppendStatus.Committed)
        {
            Publish(advance);
        }

        return result;
    }

    /// <summary>Makes one attempt on this node for any node. Returns the reason why the log cannot store the batch, if any.</summary>
    public async Task<string?> ServeAppendAsync(ConditionalBatch batch) =>
        await AppendAtAsync(batch).ConfigureAwait(false) is (ConditionalAppendStatus.Failed, var reason) ? reason : null;

    public void Dispose() => client.Dispose();

    private static LogTerm TermOf(StatePartition? partition) =>
        partition is null ? default : new(partition.TopicId, partition.LeaderEpoch);

    private Task<(ConditionalAppendStatus Status, string? Reason)> AppendAtAsync(ConditionalBatch batch) =>
        context.Node.Gateway!.AppendAtAsync(batch.TopicId, batch.LeaderEpoch, batch.Offset, batch.Batch);

    private ConditionalBatch Encode(LogTerm term, long offset, IEnumerable<StateRecord> records)
    {
        using var builder = new RecordBatchBuilder(new());
        foreach (var record in records)
        {
            builder.Append(record.TimestampMs, Optional(record.Key), Optional(record.Value), record.Headers);
        }

        var batch = builder.BuildArray();
        return batch.Length > options.MaxBatchBytes
            ? throw new ServiceException(413, "MESSAGE_TOO_LARGE", $"The change exceeds {options.MaxBatchBytes} bytes.", options.SizeHint)
            : new(term.TopicId, term.LeaderEpoch, offset, batch);

        static OptionalBytes Optional(byte[]? bytes) => OptionalBytes.From(bytes is null ? default(ReadOnlyMemory<byte>?) : bytes);
    }

    private async Task SendAsync(ConditionalBatch batch, CancellationToken cancellation)
    {
        if (Locate() is { Leader: >= 0 and var leader }
            && await (leader == context.NodeId ? ServeAppendAsync(batch) : options.ForwardAsync!(leader, batch, cancellation))
                .WaitAsync(cancellation).ConfigureAwait(false) is { } failure)
        {
            throw new ServiceException(500, "STORE_FAILED", $"Failed to write to {Name}: {failure}");
        }
    }

    private async Task<BatchOutcome> IdentifyAsync(StateAppend append, CancellationToken cancellation)
    {
        try
        {
            return Locate() is { } partition && partition.TopicId == append.Term.TopicId
                ? append.Check(await client.FetchAsync(partition, append.Offset, cancellation).ConfigureAwait(false))
                : BatchOutcome.Taken;
        }
        catch (KafkaException)
        {
            return BatchOutcome.Taken;
        }
    }

    private async Task FollowAsync(CancellationToken stopping)
    {
        while (true)
        {
            var (known, partition) = (state, Locate());
            try
            {
                if (TermOf(partition) != known.Term
                    || (partition is not null && await PollAsync(partition, known, stopping).ConfigureAwait(false)))
                {
                    await (state.Position > known.Position ? Task.CompletedTask : ReadAsync(stopping)).ConfigureAwait(false);
                }
                else if (partition is null)
                {
                    await Task.Delay(MetadataPoll, context.Time, stopping).ConfigureAwait(false);
                }
            }
            catch (KafkaException)
            {
                await Task.WhenAll(ReadAsync(stopping), Task.Delay(MetadataPoll, context.Time, stopping)).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Waits briefly for new records, and returns whether a read must fetch them.</summary>
    private async Task<bool> PollAsync(StatePartition partition, TState known, CancellationToken stopping)
    {
        if (!options.AppliesPolls)
        {
            return await client.PollAsync(partition, known.Position, stopping).ConfigureAwait(false);
        }

        // Even a replaced leader returns only committed records.
        var fetch = await client.FetchAsync(partition, known.Position, isPoll: true, stopping).ConfigureAwait(false);
        if (fetch.HighWatermark <= known.Position || !ReferenceEquals(state, known))
        {
            return false;
        }

        if (context.Dormancy.Error is not null || new StateRead<TState>(known, known.Term, edit).Accept(fetch) is not { } next)
        {
            return true;
        }

        Publish(latest => ReferenceEquals(latest, known) ? next : latest);
        return false;
    }

    private async Task ServeReadsAsync(CancellationToken stopping)
    {
        while (true)
        {
            await wanted.UntilAsync(() => Volatile.Read(ref requested) is not null, stopping).ConfigureAwait(false);
            TaskCompletionSource served;
            lock (gate)
            {
                (served, requested) = (requested!, null);
            }

            for (var failures = 1; !await TryReadAsync(stopping).ConfigureAwait(false); failures++)
            {
                await Task.Delay(Retries.Delay(failures), context.Time, stopping).ConfigureAwait(false);
            }

            served.SetResult();
        }
    }

    private async Task<bool> TryReadAsync(CancellationToken stopping)
    {
        var (known, partition, startedMs) = (state, Locate(), context.Time.NowMs());
        try
        {
            var next = await ReplayAsync(known, partition, stopping).ConfigureAwait(false);

            // The service must not act on another cluster's state in the moment before it is stopped. Its tasks still confirm their leases.
            if (!options.ReadsMirror && (known.Term.TopicId, known.Position) != (next.Term.TopicId, next.Position)
                && context.Dormancy.Error is { } dormant)
            {
                throw new KafkaException(Protocol.ErrorCode.PolicyViolation, dormant.Message);
            }

            // A local append may have advanced the state meanwhile.
            Publish(latest =>
                ReferenceEquals(latest, known) || latest.Term != next.Term || latest.Position <= next.Position ? next : latest);
            if ((known.Term, known.Position) != (next.Term, next.Position))
            {
                OnRead?.Invoke(known, next, context.Time.NowMs() - startedMs);
            }

            Failure = null;
            return true;
        }
        catch (KafkaException error)
        {
            Failure = new(error.Message, Failure?.SinceMs ?? startedMs);
            return false;
        }
    }

    private async Task<TState> ReplayAsync(TState known, StatePartition? partition, CancellationToken stopping)
    {
        if (partition is null)
        {
            await client.ConfirmAbsentAsync(stopping).ConfigureAwait(false);
            return known.Restart(default);
        }

        // A replaced leader still serves fetches, but not this request. Nor does a new one whose high watermark lags (KIP-207).
        await client.ListOffsetAsync(partition, OffsetSpec.Latest, stopping).ConfigureAwait(false);
        for (var read = new StateRead<TState>(known, TermOf(partition), edit); ;)
        {
            if (read.Accept(await client.FetchAsync(partition, read.Position, stopping).ConfigureAwait(false)) is { } complete)
            {
                return complete;
            }
        }
    }

    private void Publish(Func<TState, TState> change)
    {
        lock (gate)
        {
            var before = state;
            state = change(before);
            if ((before.Term, before.Position) != (state.Term, state.Position))
            {
                Changed.Raise();
            }
        }
    }
}

/// <param name="SinceMs">The monotonic time of the first failed read.</param>
internal sealed record StateFailure(string Reason, long SinceMs);
