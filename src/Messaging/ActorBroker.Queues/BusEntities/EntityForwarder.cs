using System.Buffers.Binary;
using ActorBroker.Queues.Bus;
using ActorBroker.Queues.Filters;
using ActorBroker.Queues.Hosting;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.BusEntities;

/// <summary>Moves messages to other entities: from a topic to its subscriptions, by forwarding, and out of a transaction.</summary>
/// <remarks>A message stays until all its destinations have stored it. Its origin lets them recognize a repetition.</remarks>
internal sealed class EntityForwarder(HostServices services, QueueMailbox mailbox, Guid entity, BusStore store, BusCore core, EntityLog log)
{
    private const int MaxHops = 4;
    private const int MaxBytesInFlight = 8 << 20;
    private const int MaxCopiesInFlight = 16_384;
    private const int MaxEntriesInFlight = 2048;
    private const int MaxRequestBytes = 1 << 20;
    private const int RetryMs = 500;

    private readonly Dictionary<Guid, Destination> destinations = [];
    private readonly SortedSet<long> offsets = [];
    private long bytesInFlight;
    private int copiesInFlight;

    /// <summary>Gets why messages are being retried; null if none is.</summary>
    public string? Problem => destinations.Values.Select(static one => one.Problem).FirstOrDefault(static problem => problem is not null);

    public DeadLetterLoss? LastLoss { get; private set; }

    /// <summary>Returns whether all messages below an offset that leave by themselves have done so.</summary>
    public bool HasSent(long end) => !(offsets.Count > 0 && offsets.Min < end) && !(store.Index.Outgoing.Min?.Offset < end)
        && !(Forwards(store.Settings) && store.Index.ReadyIn(Subqueue.Main).Min?.Offset < end);

    public static bool Forwards(BusEntity settings) => settings.Kind == BusKind.Topic || settings.ForwardTo is not null;

    public void Advance(long nowMs)
    {
        if (Next() is not null && !services.Topology.IsCurrent)
        {
            mailbox.WakeAt(nowMs + 10, nowMs);
            return;
        }

        while (bytesInFlight < MaxBytesInFlight && copiesInFlight < MaxCopiesInFlight && offsets.Count < MaxEntriesInFlight
            && Next() is { } entry && core.MayHandOut(entry))
        {
            Start(entry, nowMs);
        }

        foreach (var destination in destinations.Values.Where(static one => one.InFlight == 0))
        {
            if (destination.RetryMs > nowMs)
            {
                mailbox.WakeAt(destination.RetryMs, nowMs);
            }
            else
            {
                Send(destination);
            }
        }
    }

    private BusEntry? Next() => store.Index.Outgoing.Min
        ?? (Forwards(store.Settings) ? store.Index.ReadyIn(Subqueue.Main).Min : null)
        ?? (store.Settings.ForwardDeadLettersTo is null ? null : store.Index.ReadyIn(Subqueue.DeadLetters).Min);

    private void Start(BusEntry entry, long nowMs)
    {
        var (message, settings, state) = (log.Read(entry), store.Settings, services.Topology.State);
        var (note, transfer) = (message.Note, new Transfer(entry));
        message = message with { Note = null, IsResent = message.IsResent || entry.IsRedelivered };
        store.Hold(entry);
        store.Index.Evict(entry);
        offsets.Add(entry.Offset);
        core.Counters.Delivered++;
        if (entry.State == BusState.Outgoing)
        {
            var scheduled = note!.TargetSequence is { } sequence ? new BusNote(BusState.Scheduled) { Sequence = sequence } : null;
            AddTo(state, note.Target!, transfer, message with { Note = scheduled });
        }
        else if (settings.Kind == BusKind.Topic)
        {
            foreach (var subscription in state.SubscriptionsOf(BusEntity.NameOf(settings.Path)))
            {
                AddCopies(subscription, transfer, message, nowMs);
            }
        }
        else if (message.Hops >= MaxHops)
        {
            transfer.Failure = BusRecords.Reason("MaxTransferHopCountExceeded", $"The message has been forwarded {MaxHops} times.");
        }
        else
        {
            // A dead letter does not expire, and starts a new life at its destination.
            var isDead = entry.Part != Subqueue.Main;
            var properties = isDead ? message.Properties with { DeadLetterSource = settings.Path, Expiration = null } : message.Properties;
            AddTo(state, (isDead ? settings.ForwardDeadLettersTo : settings.ForwardTo)!, transfer,
                message with { Hops = (byte)(message.Hops + 1), Properties = properties });
        }

        Complete(transfer);
    }

    private void AddCopies(QueueDefinition subscription, Transfer transfer, QueueMessage message, long nowMs)
    {
        var (settings, entry) = (subscription.Bus!, transfer.Entry);
        var context = new RuleContext(entry.Sequence, entry.EnqueuedMs, BusEntity.NameOf(store.Settings.Path).Name);
        var copies = RuleEvaluator.Apply(settings.Rules, message, context, out var failures);
        var count = 0;
        for (; count < copies.Count; count++)
        {
            Add(subscription, transfer, copies[count], count);
        }

        for (var index = 0; index < failures.Count; index++)
        {
            var (failed, reason, description) = failures[index];
            if (settings.DeadLettersOnFilterError)
            {
                var letter = BusRecords.WithProperties(failed, BusRecords.Reason(reason, description));
                Add(subscription, transfer, letter with { Note = new(Part: Subqueue.DeadLetters) }, count++);
            }
            else
            {
                core.Counters.Dropped++;
                LastLoss = new(nowMs, $"a rule of the {settings.Description} has failed: {description}");
            }
        }
    }

    private void AddTo(TopologyState state, string path, Transfer transfer, QueueMessage message)
    {
        if (state.FindEntity(path) is { } queue)
        {
            Add(queue, transfer, message, 0);
        }
        else
        {
            transfer.Failure = BusRecords.Reason("MessagingEntityNotFound", QueueException.NoEntity(path).Message);
        }
    }

    private void Add(QueueDefinition queue, Transfer transfer, QueueMessage message, int copy)
    {
        Span<byte> origin = stackalloc byte[16];
        entity.TryWriteBytes(origin);
        BinaryPrimitives.WriteInt64LittleEndian(
            origin[8..], BinaryPrimitives.ReadInt64LittleEndian(origin[8..]) ^ transfer.Entry.Offset ^ ((long)copy << 48));
        message = queue.Kind.HasBusOperations ? message with { Origin = new Guid(origin) } : message with { Origin = null, Note = null };
        (destinations.GetValueOrDefault(queue.Id) ?? (destinations[queue.Id] = new(queue))).Copies.Enqueue((transfer, message));
        (bytesInFlight, copiesInFlight) = (bytesInFlight + message.Footprint, copiesInFlight + 1);
        transfer.Pending++;
    }

    /// <summary>One request at a time keeps the order, also when one is retried.</summary>
    private void Send(Destination destination)
    {
        var (messages, bytes) = (new List<QueueMessage>(), 0);
        foreach (var (_, message) in destination.Copies)
        {
            if ((bytes += message.Footprint) > MaxRequestBytes && messages.Count > 0)
            {
                break;
            }

            messages.Add(destination.Problem is null ? message : message with { IsResent = true });
        }

        destination.InFlight = messages.Count;
        PeerMessage request = destination.Queue.Kind.HasBusOperations ? new SendToEntity(IsTransfer: true) : new PublishMessages();
        services.Outlets.Queues.Of(destination.Queue)
            .Call(request with { Messages = messages }, (reply, _) => mailbox.Post(() => OnReply(destination, reply)));
    }

    private void OnReply(Destination destination, PeerReply reply)
    {
        (var count, destination.InFlight, destination.Problem) = (destination.InFlight, 0, null);
        if (reply.Error is QueueError.Unavailable or QueueError.Full)
        {
            (destination.Problem, destination.RetryMs) = ($"its messages are waiting, because {reply.Reason}", services.NowMs + RetryMs);
            return;
        }

        // A subscription that was deleted or disabled gets no messages.
        var isIgnored = destination.Queue.Bus?.Kind == BusKind.Subscription && reply.Error is QueueError.NotFound or QueueError.Disabled;
        for (var index = 0; index < count; index++)
        {
            var (transfer, message) = destination.Copies.Dequeue();
            (bytesInFlight, copiesInFlight) = (bytesInFlight - message.Footprint, copiesInFlight - 1);
            var problem = reply.Invalid?.GetValueOrDefault(index)
                ?? (reply.Overflowed?.Contains(index) == true ? $"the {destination.Queue.Name.AsQueue} is full" : reply.Reason);
            transfer.Failure ??= problem is null || isIgnored ? null : BusRecords.Reason("TransferFailed", problem);
            Complete(transfer);
        }

        _ = destination.Copies.Count == 0 && destinations.Remove(destination.Queue.Id);
    }

    private void Complete(Transfer transfer)
    {
        if (--transfer.Pending > 0)
        {
            return;
        }

        var entry = transfer.Entry;
        offsets.Remove(entry.Offset);
        if (transfer.Failure is { } reason)
        {
            var isOwn = entry is { State: BusState.Active, Part: Subqueue.Main } && store.Settings.Kind != BusKind.Topic;
            core.Locks.DeadLetter(entry, reason, isOwn ? Subqueue.DeadLetters : Subqueue.TransferDeadLetters);
        }
        else
        {
            core.Counters.Acknowledged++;
            store.Finish(entry);
        }
    }

    private sealed class Transfer(BusEntry entry)
    {
        public BusEntry Entry => entry;

        /// <summary>Gets or sets the number of copies that are not stored, plus one while more can be added.</summary>
        public int Pending { get; set; } = 1;

        public FieldTable? Failure { get; set; }
    }

    private sealed class Destination(QueueDefinition queue)
    {
        public QueueDefinition Queue => queue;

        public Queue<(Transfer Transfer, QueueMessage Message)> Copies { get; } = [];

        /// <summary>Gets or sets the number of the first copies that have been sent.</summary>
        public int InFlight { get; set; }

        public long RetryMs { get; set; }

        public string? Problem { get; set; }
    }
}
