using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Faults.Histories;
using ActorBroker.Faults.Machine;

namespace ActorBroker.Faults.Brokers;

/// <summary>
/// A load whose clients note all that they do and see, which is judged when it has ended: producers write until then, readers go on until they have everything.
/// </summary>
internal abstract class JudgedLoad : IFaultedLoad, IDisposable
{
    private const int LookMs = 200;

    /// <summary>What a load writes reaches over many segments, over some, or over none.</summary>
    private static readonly int[] SegmentBytes = [10_000, 200_000, 1 << 30];

    private readonly BrokerCluster cluster;
    private readonly LoadNotes notes;
    private readonly CancellationTokenSource writing = new();
    private readonly CancellationTokenSource reading = new();
    private readonly List<Task> writes = [];
    private readonly List<Task> reads = [];

    /// <summary>Creates the topics.</summary>
    protected JudgedLoad(BrokerCluster cluster, LoadNotes notes, Random random)
    {
        this.cluster = cluster;
        this.notes = notes;
        Admin = new KafkaAdmin(new ClientOptions { BootstrapServers = cluster.Bootstrap });
        Stored = new StoredLogs(cluster, notes.Topics.All);
        Watch = new MetadataWatch(cluster.EndPoints, Topic, notes.Topics.Partitions);
        var segmentBytes = SegmentBytes[random.Next(SegmentBytes.Length)].ToString(CultureInfo.InvariantCulture);
        cluster.CreateTopics(notes.Topics.Names, notes.Topics.Partitions, new Dictionary<string, string> { ["segment.bytes"] = segmentBytes });
        AwaitWhole("the topics are created");
    }

    public MetadataWatch Watch { get; }

    public string Topic => notes.Topics.Names[0];

    /// <inheritdoc cref="LoadNotes.HasGivenUp"/>
    public bool HasGivenUp => notes.HasGivenUp;

    /// <summary>What there was up to now, in a few words.</summary>
    public abstract string Progress { get; }

    protected KafkaAdmin Admin { get; }

    protected StoredLogs Stored { get; }

    public TimeSpan AwaitProgress(TimeSpan? limit = null)
    {
        var sinceUs = SharedClock.NowUs;
        Patience.Await("each client gets on", limit ?? BrokerCluster.Patient, () =>
        {
            notes.CheckFailures();
            return !Idle(sinceUs).Any();
        }, () => $"{string.Join(", ", Idle(sinceUs))} did not; {Watch}");
        return TimeSpan.FromMicroseconds(SharedClock.NowUs - sinceUs);
    }

    public void AwaitWhole(string after)
    {
        var missing = "";
        Patience.Await($"all replicas are in sync after: {after}", BrokerCluster.Patient, () => (missing = ClusterView.WhyNotWhole(cluster)) is null, () => missing ?? "");
    }

    /// <summary>Lets all come to an end, and says what must not be. Who does not come to the end in time is an anomaly as well.</summary>
    public IReadOnlyList<Anomaly> Judge()
    {
        writing.Cancel();
        Await("the producers have ended", writes);
        AwaitWhole("the load has ended");
        notes.IsDraining = true;
        AwaitEnd();
        reading.Cancel();
        Await("the readers have stopped", reads);
        notes.CheckFailures();
        Stored.Read();
        notes.History.Stored = Stored.Records;
        return [.. Check(), .. Stored.CompareReplicas()];
    }

    /// <summary>Counts what there was.</summary>
    public virtual void AddTo(RunFigures figures) => figures.Add(notes.Refusals);

    /// <summary>Writes everything down, for whoever looks into an anomaly. Times are milliseconds since the machine started.</summary>
    public void WriteHistory(string file, IReadOnlyList<Anomaly> anomalies)
    {
        using var text = new StreamWriter(file);
        foreach (var anomaly in anomalies)
        {
            text.WriteLine($"anomaly {anomaly.Kind}: {anomaly.What}");
        }

        WriteHistory(text);
    }

    /// <summary>Takes the topics away, when what they hold has been judged.</summary>
    public void DeleteTopics() => Admin.DeleteTopicsAsync(notes.Topics.Names).GetAwaiter().GetResult();

    public void Dispose()
    {
        writing.Cancel();
        reading.Cancel();
        Watch.Dispose();
        Admin.Dispose();
    }

    /// <summary>Starts a client that runs until nothing new is to be written.</summary>
    protected void Write(Func<CancellationToken, Task> runAsync) => writes.Add(notes.RunAsync(runAsync, writing.Token));

    /// <summary>Starts a client that runs until everything is read.</summary>
    protected void Read(Func<CancellationToken, Task> runAsync) => reads.Add(notes.RunAsync(runAsync, reading.Token));

    /// <summary>Who had no success with anything since a time.</summary>
    protected abstract IEnumerable<string> Idle(long sinceUs);

    /// <summary>Whether everybody has read everything.</summary>
    /// <exception cref="IOException">That cannot be said now.</exception>
    /// <exception cref="KafkaException">That cannot be said now.</exception>
    protected abstract bool HasEnded();

    /// <summary>What the history says that must not be. It has all that is stored, and grows no more.</summary>
    protected abstract IReadOnlyList<Anomaly> Check();

    protected abstract void WriteHistory(TextWriter text);

    private static void Await(string what, List<Task> tasks) => Patience.Await(what, BrokerCluster.Patient, () => tasks.TrueForAll(static task => task.IsCompleted));

    /// <summary>Waits until everybody has read everything, or for as long as that may take.</summary>
    private void AwaitEnd()
    {
        var deadlineUs = SharedClock.NowUs + (long)BrokerCluster.Patient.TotalMicroseconds;
        while (!IsKnownToHaveEnded() && SharedClock.NowUs < deadlineUs)
        {
            notes.CheckFailures();
            Patience.Linger(TimeSpan.FromMilliseconds(LookMs));
        }
    }

    private bool IsKnownToHaveEnded()
    {
        try
        {
            return HasEnded();
        }
        catch (Exception error) when (error is IOException or KafkaException)
        {
            return false;
        }
    }
}
