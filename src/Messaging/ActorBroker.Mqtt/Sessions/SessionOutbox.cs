using ActorBroker.Mqtt.Core;
using ActorBroker.Mqtt.Logs;
using ActorBroker.Mqtt.Messages;
using ActorBroker.Mqtt.State;
using ActorBroker.Mqtt.Wire;

namespace ActorBroker.Mqtt.Sessions;

/// <summary>Chooses a session's next message: a retained one, one that a shared subscription has assigned, or one of its own.</summary>
/// <remarks>A new record goes straight to the window if that has room. Otherwise, only its offset is kept.</remarks>
internal sealed class SessionOutbox(ClientSession session)
{
    /// <summary>The number of messages that a session may examine in one turn.</summary>
    private const int MaxWork = 10_000;

    private const int MaxLagMs = 60_000;

    private readonly OffsetBacklog backlog = new() { ExactFrom = [] };
    private Queue<SharedAssignment>? assigned;
    private List<Replay>? replays;
    private Predicate<MqttMessage>? isWanted;

    /// <summary>The offsets below which the backlog of a resumed session is complete, and QoS 0 is outdated.</summary>
    private long[]? resumedAt;
    private long lastReceived;
    private Selection selection;
    private int work;

    public long LastAssignment { get; private set; }

    public ClientConnection Connection => session.Connection;

    /// <summary>Gets or sets the index of the session's last match in the <see cref="BlockRouter"/>; -1 for none.</summary>
    public int LastMatch { get; set; } = -1;

    public long Queued => backlog.Count;

    /// <summary>Gets or sets whether no new delivery may start, as before SUBACK.</summary>
    public bool IsHeld { get; set; }

    private SessionShare Services => session.Services;

    private MqttCounters Counters => Services.Context.Counters;

    public void Restore(SessionClaimed claimed)
    {
        var (from, tail) = (claimed.From ?? [], Services.Tail.Positions);
        resumedAt = [.. Enumerable.Range(0, Math.Max(from.Length, tail.Length))
            .Select(one => Math.Max(from.ElementAtOrDefault(one), tail.ElementAtOrDefault(one)))];
        backlog.ExactFrom = resumedAt;
        Array.ForEach(claimed.Backlog ?? [], backlog.Add);
        foreach (var (stream, offset) in claimed.Subscriptions?.Length > 0 ? tail.Index() : [])
        {
            // The coordinator has not matched these records yet.
            backlog.Add(
                new BacklogRange(stream, Math.Max(from.ElementAtOrDefault(stream), Services.Tail.Streams[stream].Start), offset, 0));
        }

        replays = claimed.Progress.Replays?.Select(static stored => new Replay(stored)).ToList();
    }

    /// <summary>Returns the offsets below which every message is sent or in the backlog. The array must not be changed.</summary>
    public long[] Routed()
    {
        var tail = Services.Tail;
        if (resumedAt is null)
        {
            return tail.Positions;
        }

        var routed = new long[Math.Max(tail.Positions.Length, resumedAt.Length)];
        for (var stream = 0; stream < routed.Length; stream++)
        {
            routed[stream] = Math.Max(tail.PositionOf(stream), resumedAt.ElementAtOrDefault(stream));
        }

        return routed;
    }

    /// <summary>Returns the offsets below which no message is waiting.</summary>
    public long[] Next() => backlog.IsEmpty ? Routed() : [.. Routed().Select((offset, stream) => backlog.FirstOf(stream) ?? offset)];

    /// <summary>Returns whether no message below the offsets is waiting, or can still arrive.</summary>
    public bool HasPassed(long[] offsets) => !backlog.StartsBefore(offsets) && Routed() is var routed && offsets.Index().All(one =>
        routed.ElementAtOrDefault(one.Index)
            >= Math.Min(one.Item, Services.Tail.Streams.ElementAtOrDefault(one.Index)?.End ?? one.Item));

    public BacklogRange[]? Remaining() => backlog.IsEmpty ? null : backlog.Summarize(Routed());

    public IEnumerable<WaitingFilter> ListWaiting() =>
        from stream in backlog.Ranges.Select(static range => range.Stream).Distinct()
        from subscription in session.Subscriptions.Unshared
        where subscription is { HasMatched: true, Value.Qos: > 0 }
        select new WaitingFilter(subscription.Value.Filter, stream, backlog.FirstOf(stream)!.Value, backlog.CopiedEndOf(stream));

    /// <summary>Lets a subscription that ends keep the retained messages that it waits for.</summary>
    public void KeepReplays(MqttSubscription ended)
    {
        foreach (var replay in replays?.Where(one => one.Stored.Filter == ended.Filter && one.Stored.Subscription is null) ?? [])
        {
            replay.Stored = replay.Stored with { Subscription = ended with { Since = null } };
        }
    }

    public RetainedReplay[]? Replays() => replays is [_, ..] ? [.. replays.Select(static replay => replay.Stored)] : null;

    /// <summary>Queues the retained messages of a subscription. A client that keeps repeating it without reading gets fewer.</summary>
    public void ReplayRetained(string filter, long[] until)
    {
        if (Services.Retained.Count == 0 || (!filter.AsSpan().ContainsAny('+', '#') && Services.Retained.Find(filter) is null))
        {
            return;
        }

        if ((replays ??= []).Count >= 2 * Services.Context.Options.MaxSubscriptions)
        {
            replays = [.. replays.Where(replay => session.Subscriptions.Find(replay.Stored.Filter) is not null)
                .DistinctBy(static replay => replay.Stored.Filter)];
        }

        replays.Add(new(new(filter, until, null)));
        NoteProgress();
    }

    public void Assign(SharedAssignment[] assignments)
    {
        Services.Reader.Cache.KeepNewest();
        foreach (var assignment in assignments.Where(one => one.Number > lastReceived))
        {
            (assigned ??= []).Enqueue(assignment);
            lastReceived = assignment.Number;
        }

        session.Wake();
    }

    /// <summary>Adds a matching subscription to the choice for a message.</summary>
    public void Select(MqttSubscription subscription, MqttMessage message)
    {
        if (!subscription.AppliesAt(message.Position) || IsLocal(subscription, message))
        {
            return;
        }

        var retain = selection.Retain || (subscription.RetainAsPublished && message.Retain);
        var ids = subscription.Id == 0 ? selection.Ids : [.. selection.Ids ?? [], subscription.Id];
        selection = new(true, Math.Max(selection.Qos, Math.Min(subscription.Qos, message.Qos)), retain, ids);
    }

    /// <summary>Delivers or queues a new record, after <see cref="Select"/> has seen all matching subscriptions.</summary>
    public void OfferSelected(MqttMessage message)
    {
        var chosen = selection;
        selection = default;
        if (!chosen.IsMatch || message.Position.IsBefore(resumedAt) || IsOutdated(message, chosen))
        {
            return;
        }

        if (backlog.IsEmpty && replays is not [_, ..] && !IsHeld && session.Window.HasRoom(chosen.Qos) && session.Window.TryLease(message)
            && Admits(message) is { } isAdmitted)
        {
            Deliver(isAdmitted, message, chosen);
        }
        else if (!IsHeld && session.Access.MayRead(message) == false)
        {
            // A wide filter must not fill the backlog with other users' messages. Before SUBACK, a match is not certain yet.
            Counters.Drop(MessageDrop.Denied);
            Deliver(isAdmitted: false, message, chosen);
        }
        else
        {
            Services.Reader.Enqueue(backlog, message);
        }

        session.Wake();
    }

    /// <summary>Fills the window with waiting messages.</summary>
    public void Advance()
    {
        for (work = 0; !IsHeld && session.Window.HasRoom(0); work++)
        {
            if (work >= MaxWork)
            {
                Services.Context.Later(session.Wake);
                return;
            }

            if (session.Subscriptions.Statistics?.TakeNext() != true && !TakeNext())
            {
                return;
            }
        }
    }

    private static Selection SelectionOf(MqttSubscription subscription, MqttMessage message, bool retain) =>
        new(true, Math.Min(subscription.Qos, message.Qos), retain, subscription.Id == 0 ? null : [subscription.Id]);

    /// <summary>
    /// The previous connection may have had a QoS 0 message. A node that is behind recognizes a device's by its time, and otherwise ignores
    /// timestamps, which a replay can carry over.
    /// </summary>
    private bool IsOutdated(MqttMessage message, Selection chosen) => chosen.Qos == 0 && resumedAt is not null
        && (message.Position.IsBefore(resumedAt) || (message.TimestampMs < session.ConnectedMs && !message.ClientId.IsEmpty
            && Services.Context.NowMs - session.ConnectedMs < MaxLagMs));

    private bool IsLocal(MqttSubscription subscription, MqttMessage message) =>
        subscription.NoLocal && message.ClientId.Span.SequenceEqual(session.ClientIdBytes);

    /// <summary>Returns whether a message may be delivered, and counts it if not; null if the node cannot tell.</summary>
    private bool? Admits(MqttMessage message)
    {
        var isExpired = message.ExpirySeconds is not null && message.IsExpired(Services.Context.ExpiryNowMs);
        var result = isExpired ? false : session.Access.MayRead(message);
        Counters.Drop(isExpired ? MessageDrop.Expired : MessageDrop.Denied, result == false ? 1 : 0);
        return result;
    }

    private void Deliver(bool isAdmitted, MqttMessage message, Selection chosen, string? group = null)
    {
        if (isAdmitted)
        {
            session.Window.Add(message, chosen.Qos, chosen.Retain, chosen.Ids, group);
        }
        else if (chosen.Qos > 0 && session.Terms.Readable?.Allows(message.Topic) != false)
        {
            NoteProgress();
        }
    }

    private bool TryDeliver(MqttMessage message, Selection chosen, string? group = null)
    {
        var hasRoom = session.Window.HasRoom(chosen.Qos) && session.Window.TryLease(message);
        Deliver(hasRoom && (Admits(message) ?? throw SessionAccess.Unavailable()), message, chosen, group);
        return hasRoom;
    }

    private Selection Choose(MqttMessage message)
    {
        foreach (var matching in session.Subscriptions.Match(message.Topic))
        {
            foreach (var subscription in matching)
            {
                Select(subscription.Value, message);
            }
        }

        var chosen = selection;
        selection = default;
        return IsOutdated(message, chosen) ? default : chosen;
    }

    /// <summary>Has the position stored soon, so that the coordinator does not keep messages that were skipped.</summary>
    private void NoteProgress()
    {
        if (session.IsJournaled)
        {
            session.Journal.Touch(isUrgent: false);
        }
    }

    private bool TakeNext()
    {
        if (replays is not [var replay, ..])
        {
            // Shared and own messages take turns.
            return TakeAssigned() | TakeOwn(PeekOwn());
        }

        // Retained messages follow what was waiting before their subscription. The search may find that nothing was.
        var earlier = backlog.StartsBefore(replay.Stored.Until) ? PeekOwn() : null;
        return backlog.StartsBefore(replay.Stored.Until) ? TakeOwn(earlier) : TakeRetained(replay);
    }

    private MqttMessage? PeekOwn()
    {
        var count = backlog.Count;
        var message = backlog.IsEmpty ? null : Services.Reader.Peek(backlog, isWanted ??= one => Choose(one).IsMatch, session.Wake);
        if (backlog.Count < count)
        {
            NoteProgress();
        }

        return message;
    }

    private bool TakeOwn(MqttMessage? message)
    {
        if (message is null || !TryDeliver(message, Choose(message)))
        {
            return false;
        }

        Services.Reader.Take(backlog, message);
        return true;
    }

    private bool TakeAssigned()
    {
        if (assigned is null || !assigned.TryPeek(out var next) || !Services.Reader.TryFind(next.At, session.Wake, out var message))
        {
            return false;
        }

        var subscription = next.Subscription;
        if (message is not null && session.Access.MayRead(message) == false
            && session.Access.CheckSubscribe(subscription.Filter) is { } refusal)
        {
            // The end of the connection returns the message to the other members.
            throw new MqttException(ReasonCode.NotAuthorized, refusal.Reason);
        }

        if (message is null)
        {
            Counters.Drop(MessageDrop.Retention);
        }
        else if (!TryDeliver(
            message, SelectionOf(subscription, message, subscription.RetainAsPublished && message.Retain), subscription.Filter))
        {
            return false;
        }

        LastAssignment = assigned.Dequeue().Number;
        session.Journal.Touch(isUrgent: true);
        return true;
    }

    private bool TakeRetained(Replay replay)
    {
        var (stored, tail) = (replay.Stored, Services.Tail);
        work += replay.Messages is null && stored.Filter.AsSpan().ContainsAny('+', '#') ? Services.Retained.Count : 0;
        replay.Messages ??= new(
            from message in Services.Retained.Match(stored.Filter)
            let at = message.Position
            where (at.IsBefore(stored.Until) || (message.IsFromSnapshot && at.Offset >= tail.PositionOf(at.Stream)))
                && !(stored.After is { } after && (at.Stream, at.Offset).CompareTo((after.Stream, after.Offset)) <= 0)
            orderby at.Stream, at.Offset
            select message);
        var subscription = stored.Subscription ?? session.Subscriptions.Find(stored.Filter);
        if (subscription is null || !replay.Messages.TryPeek(out var next))
        {
            replays!.RemoveAt(0);
        }
        else if (IsLocal(subscription, next) || next.IsExpired(Services.Context.ExpiryNowMs))
        {
            replay.Messages.Dequeue();
        }
        else if (TryDeliver(next, SelectionOf(subscription, next, retain: true)))
        {
            replay.Stored = stored with { After = replay.Messages.Dequeue().Position };
        }
        else
        {
            return false;
        }

        NoteProgress();
        return true;
    }

    /// <summary>How a message is delivered: once, at the highest QoS, with the identifiers of all matching subscriptions.</summary>
    private readonly record struct Selection(bool IsMatch, byte Qos, bool Retain, int[]? Ids);

    private sealed class Replay(RetainedReplay stored)
    {
        public RetainedReplay Stored { get; set; } = stored;

        /// <summary>Gets or sets the remaining messages. They are looked up when it is this subscription's turn.</summary>
        public Queue<MqttMessage>? Messages { get; set; }
    }
}
