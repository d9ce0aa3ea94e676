using System.Collections.Concurrent;
using System.Transactions;
using Azure.Messaging.ServiceBus;

namespace ActorBroker.FaultHarness;

/// <summary>
/// Transactions that complete a message, and send its result to a queue and to a topic with two subscriptions. Every
/// fifth is rolled back. The results stay where they are, and the audit compares the three copies.
/// </summary>
internal sealed class BusTransactionWorkload(SecuredCluster cluster) : BusWorkload(cluster, "bus-transactions")
{
    private const string Output = "bus-output";
    private const string Topic = "bus-events";

    private static readonly string[] Destinations = [Output, $"{Topic}/Subscriptions/a", $"{Topic}/Subscriptions/b"];

    private readonly ConcurrentBag<Result> committed = [];
    private int lastAttempt;

    protected override Promise Promise => new() { StoresOnce = true, HasReceivers = false };

    protected override bool TracksReceivers => true;

    public override async Task CreateAsync()
    {
        await Task.WhenAll(Administration.CreateQueueAsync(QueueOf(Name)), Administration.CreateQueueAsync(Output));
        await Administration.CreateTopicAsync(Topic);
        await Task.WhenAll(Administration.CreateSubscriptionAsync(Topic, "a"), Administration.CreateSubscriptionAsync(Topic, "b"));
    }

    public override async Task<IEnumerable<(string Id, long? Offset)>?> ReadStoredAsync()
    {
        await StopSendersAsync();
        await Retry.UntilAsync("the input is processed", async () => await PeekAllAsync(Name) is []);

        // A result reaches its destinations just after the commit. Results are forwarded in order, so the last one suffices.
        Result[] confirmed = [.. committed];
        var last = History.Send(lane: 0);
        await using var client = Connect(1);
        await SendMessageAsync(client.CreateSender(Name), last, CancellationToken.None);
        List<Result>[] copies = [];
        await Retry.UntilAsync("each destination has the last result", async () =>
        {
            copies = await Task.WhenAll(Destinations.Select(async path => (await PeekAllAsync(path)).ConvertAll(Result.Of)));
            return Array.TrueForAll(copies, copy => copy.Exists(result => result.Id == last));
        });
        var inputs = History.Acknowledged.Union(copies.SelectMany(static copy => copy).Select(static result => result.Id)).ToList();
        foreach (var (path, copy) in Destinations.Zip(copies))
        {
            History.ExpectNone(inputs.Except(copy.Select(static result => result.Id)), $"inputs have no result in {path}");
            History.ExpectNone(copy.Select(static result => result.Id).Repeats(), $"inputs have several results in {path}");
            History.ExpectNone(copy.Where(static result => result.IsRolledBack), $"rolled-back results are in {path}");
            History.ExpectNone(confirmed.Union(copies[0]).Except(copy), $"committed results are missing from {path}");
        }

        return copies[0].Select(static result => (result.Id, (long?)null));
    }

    protected override async Task ReceiveAsync(int node, CancellationToken stop)
    {
        await using var client = Connect(node, spansEntities: true);
        var receiver = client.CreateReceiver(Name);
        var queue = client.CreateSender(Output);
        var topic = client.CreateSender(Topic);
        while (true)
        {
            if (await receiver.ReceiveMessageAsync(ReceiveWait, stop) is not { } message)
            {
                continue;
            }

            var result = new Result(message.Body.ToString(), Interlocked.Increment(ref lastAttempt));
            using (var transaction = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled))
            {
                await queue.SendMessageAsync(result.ToMessage(), stop);
                await receiver.CompleteMessageAsync(message, stop);
                await topic.SendMessageAsync(result.ToMessage(), stop);
                if (result.IsRolledBack)
                {
                    continue;
                }

                transaction.Complete();
            }

            committed.Add(result);
            OnHandled(node, result.Id);
        }
    }

    private sealed record Result(string Id, int Attempt)
    {
        public bool IsRolledBack => Attempt % 5 == 0;

        public static Result Of(ServiceBusReceivedMessage message) => new($"{message.Body}", (int)message.ApplicationProperties["attempt"]);

        public ServiceBusMessage ToMessage() => new(Id) { ApplicationProperties = { ["attempt"] = Attempt } };
    }
}
