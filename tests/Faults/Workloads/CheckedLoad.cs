using System.Text.Json;
using ActorBroker.Client;

namespace ActorBroker.FaultHarness.Checkers;

/// <summary>One round of a <see cref="CheckedWorkload"/>. Writers run until it is checked, and readers until they have read all.</summary>
internal abstract class CheckedLoad(LoadNotes notes, Random random)
{
    /// <summary>The records of a round fill many segments, a few, or less than one.</summary>
    private static readonly string[] SegmentBytes = ["10000", "200000", $"{1 << 30}"];

    /// <summary>What the checkers also find if the clients merely ran out of time.</summary>
    private static readonly ViolationKind[] Late = [ViolationKind.UnseenRecord, ViolationKind.StuckRecord, ViolationKind.OpenTransaction];

    /// <summary>What they also find while the markers of a decided transaction are still being written.</summary>
    private static readonly ViolationKind[] Unmarked =
        [ViolationKind.LostWrite, ViolationKind.TornTransaction, ViolationKind.TransformMismatch];

    private readonly CancellationTokenSource writing = new();
    private readonly CancellationTokenSource reading = new();
    private readonly List<Task> writers = [];
    private readonly List<Task> readers = [];

    public bool HasEnded => writing.IsCancellationRequested;

    public abstract string Summary { get; }

    protected Random Random => random;

    protected KafkaAdmin Admin { get; } = notes.Cluster.Nodes.CreateAdmin();

    /// <summary>Gets what the leaders hold, by partition.</summary>
    protected StoredLog[] Stored { get; } = [.. notes.Topics.All.Select(static partition => new StoredLog(partition))];

    public virtual async Task CreateAsync()
    {
        Dictionary<string, string?> configs = new()
        {
            ["min.insync.replicas"] = "2",
            ["retention.ms"] = "-1",
            ["segment.bytes"] = SegmentBytes[random.Next(SegmentBytes.Length)],
        };
        foreach (var topic in notes.Topics.Names)
        {
            await notes.Cluster.Client.CreateTopicAsync(topic, configs, notes.Topics.Partitions);
        }

        await notes.Cluster.AwaitHealthyAsync([.. notes.Cluster.Nodes.Ids]);
    }

    /// <summary>Starts the clients with <see cref="Write"/> and <see cref="Read"/>.</summary>
    public abstract void Start();

    /// <summary>Ends the clients, and reports each violation. If there is one, or the readers are late, it saves the history.</summary>
    /// <exception cref="TimeoutException">The clients did not finish. What is certain nevertheless has been reported.</exception>
    public async Task CheckAsync(Action<string> report, string historyFile, TimeSpan timeout)
    {
        var draining = DrainAsync(timeout);
        await draining.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var stopping = StopAsync("the readers", reading, readers, timeout);
        await stopping.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var ending = Task.WhenAll(draining, stopping);
        await Steps.RequireAsync("the leaders respond", () => ReadStored().Take(0), timeout);
        notes.History.Stored = [.. Stored.Select(static log => log.Records.ToArray())];

        var violations = Check();
        ViolationKind[] uncertain = ending.IsCompletedSuccessfully ? []
            : Stored.Any(static log => log.HasOpen) || !writers.Concat(readers).All(static client => client.IsCompleted)
                ? [.. Late, .. Unmarked]
                : Late;
        foreach (var violation in violations.Where(violation => violation.IsCertain || !uncertain.Contains(violation.Kind)))
        {
            report($"{violation.Kind}: {violation.What}");
        }

        if (violations.Count > 0)
        {
            await using var file = File.Create(historyFile);
            await JsonSerializer.SerializeAsync(file, new { violations, history = (object)notes.History }, History.Json);
        }

        await ending;
        (await ClusterView.CompareAsync(() => notes.Cluster.View.ReadReplicas(notes.Topics.All), timeout)).ForEach(report);
        if (notes.TimedOut is { } error)
        {
            throw new TimeoutException($"a client has ended early: {error.Message}", error);
        }
    }

    public async Task DeleteTopicsAsync()
    {
        await Admin.DeleteTopicsAsync(notes.Topics.Names);
        await Admin.DisposeAsync();
    }

    protected void Write(Func<CancellationToken, Task> client) => writers.Add(notes.RunAsync(client, writing.Token));

    protected void Read(Func<CancellationToken, Task> client) => readers.Add(notes.RunAsync(client, reading.Token));

    /// <summary>Reads the leaders' new records, and returns the partitions that had some.</summary>
    /// <exception cref="IOException">A leader is unavailable.</exception>
    protected List<string> ReadStored()
    {
        var leaders = notes.Cluster.View.FindLeaders();
        List<string> grown = [];
        foreach (var logs in Stored.GroupBy(log => leaders.GetValueOrDefault(log.Partition)))
        {
            using var connection = logs.Key > 0
                ? notes.Cluster.View.Connect(logs.Key, 30_000)
                : throw new IOException($"{logs.First().Partition} has no leader");
            foreach (var log in logs)
            {
                var count = log.Records.Count;
                log.Read(connection);
                grown.AddRange(log.Records.Count > count ? [$"{log.Partition} still grows"] : []);
            }
        }

        return grown;
    }

    /// <summary>Returns what the readers have yet to do.</summary>
    protected abstract IEnumerable<string> FindUnread();

    protected abstract IReadOnlyList<Violation> Check();

    private async Task DrainAsync(TimeSpan timeout)
    {
        await StopAsync("the writers", writing, writers, timeout);
        notes.IsDraining = true;
        await Steps.RequireAsync("the readers catch up", FindUnread, timeout);
    }

    private static async Task StopAsync(string clients, CancellationTokenSource stop, List<Task> tasks, TimeSpan timeout)
    {
        await stop.CancelAsync();
        await Steps.RequireAsync(
            $"{clients} stop", () => tasks.TrueForAll(static task => task.IsCompleted) ? [] : ["one still runs"], timeout);
    }
}
