using System.Collections.Concurrent;
using System.Transactions;
using Azure.Messaging.ServiceBus;

namespace AzureLoad;

/// <summary>A transaction that completes a message, and sends to a queue and to a topic with two subscriptions, is atomic.</summary>
internal sealed class TransactionWorkload(Workers workers) : Workload(workers)
{
    private const string Input = "input";
    private const string Output = "output";
    private const string Topic = "events";

    private readonly ConcurrentDictionary<int, bool> accepted = [];
    private readonly ConcurrentDictionary<(int Number, int Attempt), bool> committed = [];
    private int lastNumber;
    private int lastAttempt;

    public override async Task StartAsync()
    {
        await Task.WhenAll(Administration.CreateQueueAsync(Queue(Input)), Administration.CreateQueueAsync(Output));
        await Administration.CreateTopicAsync(Topic);
        await Task.WhenAll(Administration.CreateSubscriptionAsync(Topic, "a"), Administration.CreateSubscriptionAsync(Topic, "b"));
        Workers.Start("transaction feeder", isSender: true, SendAsync);
        Workers.Start("transaction processor", isSender: false, ProcessAsync);
    }

    public override async Task<string> VerifyAsync()
    {
        await Workers.UntilAsync(async () => await PeekAllAsync(Input) is [var first, ..] ? $"input {NumberOf(first)} is stuck" : null);
        string[] paths = [Output, $"{Topic}/Subscriptions/a", $"{Topic}/Subscriptions/b"];
        List<(int Number, int Attempt)>[] results = [];
        await Workers.UntilAsync(async () =>
        {
            results = await Task.WhenAll(paths.Select(async path => (await PeekAllAsync(path))
                .ConvertAll(static message => (NumberOf(message), (int)message.ApplicationProperties["attempt"]))));
            var expected = accepted.Keys.Union(results.SelectMany(static all => all).Select(static result => result.Number)).ToList();
            return paths.Zip(results, (path, found) => (path, Missing: expected.Except(found.Select(static one => one.Number)).ToList()))
                .Select(static one => one.Missing is [var first, ..] ? $"{one.path} lacks the result of input {first}" : null)
                .FirstOrDefault(static problem => problem is not null);
        });
        foreach (var (path, found) in paths.Zip(results))
        {
            Workers.ExpectNone(found.CountBy(static result => result.Number).Where(static count => count.Value > 1), $"repeats in {path}");
            Workers.ExpectNone(found.Where(static result => IsRolledBack(result.Attempt)), $"rolled-back sends in {path}");
            Workers.ExpectNone(committed.Keys.Union(results[0]).Except(found), $"committed sends are missing from {path}");
        }

        return $"transactions: {committed.Count} committed, {results[0].Count - committed.Count} more with an unknown outcome, " +
            $"{lastAttempt - results[0].Count} rolled back";
    }

    private static bool IsRolledBack(int attempt) => attempt % 5 == 0;

    private async Task SendAsync(Worker worker)
    {
        await using var client = worker.Connect();
        for (var sender = client.CreateSender(Input); worker.IsRunning; await Task.WhenAll(worker.PaceAsync(), Task.Delay(150)))
        {
            var number = Interlocked.Increment(ref lastNumber);
            await sender.SendMessageAsync(new($"{number}"));
            accepted[number] = true;
        }
    }

    private async Task ProcessAsync(Worker worker)
    {
        await using var client = worker.Connect(spansEntities: true);
        var (receiver, queue, topic) = (client.CreateReceiver(Input), client.CreateSender(Output), client.CreateSender(Topic));
        while (worker.IsRunning)
        {
            if (await receiver.ReceiveMessageAsync(ReceiveWait) is not { } message)
            {
                continue;
            }

            var attempt = Interlocked.Increment(ref lastAttempt);
            using (var transaction = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled))
            {
                await queue.SendMessageAsync(new(message.Body) { ApplicationProperties = { ["attempt"] = attempt } });
                await receiver.CompleteMessageAsync(message);
                await topic.SendMessageAsync(new(message.Body) { ApplicationProperties = { ["attempt"] = attempt } });
                if (IsRolledBack(attempt))
                {
                    continue;
                }

                transaction.Complete();
            }

            committed[(NumberOf(message), attempt)] = true;
            worker.NoteSuccess();
        }
    }
}
