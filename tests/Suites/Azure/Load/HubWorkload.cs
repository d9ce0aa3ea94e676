using System.Collections.Concurrent;
using Azure.Messaging.EventHubs;
using Azure.Messaging.EventHubs.Consumer;
using Azure.Messaging.EventHubs.Primitives;
using Azure.Messaging.EventHubs.Producer;

namespace AzureLoad;

/// <summary>Every accepted batch is stored whole and once, and each node's reader sees a partition without a gap.</summary>
internal sealed class HubWorkload(Workers workers) : Workload(workers)
{
    private const string Hub = "telemetry";
    private const int BatchSize = 3;

    private readonly ConcurrentDictionary<string, bool> accepted = [];
    private readonly ConcurrentDictionary<int, List<string>> read = [];
    private int lastNumber;

    private static EventHubsRetryOptions NoRetries => new() { MaximumRetries = 0, TryTimeout = Workers.OperationTimeout };

    public override Task StartAsync()
    {
        Workers.Start("event producer", isSender: true, SendAsync);
        Workers.Start("event reader", isSender: false, ReadAsync);
        return Task.CompletedTask;
    }

    public override async Task<string> VerifyAsync()
    {
        await using var client = new EventHubProducerClient(Workers.ConnectionStrings[0], Hub);
        var count = (await client.GetPartitionPropertiesAsync("0")).LastEnqueuedSequenceNumber + 1;
        await Workers.UntilAsync(() => Task.FromResult(read.Values.All(events => events.Count >= count) ? null : "a reader is stuck"));
        foreach (var events in read.Values)
        {
            Workers.ExpectNone(accepted.Keys.Except(events), "accepted batches were lost");
            Workers.ExpectNone(events.CountBy(static body => body).Where(static copies => copies.Value != BatchSize), "partial batches");
        }

        return $"hub: {accepted.Count} batches accepted";
    }

    private async Task SendAsync(Worker worker)
    {
        await using var producer = new EventHubProducerClient(worker.ConnectionString, Hub, new() { RetryOptions = NoRetries });
        for (; worker.IsRunning; await worker.PaceAsync())
        {
            var body = $"{Interlocked.Increment(ref lastNumber)}";
            await producer.SendAsync(Enumerable.Range(0, BatchSize).Select(_ => new EventData(body)));
            accepted[body] = true;
        }
    }

    private async Task ReadAsync(Worker worker)
    {
        var events = read.GetOrAdd(worker.Node, static _ => []);
        var (start, options) = (EventPosition.FromSequenceNumber(events.Count), new PartitionReceiverOptions { OwnerLevel = 0 });
        options.RetryOptions = NoRetries;
        await using var receiver = new PartitionReceiver($"node-{worker.Node}", "0", start, worker.ConnectionString, Hub, options);
        while (worker.IsRunning)
        {
            foreach (var received in await receiver.ReceiveBatchAsync(100, ReceiveWait))
            {
                Workers.Expect(received.SequenceNumber == events.Count, $"event {received.SequenceNumber} followed {events.Count - 1}");
                events.Add(received.EventBody.ToString());
                worker.NoteSuccess();
            }
        }
    }
}
