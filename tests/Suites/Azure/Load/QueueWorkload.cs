using System.Collections.Concurrent;
using Azure.Messaging.ServiceBus;

namespace AzureLoad;

/// <summary>No accepted message is lost, no settled one returns, and scheduled, deferred and dead messages stay.</summary>
/// <remarks>A message's number decides its fate, so that an operation with an unknown outcome has only two possible results.</remarks>
internal sealed class QueueWorkload(Workers workers) : Workload(workers)
{
    private const string Name = "work";

    private readonly ConcurrentDictionary<int, bool> accepted = [];
    private readonly ConcurrentDictionary<int, bool> delivered = [];
    private readonly ConcurrentDictionary<int, DateTimeOffset> settled = [];
    private int lastNumber;

    private enum Fate
    {
        Completed,
        Delayed,
        Scheduled,
        Canceled,
        Deferred,
        Dead,
    }

    public override async Task StartAsync()
    {
        await Administration.CreateQueueAsync(Queue(Name));
        Workers.Start("queue sender", isSender: true, SendAsync);
        Workers.Start("queue receiver", isSender: false, ReceiveAsync);
    }

    public override async Task<string> VerifyAsync()
    {
        List<ServiceBusReceivedMessage> left = [];
        await Workers.UntilAsync(async () =>
            (left = await PeekAllAsync(Name)).Find(static message => message.State == ServiceBusMessageState.Active
                || FateOf(NumberOf(message)) == Fate.Delayed) is { } waiting ? $"message {NumberOf(waiting)} stays in the queue" : null);
        var dead = await PeekAllAsync($"{Name}/$DeadLetterQueue");
        var states = left.Select(static message => (Number: NumberOf(message), State: $"{message.State}"))
            .Concat(dead.Select(static message => (Number: NumberOf(message), State: message.DeadLetterReason)))
            .ToLookup(static message => message.Number, static message => message.State);
        Workers.ExpectNone(
            accepted.Keys.Where(number => !states[number].SequenceEqual(
                FateOf(number) is Fate.Scheduled or Fate.Deferred or Fate.Dead ? [$"{FateOf(number)}"] : [])),
            "accepted messages are not where they belong");
        Workers.ExpectNone(
            accepted.Keys.Where(number => delivered.ContainsKey(number) == (FateOf(number) is Fate.Scheduled or Fate.Canceled)),
            "accepted messages were lost, or delivered before their time");

        await using var client = new ServiceBusClient(Workers.ConnectionStrings[^1]);
        var receiver = client.CreateReceiver(Name, new ServiceBusReceiverOptions { ReceiveMode = ServiceBusReceiveMode.ReceiveAndDelete });
        var deferred = left.FindAll(static message => message.State == ServiceBusMessageState.Deferred);
        foreach (var chunk in deferred.Chunk(100))
        {
            var received = await receiver.ReceiveDeferredMessagesAsync(chunk.Select(static message => message.SequenceNumber));
            Workers.ExpectNone(chunk.Select(NumberOf).Except(received.Select(NumberOf)), "deferred messages cannot be received");
        }

        return $"queue: {accepted.Count} accepted, {left.Count - deferred.Count} scheduled, {deferred.Count} deferred, {dead.Count} dead";
    }

    private static Fate FateOf(int number) => number % 16 is var rest && rest <= (int)Fate.Dead ? (Fate)rest : Fate.Completed;

    private async Task SendAsync(Worker worker)
    {
        await using var client = worker.Connect();
        for (var sender = client.CreateSender(Name); worker.IsRunning; await worker.PaceAsync())
        {
            var number = Interlocked.Increment(ref lastNumber);
            var (message, now) = (new ServiceBusMessage($"{number}"), DateTimeOffset.UtcNow);
            await (FateOf(number) switch
            {
                Fate.Delayed => sender.ScheduleMessageAsync(message, now.AddSeconds(2)),
                Fate.Scheduled => sender.ScheduleMessageAsync(message, now.AddDays(1)),
                Fate.Canceled => sender.CancelScheduledMessageAsync(await sender.ScheduleMessageAsync(message, now.AddDays(1))),
                _ => sender.SendMessageAsync(message),
            });
            accepted[number] = true;
        }
    }

    private async Task ReceiveAsync(Worker worker)
    {
        await using var client = worker.Connect();
        for (var receiver = client.CreateReceiver(Name); worker.IsRunning;)
        {
            await Task.WhenAll((await receiver.ReceiveMessagesAsync(10, ReceiveWait)).Select(async message =>
            {
                // A paused node can pass on a delivery late, so the time of the lock counts.
                var (number, lockedAt) = (NumberOf(message), message.LockedUntil - LockDuration);
                delivered[number] = true;
                Workers.Expect(!settled.TryGetValue(number, out var time) || lockedAt <= time, $"settled message {number} returned");
                await (FateOf(number) switch
                {
                    Fate.Deferred => receiver.DeferMessageAsync(message),
                    Fate.Dead => receiver.DeadLetterMessageAsync(message, $"{Fate.Dead}"),
                    _ => receiver.CompleteMessageAsync(message),
                });
                Workers.Expect(settled.TryAdd(number, DateTimeOffset.UtcNow), $"message {number} was settled twice");
                worker.NoteSuccess();
            }));
        }
    }
}
