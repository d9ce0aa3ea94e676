using System.Collections.Concurrent;
using System.Diagnostics;
using System.Transactions;
using Azure.Messaging.ServiceBus;

namespace ActorBroker.FaultHarness;

/// <summary>
/// A session for each sender, which stays in order, retains its state, and has one owner at a time. An owner is a
/// receiver whose settlements succeed. The state is the id of the latest completed message.
/// </summary>
/// <param name="isAtomic">
/// Whether the state is stored in the transaction that completes a message, instead of after it.
/// </param>
internal sealed class BusSessionWorkload(SecuredCluster cluster, bool isAtomic)
    : BusWorkload(cluster, isAtomic ? "bus-atomic-sessions" : "bus-sessions")
{
    private readonly Dictionary<string, Session> sessions =
        cluster.Nodes.Ids.ToDictionary(static id => $"n{id}", static _ => new Session());

    protected override Promise Promise => new() { Order = Order.Sent };

    protected override bool TracksReceivers => true;

    public override Task CreateAsync()
    {
        // A repeated send must be recognized after any outage.
        var options = QueueOf(Name);
        options.RequiresSession = true;
        options.RequiresDuplicateDetection = true;
        options.DuplicateDetectionHistoryTimeWindow = TimeSpan.FromDays(1);
        return Administration.CreateQueueAsync(options);
    }

    public override async Task<List<string>> FindLostStateAsync()
    {
        await StopSendersAsync();
        await Retry.UntilAsync("the sessions are empty", async () => await PeekAllAsync(Name) is []);
        await using var client = Connect(1);
        foreach (var (id, session) in sessions)
        {
            await Retry.UntilDoneAsync($"session {id} is unlocked", async () =>
            {
                var expected = isAtomic ? session.Accepted : session.StoredState;
                await using var receiver = await client.AcceptSessionAsync(Name, id);
                var state = await ReadStateAsync(receiver);
                History.Expect(state >= expected, $"session {id} has the state {state} instead of {expected}");
            });
            History.Expect(!session.HasOverlappingOwners(), $"an owner of session {id} settled messages before and after another owner");
        }

        return [];
    }

    /// <summary>Repeats a message until it is accepted. Duplicate detection leaves one copy.</summary>
    protected override async Task SendAsync(int node, CancellationToken stop)
    {
        await using var client = Connect(node);
        var sender = client.CreateSender(Name);
        var session = sessions[$"n{node}"];
        while (true)
        {
            var id = session.Pending ??= History.Send(node, $"n{node}-{session.Accepted + 1}");
            await sender.SendMessageAsync(new(id) { SessionId = $"n{node}", MessageId = id }, stop);
            History.Acknowledge(id);
            session.Pending = null;
            session.Accepted++;
            await Task.Delay(Pace, stop);
        }
    }

    protected override async Task ReceiveAsync(int node, CancellationToken stop)
    {
        await using var client = Connect(node);
        while (true)
        {
            await using var receiver = await client.AcceptNextSessionAsync(Name, cancellationToken: stop);
            var session = sessions[receiver.SessionId];
            var owner = Guid.NewGuid();
            var knownState = session.StoredState;
            var state = await ReadStateAsync(receiver);
            foreach (var message in await receiver.ReceiveMessagesAsync(20, ReceiveWait, stop))
            {
                var id = message.Body.ToString();
                var number = NumberOf(id);
                var completed = session.Completed;
                var started = Stopwatch.GetTimestamp();
                History.Deliver(id);
                await (isAtomic ? CommitAsync(receiver, message) : receiver.CompleteMessageAsync(message, stop));
                session.Settlements.Enqueue((owner, started, Stopwatch.GetTimestamp()));
                History.Expect(number > completed, $"{id} was completed after message {completed}");
                History.Expect(state >= knownState && (isAtomic ? state == number - 1 : state < number), $"{id} found the state {state}");
                session.Advance(completed: number, storedState: 0);
                await (isAtomic ? Task.CompletedTask : receiver.SetSessionStateAsync(message.Body, stop));
                state = number;
                session.Advance(number, state);
                OnHandled(node, id);
            }
        }
    }

    private static async Task<int> ReadStateAsync(ServiceBusSessionReceiver receiver) =>
        await receiver.GetSessionStateAsync() is { } state ? NumberOf(state.ToString()) : 0;

    private static async Task CommitAsync(ServiceBusSessionReceiver receiver, ServiceBusReceivedMessage message)
    {
        using var transaction = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled);
        await receiver.CompleteMessageAsync(message);
        await receiver.SetSessionStateAsync(message.Body);
        transaction.Complete();
    }

    /// <summary>What the cluster has confirmed about a session.</summary>
    private sealed class Session
    {
        private readonly Lock gate = new();

        public string? Pending { get; set; }

        public int Accepted { get; set; }

        public int Completed { get; private set; }

        public int StoredState { get; private set; }

        public ConcurrentQueue<(Guid Owner, long Started, long Ended)> Settlements { get; } = [];

        public void Advance(int completed, int storedState)
        {
            lock (gate)
            {
                Completed = Math.Max(Completed, completed);
                StoredState = Math.Max(StoredState, storedState);
            }
        }

        public bool HasOverlappingOwners()
        {
            var all = Settlements.ToArray();
            return all.GroupBy(static settlement => settlement.Owner)
                .Select(static owner => (owner.Key, From: owner.First().Ended, To: owner.Last().Started))
                .Any(span => all.Any(other => other.Owner != span.Key && other.Started > span.From && other.Ended < span.To));
        }
    }
}
