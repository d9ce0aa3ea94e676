using ActorBroker.Model.Options;
using ActorBroker.Queues.Bus;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Hosting;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.BusEntities;

/// <summary>Serves the requests that write to a Service Bus entity, and replies when their effects are stored.</summary>
internal sealed class EntityChanges(HostServices services, QueueMailbox mailbox, EntityParts parts, Func<QueueStats> describe)
{
    /// <summary>The sends that an entity holds while its topic rejects writes.</summary>
    private const long MaxBlockedBytes = 64 << 20;

    private const int MaxSequencesInRecord = 32_768;

    /// <summary>The default limit while a rollback is possible, because 0.5.0 keeps an entry for each message in memory.</summary>
    private const int MaxMessagesBeforeUpgrade = 1_000_000;

    private readonly Queue<(long End, long UntilMs, Action Reply)> transferring = [];
    private readonly Dictionary<Guid, List<Action<PeerReply>>> committing = [];
    private int pendingMessages;
    private int pendingChanges;

    /// <summary>Gets why the log has rejected a change, whose message is withheld until the entity is loaded again.</summary>
    public string? Problem { get; private set; }

    private BusStore Store => parts.Store;

    private int MaxMessages => services.Context is { ServicesVersion: 0, Options.Azure.MaxMessages: AzureOptions.DefaultMaxMessages }
        ? MaxMessagesBeforeUpgrade
        : services.Context.Options.Azure.MaxMessages;

    /// <summary>Returns whether a send or a transaction can be decided now. A topic rejects one only by its latest size.</summary>
    /// <param name="poll">The first poll of the subscriptions after the request's arrival.</param>
    public bool CanDecide(PeerMessage request, long poll) => Store.KnowsIds && (parts.FanOut?.Usage is not { } usage
        || (usage.IsKnown && (FindQuotaError(request.Messages.Count, SizeOf(request.Messages)) is null || usage.TryAwait(poll))));

    /// <summary>Runs an action once all settlements so far are stored. Actions run in the order of the calls.</summary>
    public void WhenStored(Action action)
    {
        WriteMoves();
        if (pendingChanges == 0)
        {
            parts.Progress.WhenStored(action);
        }
        else
        {
            Write(0, static _ => { }, _ => parts.Progress.WhenStored(action));
        }
    }

    /// <summary>Passes the core's changes to the writer, and replies to the sends whose messages have moved on.</summary>
    public void EndTurn(long nowMs)
    {
        WriteMoves();
        var sentEnd = transferring.Count == 0 ? 0 : Math.Min(parts.Forwarder.FindSentEnd(), parts.FanOut?.FindSentEnd() ?? long.MaxValue);
        while (transferring.TryPeek(out var next) && (next.UntilMs <= nowMs || next.End <= sentEnd))
        {
            transferring.Dequeue().Reply();
        }

        mailbox.WakeAt(transferring.TryPeek(out var first) ? first.UntilMs : long.MaxValue, nowMs);
    }

    /// <exception cref="QueueException">The entity does not accept the messages.</exception>
    public void Send(HostChannel channel, PeerMessage request, QueueDefinition queue)
    {
        var (settings, isTransfer) = (Store.Settings, request is SendToEntity { IsTransfer: true });
        var messages = isTransfer ? request.Messages
            : [.. request.Messages.Select(message => message is { Note: null, Hops: 0 } && request is SendToEntity
                ? message
                : message with { Note = null, Hops = 0, Origin = request is SendToEntity ? message.Origin : null })];
        var bytes = SizeOf(messages);

        // A repeated send must get the same result, even if the entity is full or disabled by now.
        if (!messages.All(message => message.Origin is null || Store.FindOrigin(message.Origin.Value) is not null)
            || messages[0].Origin is null)
        {
            var error = settings is { Kind: BusKind.Topic, Grid: not null } && request is not SendToEntity { AreEvents: true }
                ? new(QueueError.NotAllowed, $"The {settings.Description} accepts events only through event-grid.listener.")
                : isTransfer ? BusEntityRules.FindTransferError(settings) : BusEntityRules.FindSendError(settings)
                ?? messages.Select(message => BusEntityRules.FindMessageError(queue, message, services.Options))
                    .FirstOrDefault(static found => found is not null);

            // The topic has accepted a subscription's copies, and limits them.
            var isCounted = settings.Kind == BusKind.Subscription || request is SendToEntity { IsCounted: true };
            if ((error ?? FindStorageError() ?? (isCounted ? null : FindQuotaError(messages.Count, bytes))) is { } rejection)
            {
                throw rejection;
            }
        }

        Func<long, long>[] sequences = [];
        pendingMessages += messages.Count;
        parts.Writer.Add(new(bytes, batch => sequences = channel.IsEnded ? [] : batch.Add(messages), (first, failure) =>
        {
            pendingMessages -= messages.Count;
            var reply = failure is null ? new() { Sequences = Array.ConvertAll(sequences, sequence => sequence(first)) } : Failed(failure);
            reply = settings.Kind == BusKind.Subscription ? reply with { Stats = [describe()] } : reply;
            ReplyAfterTransfers(!isTransfer && Store.Forwards, () => channel.Reply(request, reply));
        }));
    }

    public void Reserve(HostChannel channel, ReserveSequences request)
    {
        var position = 0;
        parts.Writer.Add(new(request.Count * QueueMessage.OverheadBytes, Plan, (first, failure) => channel.Reply(request, failure is null
            ? new() { Sequences = [.. Enumerable.Range(1, request.Count).Select(index => first + position + index)] }
            : Failed(failure))));

        void Plan(BusAdmission batch)
        {
            position = batch.Records.Count;
            batch.Records.AddRange(Enumerable.Repeat(BusRecords.Finish([]), request.Count));
        }
    }

    /// <returns>False if the request must wait for a write, or for the backlog to be read.</returns>
    /// <exception cref="QueueException">Nothing was changed.</exception>
    public bool TryChange(HostChannel channel, ChangeEntity request, long nowMs)
    {
        if (request.Transaction is { } repeated && (committing.ContainsKey(repeated) || Store.FindOrigin(repeated) is not null))
        {
            if (committing.TryGetValue(repeated, out var waiters))
            {
                waiters.Add(reply => channel.Reply(request, reply));
            }
            else
            {
                ReplyAfterTransfers(waits: true, () => channel.Reply(request, new()));
            }

            return true;
        }

        if (request.Cancellations.Any(Store.MayBeUnread) || request.Settlements.Any(one => parts.Core.Locks.MayBeUnread(one.Token, nowMs)))
        {
            return false;
        }

        var canceled = request.Cancellations.Distinct()
            .Select(sequence => (
                Sequence: sequence,
                Entry: Store.Index.Find(sequence) is { State: BusState.Scheduled, IsDelayed: false } entry ? entry : null))
            .ToList();
        if (canceled.Exists(static one => one.Entry is { IsMoving: true }))
        {
            return false;
        }

        var session = request.SetsSessionState || request.Session is not null ? parts.Core.RequireSession(request.Session, nowMs) : null;
        var locked = Array.ConvertAll(request.Settlements, settlement => parts.Core.Locks.Find(settlement.Token, nowMs));
        var missing = canceled.Where(static one => one.Entry is null)
            .Select(
            static one => new QueueException(QueueError.MessageNotFound, $"No scheduled message has sequence number {one.Sequence}."))
            .FirstOrDefault();
        Check(request, locked, missing);

        // The moves from here on belong to this request.
        WriteMoves();
        var (isLogged, lost) = (request.Transaction is not null, new List<int>());
        for (var index = 0; index < locked.Length; index++)
        {
            if (locked[index] is { Lock: not null, IsFinished: false } entry)
            {
                var settlement = request.Settlements[index];
                parts.Core.Locks.Settle(entry, settlement.Outcome, settlement.Properties, isLogged, settlement.RetryAtMs);
            }
            else if (channel.SettledTokens?.Remove(request.Settlements[index].Token) != true)
            {
                lost.Add(index);
            }
        }

        foreach (var entry in canceled.Select(static one => one.Entry).OfType<BusEntry>())
        {
            if (isLogged)
            {
                Store.Move(entry, BusState.Finished, Subqueue.Main);
            }
            else
            {
                Store.Finish(entry, Exit.Purged);
            }
        }

        QueueMessage[] records = request.SetsSessionState ? [BusRecords.SessionState(session!.Session!.Id, request.SessionState)] : [];
        if (request.Transaction is { } id)
        {
            Commit(id, [.. records, .. request.Messages], reply => channel.Reply(request, reply));
        }
        else
        {
            ReplyWhenStored(channel, request, records,
                missing is null ? new() { LostLocks = lost is [] ? null : [.. lost] } : PeerReply.Failed(missing));
        }

        return true;
    }

    public static QueueException LockLost() => new(
        QueueError.MessageLockLost, "The lock supplied is invalid. Either the lock expired, or the message has already been settled.");

    private static PeerReply Failed(string failure) =>
        PeerReply.Failed(QueueError.NotAllowed, $"The entity's topic rejects the write: {failure}");

    private static long SizeOf(IReadOnlyList<QueueMessage> messages) => messages.Sum(static message => (long)message.Footprint);

    private static long SizeOf(BusMove move) => QueueMessage.OverheadBytes + (move.State == BusState.Finished ? 0 : move.Entry.Size)
        + new MessageProperties { Headers = move.Properties }.Footprint;

    private void Check(ChangeEntity request, BusEntry?[] locked, QueueException? missing)
    {
        var error = locked.Select((entry, index) => entry is null ? null : BusLocks.FindError(entry, request.Settlements[index].Outcome))
            .FirstOrDefault(static found => found is not null);
        var bytes = SizeOf(request.Messages) + (request.SessionState?.Length ?? 0);
        if (request.Transaction is not null)
        {
            bytes += locked.Where((_, index) => request.Settlements[index].Outcome != BusOutcome.Complete)
                .Sum(static entry => entry?.Size ?? 0L);
            error ??= locked.Contains(null) || locked.Distinct().Count() < locked.Length ? LockLost() : missing;
        }

        var limit = services.Options.MaxMessageBytes;
        error ??= bytes > limit ? new(QueueError.TooLarge, $"A transaction or a session state can have at most {limit} bytes.") : null;

        // Settling frees space, so it must remain possible in a full entity.
        var isNewState = request.SessionState is not null && Store.Ledger.IsLoaded
            && Store.StateOf(parts.Core.Find(request.Session!.Value)!.Session!.Number) is null;
        if (locked is [] && (isNewState || request.Messages.Count > 0))
        {
            error ??= FindStorageError() ?? FindQuotaError(Math.Max(1, request.Messages.Count), bytes);
        }

        if (error is not null)
        {
            throw error;
        }
    }

    private QueueException? FindStorageError() =>
        ((parts.Writer.PendingBytes > MaxBlockedBytes ? parts.Writer.Blocker : null) ?? Store.Pages.Cache.FindBlocker()) is { } blocker
            ? new(QueueError.Unavailable, blocker)
            : null;

    /// <summary>An empty entity accepts any request, so that a large one is not rejected forever.</summary>
    private QueueException? FindQuotaError(int count, long bytes)
    {
        var settings = Store.Settings;
        var usage = parts.FanOut?.Usage;
        var held = Store.Totals.Count + pendingMessages + (usage?.Fullest.Count ?? 0);
        var heldBytes = Store.Totals.Bytes + parts.Writer.PendingBytes + (usage?.Bytes ?? 0);
        var megabytes = ((settings.TopicPath is { } topic ? services.Topology.State.FindEntity(topic)?.Bus : null) ?? settings)
            .MaxSizeMegabytes;
        var limit = held == 0 ? null
            : held + count > MaxMessages ? $"the limit of {MaxMessages} messages (azure.max-messages)"
            : heldBytes + bytes > megabytes << 20 ? $"its MaxSizeInMegabytes of {megabytes}"
            : null;
        if (limit is null)
        {
            return null;
        }

        var advice = usage?.Fullest is (var path, > 0 and var most)
            ? $". Its subscriptions count too, and '{path}' has {most} messages. Receive or purge them, or raise the limit"
            : "";
        return new(QueueError.Full, $"the {settings.Description} has reached {limit}{advice}");
    }

    private void ReplyWhenStored(HostChannel channel, ChangeEntity request, QueueMessage[] records, PeerReply reply)
    {
        WriteMoves(failure => reply = Failed(failure));
        if (records is [var state])
        {
            Write(state.Footprint, batch => batch.Records.Add(state), failure => reply = failure is null ? reply : Failed(failure));
        }

        WhenStored(() => channel.Reply(request, reply));
    }

    /// <summary>Writes the pending moves and some records as one unit, whose first record has the transaction's id.</summary>
    private void Commit(Guid id, QueueMessage[] records, Action<PeerReply> reply)
    {
        BusMove[] moves = [.. Store.Moves];
        Store.Moves.Clear();
        committing[id] = [reply];
        Write(moves.Sum(SizeOf) + SizeOf(records), Plan, failure =>
        {
            Report(failure);
            committing.Remove(id, out var waiters);
            ReplyAfterTransfers(failure is null, () => waiters!.ForEach(waiter => waiter(failure is null ? new() : Failed(failure))));
        });

        void Plan(BusAdmission batch) => batch.Records.AddRange(
            moves.SelectMany(move => BusRecords.Of(move, parts.Log.Read, batch.NowMs)).Concat(records).DefaultIfEmpty(BusRecords.Finish([]))
                .Select((record, index) => record with { Origin = index == 0 ? id : null }));
    }

    private void ReplyAfterTransfers(bool waits, Action reply)
    {
        if (waits)
        {
            transferring.Enqueue((parts.Log.Position, services.NowMs + EntityTransfer.WaitMs, reply));
        }
        else
        {
            reply();
        }
    }

    private void WriteMoves(Action<string>? failed = null)
    {
        if (Store.Moves.Count + Store.Ledger.Unstored.Count == 0)
        {
            return;
        }

        foreach (var sequences in Store.Ledger.Unstored.Chunk(MaxSequencesInRecord))
        {
            Write(sequences.Length * sizeof(long), batch => batch.Records.Add(BusRecords.Finish(sequences)), Complete);
        }

        Store.Moves.ForEach(
            move => Write(SizeOf(move), batch => batch.Records.AddRange(BusRecords.Of(move, parts.Log.Read, batch.NowMs)), Complete));
        Store.Moves.Clear();
        Store.Ledger.Unstored.Clear();

        void Complete(string? failure)
        {
            Report(failure);
            (failure is null ? null : failed)?.Invoke(failure!);
        }
    }

    private void Report(string? failure) =>
        Problem = failure is null ? Problem : $"it withholds messages until its leader changes, because a write has failed: {failure}";

    private void Write(long bytes, Action<BusAdmission> plan, Action<string?> complete)
    {
        pendingChanges++;
        parts.Writer.Add(new(bytes, plan, (_, failure) =>
        {
            pendingChanges--;
            complete(failure);
        }));
    }
}

/// <summary>The parts of a loaded Service Bus entity.</summary>
/// <param name="FanOut">Null unless the entity is a topic.</param>
internal sealed record EntityParts(
    BusStore Store, BusCore Core, EntityLog Log, EntityWriter Writer, ProgressWriter Progress, EntityForwarder Forwarder,
    TopicFanOut? FanOut);
