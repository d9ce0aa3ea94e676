using System.Security.Cryptography;
using ActorBroker.Model;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.Clients;

/// <summary>Receives what a queue sends for one holder. The calls must not block.</summary>
internal interface IHolderEndpoint
{
    /// <summary>Returns the request that restores a consumer on a new channel; null if there is nothing to restore.</summary>
    /// <remarks>This and <see cref="Charge"/> are called under the client's lock.</remarks>
    SubscribeConsumer? CreateSubscription();

    void Charge(DeliverMessages deliveries);

    void Deliver(object channel, DeliverMessages deliveries);

    void End(QueueException reason);

    /// <summary>Gets whether the consumer has a session's lock, which only a claim can restore.</summary>
    bool HasSession { get; }
}

/// <summary>This node's channel to one queue, wherever that runs. It hides changes of the leader. This class is thread-safe.</summary>
/// <remarks>When a channel ends, the next one claims the consumers and deliveries, and repeats the unanswered requests.</remarks>
internal sealed class QueueClient(QueueDefinition queue, QueueClients clients)
{
    private static readonly Backoff Retries = new(2, 100);

    private readonly Guid clientId = Guid.NewGuid();
    private readonly string tagPrefix = Convert.ToBase64String(RandomNumberGenerator.GetBytes(12));
    private readonly SortedDictionary<long, PendingCall> calls = [];
    private readonly Dictionary<Guid, IHolderEndpoint> consumers = [];
    private QueueChannel? channel;
    private ChannelEnded lastEnd = new("it has not responded");
    private long lastId;
    private int failures;
    private bool isConnecting;
    private bool isConfirming;
    private bool isRecalled;
    private bool isWatched;
    private bool isDeleted;
    private bool hasStopped;

    public QueueDefinition Queue => queue;

    public Lock Gate { get; } = new();

    /// <summary>Gets the open channel. Read it under the lock.</summary>
    public object? OpenChannel => channel is { IsOpen: true } ? channel : null;

    /// <summary>Gets the deliveries that survive a change of the leader. Use it under the lock.</summary>
    public ClientLedger Ledger { get; } = new(clients.Time);

    private bool NeedsChannel => !isDeleted && (calls.Count + consumers.Count > 0 || isRecalled || !Ledger.IsEmpty);

    /// <summary>Connects to the leader, which waits for a client's claim. Returns false if this is another client.</summary>
    public bool Recall(Guid client)
    {
        lock (Gate)
        {
            if (isDeleted || (client != clientId && client != Guid.Empty))
            {
                return false;
            }

            isRecalled = true;
            Connect();
            return true;
        }
    }

    /// <summary>Records a settlement until it is stored, and returns its request. The caller holds the lock, and sends that.</summary>
    /// <param name="pending">The messages that the next leader would get to settle. It loses those that the queue takes back.</param>
    public SettleMessages Settle(Guid holder, IEnumerable<QueueDelivery> deliveries, Settlement settlement, out PendingSettlement? pending)
    {
        if (channel is { IsOpen: true, IsRecorded: false } open)
        {
            pending = null;
            return new(
                holder, [.. deliveries.Where(one => one.Channel == open).Select(static one => one.Note.Offset)],
                settlement == Settlement.Unseen && !open.AcceptsClaims ? Settlement.Restore : settlement);
        }

        pending = Ledger.Settle(holder, deliveries, settlement, isSent: OpenChannel is not null);
        ConfirmLater();
        return new(holder, [.. pending.Messages.Select(static message => message.Offset)], settlement);
    }

    /// <summary>Records that a holder returns its messages. The caller holds the lock.</summary>
    public void Release(Guid holder)
    {
        Ledger.Close(holder, isSent: OpenChannel is not null);
        ConfirmLater();
    }

    /// <summary>Waits until a leader has stored the settlements so far, and returns false if the request fails.</summary>
    public Task<bool> ConfirmAsync()
    {
        var done = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        Confirm(done.SetResult);
        return done.Task;
    }

    /// <summary>Sends a request, and repeats it until it is answered, the queue is deleted, or the request timeout has passed.</summary>
    /// <param name="complete">Gets the reply and the channel that it came on, on any thread. It must not block.</param>
    public void Call(PeerMessage request, Action<PeerReply, object?> complete)
    {
        lock (Gate)
        {
            if (!isDeleted)
            {
                Send(new(request with { Id = ++lastId }, complete, isRepeatable: true));
                Connect();
                return;
            }
        }

        complete(Deleted(request), null);
    }

    /// <exception cref="QueueException">The request has failed.</exception>
    public async Task<PeerReply> CallAsync(PeerMessage request)
    {
        var reply = new TaskCompletionSource<PeerReply>(TaskCreationOptions.RunContinuationsAsynchronously);
        Call(request, (result, _) => reply.SetResult(result));
        return (await reply.Task.ConfigureAwait(false)).ThrowIfFailed();
    }

    /// <summary>Sends a request that has a meaning only on the open channel. The caller holds the lock.</summary>
    /// <returns>The reply, which has an error if the channel is closed or ends first.</returns>
    public Task<PeerReply> CallOnChannelAsync(PeerMessage request)
    {
        if (OpenChannel is null)
        {
            return Task.FromResult(Unavailable());
        }

        var reply = new TaskCompletionSource<PeerReply>(TaskCreationOptions.RunContinuationsAsynchronously);
        Send(new(request with { Id = ++lastId }, (result, _) => reply.SetResult(result), isRepeatable: false));
        return reply.Task;
    }

    /// <summary>Sends a message if the channel is open. The caller holds the lock.</summary>
    public void Notify(PeerMessage message) => (channel is { IsOpen: true } ? channel.Port : null)?.Send(message);

    /// <summary>Adds a consumer, or removes it with null. The caller holds the lock.</summary>
    public void SetConsumer(Guid id, IHolderEndpoint? consumer)
    {
        if (consumer is null)
        {
            consumers.Remove(id);
        }
        else
        {
            consumers[id] = consumer;
        }
    }

    /// <summary>Leaves a node that has lost the queue, and fails the requests that have waited too long for a channel.</summary>
    public void Check(int elapsedMs, int timeoutMs)
    {
        List<PendingCall> expired;
        QueueChannel? current;
        lock (Gate)
        {
            // A queue that fails directly after it has opened the channel must not reset the backoff.
            failures = OpenChannel is null ? failures : 0;
            SetWatched(calls.Count > 0 || (OpenChannel is null && NeedsChannel));
            if (!NeedsChannel)
            {
                return;
            }

            current = channel;
            expired = OpenChannel is null ? Take(call => (call.WaitedMs += elapsedMs) > timeoutMs) : [];
        }

        expired.ForEach(call => call.Complete(Unavailable(), null));
        if (current is not null && clients.Locate(queue) != current.Node)
        {
            OnEnded(current, new("its leader has changed", IsLost: true), notifies: true);
        }
    }

    /// <summary>Ends the consumers and the requests of a queue that has been deleted, or of a service that stops.</summary>
    public void Close(bool isStopping)
    {
        List<PendingCall> pending;
        List<IHolderEndpoint> ended;
        lock (Gate)
        {
            channel?.Port?.Send(new ChannelEnded("the client has closed"));
            lastEnd = isStopping ? new("the node is stopping", IsLost: true) : lastEnd;
            (isDeleted, channel, pending, ended) = (true, null, Take(static _ => true), [.. consumers.Values]);
            hasStopped = isStopping;
            consumers.Clear();
        }

        pending.ForEach(call => call.Complete(Deleted(call.Request), null));
        ended.ForEach(consumer => consumer.End(
            isStopping ? new(QueueError.Unavailable, lastEnd.Reason) : new(QueueError.NotFound, $"the {queue.Name.AsQueue} was deleted")));
    }

    /// <summary>A message for a queue that a client has deleted needs no storage. A failed transient queue rejects it.</summary>
    private PeerReply Deleted(PeerMessage request) =>
        hasStopped ? Unavailable()
        : request is PublishMessages
            ? new() { Overflowed = queue.Topic is null && lastEnd.IsLost ? [.. Enumerable.Range(0, request.Messages.Count)] : null }
        : PeerReply.Failed(QueueError.NotFound, QueueException.NoQueue(queue.Name).Message);

    private PeerReply Unavailable() => PeerReply.Failed(QueueError.Unavailable, $"{queue.Name.AsQueue} is unavailable: {lastEnd.Reason}");

    private List<PendingCall> Take(Func<PendingCall, bool> predicate)
    {
        var taken = calls.Values.Where(predicate).ToList();
        taken.ForEach(call => calls.Remove(call.Request.Id));
        return taken;
    }

    private void Send(PendingCall call)
    {
        calls[call.Request.Id] = call;
        if (channel is { IsOpen: true, Port: { } port })
        {
            port.Send(call.Request is PublishMessages publish ? Prepare(call, publish, channel.End) : call.Request);
            call.WasSent = true;
        }
    }

    /// <summary>A repeated publish is flagged, unless every leader that has got it stores receipts.</summary>
    private PublishMessages Prepare(PendingCall call, PublishMessages publish, long? end)
    {
        call.Since = call.WasSent && end is not null ? call.Since : end;
        var tagged = end is null ? publish : publish with { Tag = $"{tagPrefix}{publish.Id:x}" };
        return !call.WasSent ? tagged : call.Since is null ? tagged.AsResent() : tagged with { Since = call.Since };
    }

    private void Confirm(Action<bool> complete)
    {
        long count;
        lock (Gate)
        {
            count = Ledger.SettlementCount;
        }

        Call(new SettleMessages(Guid.Empty, [], Settlement.Acknowledge), (reply, _) =>
        {
            lock (Gate)
            {
                Ledger.Confirm(reply.Error is null ? count : 0);
            }

            complete(reply.Error is null);
        });
    }

    private void ConfirmLater()
    {
        if (!isConfirming && !isDeleted && Ledger.HasPending)
        {
            isConfirming = true;
            clients.Confirmations.Add(() => Confirm(_ =>
            {
                lock (Gate)
                {
                    isConfirming = false;
                    ConfirmLater();
                }
            }));
        }
    }

    private void SetWatched(bool value)
    {
        if (isWatched != value)
        {
            isWatched = value;
            clients.SetWatched(this, value);
        }
    }

    private void Connect()
    {
        SetWatched(true);
        if (channel is null && !isConnecting && NeedsChannel)
        {
            isConnecting = true;
            clients.RunAfter(failures == 0 ? default : Retries.Delay(failures), () => _ = ConnectAsync());
        }
    }

    private async Task ConnectAsync()
    {
        if (!await clients.ExistsAsync(queue).ConfigureAwait(false))
        {
            clients.Remove(this);
            return;
        }

        var opening = new QueueChannel(this, clients.Locate(queue));
        lock (Gate)
        {
            isConnecting = false;
            if (!isDeleted)
            {
                channel = opening;
                opening.Port = opening.Node < 0 ? null : clients.Peers.Open(opening.Node, new OpenQueue(queue.Name, queue.Id), opening);
            }
        }

        if (opening.Node < 0)
        {
            OnEnded(opening, new("it has no leader", IsLost: true), notifies: false);
        }
    }

    private void Receive(QueueChannel from, PeerMessage message)
    {
        if (message is ChannelEnded ended)
        {
            OnEnded(from, ended, notifies: false);
            return;
        }

        var (call, consumer) = (default(PendingCall), default(IHolderEndpoint));
        List<IHolderEndpoint>? sessions = null;
        lock (Gate)
        {
            switch (from == channel ? message : null)
            {
                case QueueOpened opened:
                    sessions = opened.AcceptsClaims ? null : TakeSessions();
                    OnOpened(from, opened);
                    break;
                case PeerReply reply:
                    calls.Remove(message.Id, out call);
                    from.End = reply.End ?? from.End;
                    if (call is not null && reply.Error is null && from.IsRecorded)
                    {
                        Ledger.Record(call.Request, reply, from);
                    }

                    break;
                case DeliverMessages deliveries when consumers.TryGetValue(deliveries.Holder, out consumer):
                    consumer.Charge(deliveries);
                    if (from.IsRecorded)
                    {
                        Ledger.Record(deliveries, from);
                    }

                    break;
                case ConsumerEnded end:
                    consumers.Remove(end.Holder, out consumer);
                    break;
            }

            ConfirmLater();
        }

        sessions?.ForEach(static session =>
            session.End(new(QueueError.SessionLockLost, "The session lock was lost, because the entity has moved.")));
        call?.Complete((PeerReply)message, from);
        if (message is ConsumerEnded(_, var error, var reason))
        {
            consumer?.End(new(error, reason));
        }
        else
        {
            consumer?.Deliver(from, (DeliverMessages)message);
        }
    }

    private List<IHolderEndpoint> TakeSessions()
    {
        var sessions = consumers.Where(static one => one.Value.HasSession).ToList();
        sessions.ForEach(session => consumers.Remove(session.Key));
        return sessions.ConvertAll(static session => session.Value);
    }

    private void OnOpened(QueueChannel opened, QueueOpened leader)
    {
        opened.IsOpen = true;
        opened.End = leader.End;
        opened.AcceptsClaims = leader.AcceptsClaims;

        // A stream stores nothing about its consumers, and the channel to a local transient queue ends only with the queue.
        opened.IsRecorded = leader.AcceptsClaims && !queue.Kind.KeepsConsumedMessages && queue.Home?.Node != clients.NodeId;
        lastEnd = new("it has not responded");
        isRecalled = false;
        var waiting = calls.Values.ToList();
        if (opened.IsRecorded)
        {
            Claim(waiting);
        }
        else
        {
            Ledger.Forfeit();
            Resubscribe();
        }

        waiting.ForEach(Send);
    }

    private void Claim(List<PendingCall> waiting)
    {
        var settling = waiting.Where(static call => call.WasSent).Select(static call => call.Request).OfType<ChangeEntity>()
            .SelectMany(static change => change.Settlements).Select(static settlement => settlement.Token);
        var id = ++lastId;
        var claim = Ledger.CreateClaim(
            clientId, clients.NodeId, id, holder => consumers.GetValueOrDefault(holder)?.CreateSubscription(), [.. settling]);
        Send(new(claim with { Id = id }, static (_, _) => { }, isRepeatable: false));
    }

    private void Resubscribe()
    {
        foreach (var consumer in consumers.Values)
        {
            if (consumer.CreateSubscription() is { } subscription)
            {
                Send(new(subscription with { Id = ++lastId }, (reply, _) => OnRestored(subscription.Holder, reply), isRepeatable: false));
            }
        }
    }

    private void OnRestored(Guid holder, PeerReply reply)
    {
        IHolderEndpoint? rejected = null;
        lock (Gate)
        {
            _ = reply.Error is not (null or QueueError.Unavailable or QueueError.NotFound) && consumers.Remove(holder, out rejected);
        }

        rejected?.End(new(reply.Error!.Value, reply.Reason!));
    }

    private void OnEnded(QueueChannel ended, ChannelEnded reason, bool notifies)
    {
        List<PendingCall> lost;
        lock (Gate)
        {
            if (channel != ended)
            {
                return;
            }

            (notifies ? ended.Port : null)?.Send(reason);
            (channel, lastEnd, lost) = (null, reason, Take(static call => !call.IsRepeatable));
            failures++;
            Connect();
        }

        lost.ForEach(call => call.Complete(Unavailable(), null));
    }

    private sealed class PendingCall(PeerMessage request, Action<PeerReply, object?> complete, bool isRepeatable)
    {
        public PeerMessage Request => request;

        public Action<PeerReply, object?> Complete => complete;

        public bool IsRepeatable => isRepeatable;

        public bool WasSent { get; set; }

        /// <summary>Gets or sets the end of the log before a publish was first sent; null if an attempt had no tag.</summary>
        public long? Since { get; set; }

        /// <summary>Gets or sets the time without an open channel.</summary>
        public int WaitedMs { get; set; }
    }

    private sealed class QueueChannel(QueueClient client, int node) : IPeerPort
    {
        public int Node => node;

        public IPeerPort? Port { get; set; }

        public bool IsOpen { get; set; }

        public bool AcceptsClaims { get; set; }

        /// <summary>Gets or sets the last known end of the log; null if the leader stores no receipts.</summary>
        public long? End { get; set; }

        /// <summary>Gets or sets whether the ledger has the channel's deliveries. Otherwise, they end with the channel.</summary>
        public bool IsRecorded { get; set; }

        public void Send(PeerMessage message) => client.Receive(this, message);
    }
}
