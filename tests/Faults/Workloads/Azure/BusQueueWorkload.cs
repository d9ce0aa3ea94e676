using System.Collections.Concurrent;
using Azure.Messaging.ServiceBus;

namespace ActorBroker.FaultHarness;

/// <summary>
/// A queue from which no settled message returns, and in which scheduled, deferred and dead messages stay.
/// </summary>
/// <remarks>
/// A message's number decides its fate, so that an operation with an unknown outcome has only two possible results.
/// </remarks>
internal sealed class BusQueueWorkload(SecuredCluster cluster) : BusWorkload(cluster, "bus-queue")
{
    private readonly ConcurrentDictionary<string, DateTimeOffset> settled = [];

    private enum Fate
    {
        Completed,
        Delayed,

        /// <summary>
        /// A twin is scheduled for the next day. The history has no twins, so the checker reports a delivered one.
        /// </summary>
        Scheduled,

        /// <summary>A twin is scheduled, and then canceled.</summary>
        Canceled,
        Deferred,
        Dead,
    }

    protected override Promise Promise => new() { FlagsRepeats = true };

    protected override bool TracksReceivers => true;

    public override Task CreateAsync() => Administration.CreateQueueAsync(QueueOf(Name));

    /// <summary>Returns the messages that are not where their fate should have left them.</summary>
    public override async Task<List<string>> FindLostStateAsync()
    {
        await StopSendersAsync();
        var accepted = History.Acknowledged;
        List<ServiceBusReceivedMessage> left = [];
        await Retry.UntilAsync("the queue has no active or delayed message", async () =>
        {
            left = await PeekAllAsync(Name);
            return !left.Exists(static one => one.State == ServiceBusMessageState.Active || FateOf($"{one.Body}") == Fate.Delayed);
        });

        var deferred = left.FindAll(static message => message.State == ServiceBusMessageState.Deferred);
        await using var client = Connect(Cluster.Nodes.Count);
        var receiver = client.CreateReceiver(Name, new ServiceBusReceiverOptions { ReceiveMode = ServiceBusReceiveMode.ReceiveAndDelete });
        foreach (var chunk in deferred.Chunk(100))
        {
            try
            {
                var received = await receiver.ReceiveDeferredMessagesAsync(chunk.Select(static message => message.SequenceNumber));
                History.ExpectNone(chunk.Select(NumberOf).Except(received.Select(NumberOf)), "deferred messages cannot be received");
            }
            catch (ServiceBusException error) when (error.Reason == ServiceBusFailureReason.MessageNotFound)
            {
                History.Report($"a deferred message cannot be received: {error.Message}");
            }
        }

        var states = left.Concat(await PeekAllAsync($"{Name}/$DeadLetterQueue"))
            .ToLookup(NumberOf, static message => message.DeadLetterReason ?? $"{message.State}");
        return accepted.FindAll(id =>
            !states[NumberOf(id)].SequenceEqual(FateOf(id) is Fate.Scheduled or Fate.Deferred or Fate.Dead ? [$"{FateOf(id)}"] : []));
    }

    protected override async Task SendMessageAsync(ServiceBusSender sender, string id, CancellationToken stop)
    {
        var now = DateTimeOffset.UtcNow;
        if (FateOf(id) is Fate.Scheduled or Fate.Canceled)
        {
            var twin = await sender.ScheduleMessageAsync(new($"twin-{id}"), now.AddDays(1), stop);
            await (FateOf(id) == Fate.Canceled ? sender.CancelScheduledMessageAsync(twin, stop) : Task.CompletedTask);
        }

        await (FateOf(id) == Fate.Delayed
            ? sender.ScheduleMessageAsync(new(id), now.AddSeconds(2), stop)
            : sender.SendMessageAsync(new(id), stop));
    }

    protected override async Task ReceiveAsync(int node, CancellationToken stop)
    {
        await using var client = Connect(node);
        var receiver = client.CreateReceiver(Name);
        while (true)
        {
            await Task.WhenAll((await receiver.ReceiveMessagesAsync(10, ReceiveWait, stop)).Select(SettleAsync));
        }

        async Task SettleAsync(ServiceBusReceivedMessage message)
        {
            // A paused node can pass on a delivery late, so the time of the lock counts.
            var id = message.Body.ToString();
            var lockedAt = message.LockedUntil - LockDuration;
            History.Deliver(id, IsFlagged(message));
            History.Expect(!settled.TryGetValue(id, out var settledAt) || lockedAt <= settledAt, $"{id} returned after it was settled");
            await (FateOf(id) switch
            {
                Fate.Deferred => receiver.DeferMessageAsync(message, cancellationToken: stop),
                Fate.Dead => receiver.DeadLetterMessageAsync(message, $"{Fate.Dead}", cancellationToken: stop),
                _ => receiver.CompleteMessageAsync(message, stop),
            });
            History.Expect(settled.TryAdd(id, DateTimeOffset.UtcNow), $"{id} was settled twice");
            OnHandled(node, id);
        }
    }

    private static int NumberOf(ServiceBusReceivedMessage message) => NumberOf(message.Body.ToString());

    private static Fate FateOf(string id) => NumberOf(id) % 16 is var rest && rest <= (int)Fate.Dead ? (Fate)rest : Fate.Completed;
}
