using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Transactions;
using Azure.Messaging.ServiceBus;

namespace AzureLoad;

/// <summary>A session stays in order, keeps its state, and has one owner at a time. An owner is one whose settlements succeed.</summary>
/// <remarks>Each node sends to two sessions. One stores its state in the transaction that completes a message, one after it.</remarks>
internal sealed class SessionWorkload(Workers workers) : Workload(workers)
{
    private const string Name = "ordered";

    private readonly ConcurrentDictionary<string, History> sessions = [];
    private int lastOwner;

    public override async Task StartAsync()
    {
        var options = Queue(Name);
        (options.RequiresSession, options.RequiresDuplicateDetection) = (true, true);

        // A repeated send must be recognized after any outage.
        options.DuplicateDetectionHistoryTimeWindow = TimeSpan.FromDays(1);
        await Administration.CreateQueueAsync(options);
        Workers.Start("session sender", isSender: true, SendAsync);
        Workers.Start("session receiver", isSender: false, ReceiveAsync);
    }

    public override async Task<string> VerifyAsync()
    {
        await Workers.UntilAsync(async () => await PeekAllAsync(Name) is [var first, ..] ? $"session {first.SessionId} is stuck" : null);
        await using var client = new ServiceBusClient(Workers.ConnectionStrings[0]);
        foreach (var (id, history) in sessions)
        {
            var state = 0;
            await Workers.UntilAsync(async () =>
            {
                try
                {
                    await using var session = await client.AcceptSessionAsync(Name, id);
                    state = await ReadStateAsync(session);
                    return null;
                }
                catch (ServiceBusException error) when (error.Reason == ServiceBusFailureReason.SessionCannotBeLocked)
                {
                    return $"session {id} stays locked";
                }
            });
            Workers.Expect(state >= (IsAtomic(id) ? history.Accepted : history.StoredState), $"session {id} has the old state {state}");
            Workers.ExpectNone(Enumerable.Range(1, history.Accepted).Except(history.Attempted.Keys), $"messages of session {id} were lost");
            Workers.ExpectNone(history.FindInterruptedOwners(), $"owners of session {id} settled before and after another owner");
        }

        return $"sessions: {sessions.Values.Sum(static history => history.Accepted)} accepted, {lastOwner} owners";
    }

    private static bool IsAtomic(string session) => session.StartsWith("atomic", StringComparison.Ordinal);

    private static async Task<int> ReadStateAsync(ServiceBusSessionReceiver session) =>
        await session.GetSessionStateAsync() is { } state ? int.Parse(state.ToString(), CultureInfo.InvariantCulture) : 0;

    /// <summary>Repeats a message until it is accepted. Duplicate detection leaves one copy.</summary>
    private async Task SendAsync(Worker worker)
    {
        await using var client = worker.Connect();
        for (var (sender, turn) = (client.CreateSender(Name), 0); worker.IsRunning; await worker.PaceAsync())
        {
            var id = $"{(turn++ % 2 == 0 ? "atomic" : "plain")}-{worker.Node}";
            var history = sessions.GetOrAdd(id, static _ => new());
            var number = history.Accepted + 1;
            await sender.SendMessageAsync(new($"{number}") { SessionId = id, MessageId = $"{id}/{number}" });
            history.Accepted = number;
        }
    }

    private async Task ReceiveAsync(Worker worker)
    {
        await using var client = worker.Connect();
        while (worker.IsRunning)
        {
            await using var session = await client.AcceptNextSessionAsync(Name);
            var (id, owner) = (session.SessionId, Interlocked.Increment(ref lastOwner));
            var (history, knownState) = (sessions[id], sessions[id].StoredState);
            var state = await ReadStateAsync(session);
            foreach (var message in await session.ReceiveMessagesAsync(20, ReceiveWait))
            {
                var (number, completedBefore, started) = (NumberOf(message), history.Completed, Stopwatch.GetTimestamp());
                history.Attempted[number] = true;
                await (IsAtomic(id) ? CommitAsync(session, message) : session.CompleteMessageAsync(message));
                history.Settlements.Enqueue((owner, started, Stopwatch.GetTimestamp()));
                Workers.Expect(
                    number > completedBefore && (number == 1 || history.Attempted.ContainsKey(number - 1)),
                    $"message {number} of session {id} followed {completedBefore}");
                Workers.Expect(
                    state >= knownState && (IsAtomic(id) ? state == number - 1 : state < number),
                    $"session {id} had the state {state} at message {number}");
                history.NoteCompleted(number);
                await (IsAtomic(id) ? Task.CompletedTask : session.SetSessionStateAsync(message.Body));
                history.NoteState(state = number);
                worker.NoteSuccess();
            }
        }
    }

    private static async Task CommitAsync(ServiceBusSessionReceiver session, ServiceBusReceivedMessage message)
    {
        using var transaction = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled);
        await session.CompleteMessageAsync(message);
        await session.SetSessionStateAsync(message.Body);
        transaction.Complete();
    }

    private sealed class History
    {
        private readonly Lock gate = new();

        public int Accepted { get; set; }

        public int Completed { get; private set; }

        public int StoredState { get; private set; }

        public ConcurrentDictionary<int, bool> Attempted { get; } = [];

        public ConcurrentQueue<(int Owner, long Started, long Ended)> Settlements { get; } = [];

        public void NoteCompleted(int number)
        {
            lock (gate)
            {
                Completed = Math.Max(Completed, number);
            }
        }

        public void NoteState(int number)
        {
            lock (gate)
            {
                StoredState = Math.Max(StoredState, number);
            }
        }

        public IEnumerable<int> FindInterruptedOwners()
        {
            var all = Settlements.ToArray();
            return from owner in all.GroupBy(static settlement => settlement.Owner)
                   let first = owner.First().Ended
                   let last = owner.Last().Started
                   where all.Any(other => other.Owner != owner.Key && other.Started > first && other.Ended < last)
                   select owner.Key;
        }
    }
}
