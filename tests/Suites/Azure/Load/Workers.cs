using System.Collections.Concurrent;
using System.Diagnostics;
using Azure.Messaging.EventHubs;
using Azure.Messaging.ServiceBus;
using Azure.Messaging.ServiceBus.Administration;

namespace AzureLoad;

/// <summary>Runs clients on every node, restarts them after errors, and collects the promises that the cluster has broken.</summary>
internal sealed class Workers(string[] connectionStrings)
{
    /// <summary>The time after which an SDK gives up an operation. It does not retry, so the outcome is then unknown.</summary>
    public static readonly TimeSpan OperationTimeout = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(120);

    private readonly List<Worker> workers = [];
    private readonly List<Task> senders = [];
    private volatile bool isSending = true;

    public IReadOnlyList<string> ConnectionStrings => connectionStrings;

    public ConcurrentQueue<string> Violations { get; } = [];

    public void Expect(bool condition, string violation)
    {
        if (!condition)
        {
            Violations.Enqueue(violation);
        }
    }

    public void ExpectNone<T>(IEnumerable<T> items, string violation)
    {
        var found = items.ToList();
        Expect(found is [], $"{found.Count} {violation}: {string.Join(", ", found.Take(10))}");
    }

    /// <summary>Runs the work on each node, and again whenever it fails.</summary>
    public void Start(string name, bool isSender, Func<Worker, Task> work)
    {
        foreach (var (index, connectionString) in connectionStrings.Index())
        {
            var worker = new Worker(name, index + 1, connectionString, () => !isSender || isSending);
            workers.Add(worker);
            var running = Task.Run(() => RepeatAsync(worker, work));
            senders.AddRange(isSender ? [running] : []);
        }
    }

    public async Task<string> WaitForProgressAsync(int[] nodes)
    {
        var since = Stopwatch.GetTimestamp();
        await UntilAsync(() => Task.FromResult(
            workers.Find(worker => nodes.Contains(worker.Node) && worker.LastSuccess < since) is { } stuck
                ? $"the {stuck.Name} of node {stuck.Node} does not resume: {stuck.LastError}"
                : null));
        return $"{Stopwatch.GetElapsedTime(since).TotalSeconds:F1}";
    }

    public Task StopSendersAsync()
    {
        isSending = false;
        return Task.WhenAll(senders).WaitAsync(Deadline);
    }

    /// <summary>Waits until a node has started its services, which can outlast a request's timeout on a busy machine.</summary>
    public static Task WarmUpAsync(string connectionString) => UntilAsync(async () =>
    {
        try
        {
            await new ServiceBusAdministrationClient(connectionString).CreateQueueAsync($"warm-{Guid.NewGuid():N}");
            return null;
        }
        catch (ServiceBusException error)
        {
            return error.Message;
        }
    });

    /// <param name="findProblem">Returns null when the wait is over.</param>
    public static async Task UntilAsync(Func<Task<string?>> findProblem)
    {
        for (var started = Stopwatch.GetTimestamp(); await findProblem() is { } problem; await Task.Delay(100))
        {
            if (Stopwatch.GetElapsedTime(started) > Deadline)
            {
                throw new TimeoutException(problem);
            }
        }
    }

    private async Task RepeatAsync(Worker worker, Func<Worker, Task> work)
    {
        while (worker.IsRunning)
        {
            try
            {
                await work(worker);
            }
            catch (Exception error)
            {
                // An application gives up on an error that does not look like an outage.
                worker.LastError = error.Message.Split('\n')[0];
                Expect(!IsPermanent(error), $"the {worker.Name} of node {worker.Node} got a permanent error: {worker.LastError}");
                await Console.Error.WriteLineAsync($"{DateTime.UtcNow:T} {worker.Name} {worker.Node}: {worker.LastError}");
                await Task.Delay(1000);
            }
        }
    }

    private static bool IsPermanent(Exception error) => error is UnauthorizedAccessException or ArgumentException or NotSupportedException
        or ServiceBusException { Reason: ServiceBusFailureReason.MessagingEntityNotFound }
        or EventHubsException { Reason: EventHubsException.FailureReason.ResourceNotFound };
}

internal sealed class Worker(string name, int node, string connectionString, Func<bool> isRunning)
{
    public string Name => name;

    public int Node => node;

    public string ConnectionString => connectionString;

    public bool IsRunning => isRunning();

    public long LastSuccess { get; private set; }

    public string? LastError { get; set; }

    public ServiceBusClient Connect(bool spansEntities = false) => new(connectionString, new ServiceBusClientOptions
    {
        EnableCrossEntityTransactions = spansEntities, RetryOptions = { MaxRetries = 0, TryTimeout = Workers.OperationTimeout },
    });

    public void NoteSuccess() => LastSuccess = Stopwatch.GetTimestamp();

    /// <summary>Notes a successful send, and keeps the rate below what the receivers can take.</summary>
    public Task PaceAsync()
    {
        NoteSuccess();
        return Task.Delay(60);
    }
}
