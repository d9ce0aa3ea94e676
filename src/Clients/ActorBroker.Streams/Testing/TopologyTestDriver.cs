using System.Runtime.InteropServices;
using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.Streams;

/// <summary>
/// Runs a topology's real tasks and stores on the calling thread, with a virtual clock and without a broker. Each call
/// returns when its records have passed through all subtopologies. The driver is not thread-safe.
/// </summary>
public sealed class TopologyTestDriver : IDisposable
{
    private readonly StreamTopology topology;
    private readonly TestDriverOptions options;
    private readonly InMemoryTopics topics;
    private readonly string directory = Path.Combine(Path.GetTempPath(), $"actorbroker-streams-test-{Guid.NewGuid():N}");
    private readonly List<StreamTask> tasks = [];
    private readonly Dictionary<StreamTaskId, ITaskState> states = [];
    private readonly Dictionary<TopicPartition, OffsetAndMetadata> committed = [];
    private long earlierDrops;
    private bool isDisposed;

    /// <summary>Creates the tasks and initializes their processors.</summary>
    public TopologyTestDriver(StreamTopology topology, TestDriverOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(topology);
        (this.topology, this.options) = (topology, (options ?? new()).Freeze());
        this.options.CheckAgainst(topology);
        Now = this.options.StartTime;
        topics = new InMemoryTopics(this.options.Partitions, NowMs, this.options.Partitioner);
        try
        {
            Open();
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>Gets the time of the virtual wall clock.</summary>
    public DateTimeOffset Now { get; private set; }

    /// <summary>Gets the number of records that were late, skipped or dropped for a null key or value.</summary>
    public long DroppedRecords => earlierDrops + tasks.Sum(static task => task.DroppedRecords);

    /// <summary>Processes a record. By default, the timestamp is <see cref="Now"/> and the serdes are the topology's.</summary>
    /// <exception cref="StreamProcessingException">The record failed.</exception>
    public void Write<TKey, TValue>(
        string topic, TKey? key, TValue? value, long? timestampMs = null, Serde<TKey>? keySerde = null, Serde<TValue>? valueSerde = null) =>
        WriteRaw(new(topic, Encode(key, keySerde, topic, isKey: true), Encode(value, valueSerde, topic, isKey: false), null, timestampMs));

    /// <summary>Processes a record that is already serialized.</summary>
    /// <exception cref="StreamProcessingException">The record failed.</exception>
    public void WriteRaw(ProducerRecord record)
    {
        ObjectDisposedException.ThrowIf(isDisposed, this);
        var sources = tasks.SelectMany(static task => task.Inputs, static (_, input) => input.Partition.Topic).Distinct();
        if (!sources.Contains(record.Topic))
        {
            throw new ArgumentException($"The topology does not read '{record.Topic}'. It reads {string.Join(", ", sources)}.");
        }

        topics.Send(record);
        Run(options.AutoCommit);
    }

    /// <summary>Returns the records that were written to a topic since the last read, in order.</summary>
    public IReadOnlyList<StreamRecord<TKey, TValue>> Read<TKey, TValue>(
        string topic, Serde<TKey>? keySerde = null, Serde<TValue>? valueSerde = null)
    {
        var keys = SerdeOf(keySerde, topic, isKey: true);
        var values = SerdeOf(valueSerde, topic, isKey: false);
        return topics.TakeUnread(topic).ConvertAll(record =>
            new StreamRecord<TKey, TValue>(
                Decode(record.Key, keys), Decode(record.Value, values), record.TimestampMs, [.. record.Headers]));
    }

    /// <summary>Returns the unread records of a topic as bytes. An internal topic's name starts with the application id.</summary>
    public IReadOnlyList<ConsumeResult> ReadRaw(string topic) => topics.TakeUnread(topic);

    /// <summary>Advances the wall clock, and runs the punctuations and the idle timeout if they are due.</summary>
    public void AdvanceWallClock(TimeSpan duration)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(duration, TimeSpan.Zero);
        Now += duration;
        Run(options.AutoCommit);
    }

    /// <summary>Waits for asynchronous calls, flushes the caches and commits the stores.</summary>
    public void Commit() => Run(commits: true);

    /// <summary>Commits, discards all processors and local state, and restores the stores from their changelogs.</summary>
    public void Restart()
    {
        Commit();
        Close();
        Open();
    }

    /// <summary>Returns one partition of a key-value store, or a global table's store.</summary>
    public IKeyValueStore<TKey, TValue> GetKeyValueStore<TKey, TValue>(string name, int partition = 0) =>
        GetStore<IKeyValueStore<TKey, TValue>>(name, partition);

    /// <summary>Returns one partition of a window store.</summary>
    public IWindowStore<TKey, TValue> GetWindowStore<TKey, TValue>(string name, int partition = 0) =>
        GetStore<IWindowStore<TKey, TValue>>(name, partition);

    /// <summary>Returns one partition of a session store.</summary>
    public ISessionStore<TKey, TValue> GetSessionStore<TKey, TValue>(string name, int partition = 0) =>
        GetStore<ISessionStore<TKey, TValue>>(name, partition);

    /// <summary>Returns one partition of a versioned store.</summary>
    public IVersionedStore<TKey, TValue> GetVersionedStore<TKey, TValue>(string name, int partition = 0) =>
        GetStore<IVersionedStore<TKey, TValue>>(name, partition);

    /// <summary>Closes the tasks and deletes their local state.</summary>
    public void Dispose()
    {
        isDisposed = true;
        Close();
    }

    internal ITaskState StateOf(string store, int partition)
    {
        ObjectDisposedException.ThrowIf(isDisposed, this);
        var owner = topology.Subtopologies.Concat(topology.GlobalSubtopologies)
            .FirstOrDefault(part => part.Stores.Any(known => known.Name == store))
            ?? throw new ArgumentException($"The topology has no store '{store}'. Its stores: {string.Join(", ", topology.Stores.Keys)}.");
        return states.GetValueOrDefault(new StreamTaskId(owner.Id, partition)) ?? throw new ArgumentOutOfRangeException(nameof(partition));
    }

    private static Maybe<T> Decode<T>(ReadOnlyMemory<byte>? bytes, Serde<T> serde) =>
        bytes is { } present ? new Maybe<T>(serde.Deserialize(present.Span)) : default;

    private ReadOnlyMemory<byte>? Encode<T>(T? value, Serde<T>? serde, string topic, bool isKey) => value is null
        ? default(ReadOnlyMemory<byte>?)
        : SerdeOf(serde, topic, isKey).Serialize(value);

    /// <summary>Returns the given serde, or else that of the topic's source or sink, or else that of the type.</summary>
    private Serde<T> SerdeOf<T>(Serde<T>? serde, string topic, bool isKey)
    {
        serde ??= topology.Subtopologies.Concat(topology.GlobalSubtopologies)
            .SelectMany(static part => part.Nodes)
            .Where(node => node.SinkTopic?.Resolve(options.ApplicationId) == topic
                || node.SourceTopics.Any(source => source.Resolve(options.ApplicationId) == topic))
            .Select(node => isKey ? node.Serdes.Keys : node.Serdes.Values)
            .OfType<Serde<T>>()
            .FirstOrDefault();
        return (serde ?? topology.Serdes.Get<T>()).ForTopic(topic, isKey);
    }

    private long NowMs() => Now.ToUnixTimeMilliseconds();

    private T GetStore<T>(string name, int partition)
        where T : class => StateOf(name, partition).GetStore(name) as T
        ?? throw new ArgumentException($"Store '{name}' is {topology.Stores[name]}, not {typeof(T)}.");

    private void Open()
    {
        var partitions = Enumerable.Range(0, options.Partitions).ToArray();
        foreach (var part in topology.GlobalSubtopologies)
        {
            OpenTask(part, partitions);
        }

        Run(commits: true);
        foreach (var part in topology.Subtopologies)
        {
            Array.ForEach(partitions, partition => OpenTask(part, [partition]));
        }

        Run(commits: true);
    }

    private void OpenTask(SubtopologyDefinition part, int[] partitions)
    {
        var id = new StreamTaskId(part.Id, partitions[0]);
        var state = states[id] = TaskStores.Open(part.Stores, options.Stores, Path.Combine(directory, $"{id}"), options.CacheBytes);
        foreach (var store in part.Stores.Where(static store => store.Logging))
        {
            var changelog = topics.LogOf(new TopicPartition(store.Changelog.Resolve(options.ApplicationId), id.Partition));
            state.Restore(store.Name, CollectionsMarshal.AsSpan(changelog));
        }

        state.Commit(new Dictionary<string, long>());
        var offsets = part.SourceTopics
            .SelectMany(_ => partitions, (topic, number) => new TopicPartition(topic.Resolve(options.ApplicationId), number))
            .Select(partition => KeyValuePair.Create(partition, committed.GetValueOrDefault(partition)));
        var environment = new TaskEnvironment(topology, options, topics, NowMs, store => StateOf(store, 0).CreateReader(store))
        {
            PartitionCountOf = topology.GlobalSubtopologies.Contains(part) ? null : topics.GetPartitionCount,
            HasRealClock = options.StartTime != DateTimeOffset.UnixEpoch,
        };
        tasks.Add(new StreamTask(environment, part, id.Partition, state, offsets));
        tasks[^1].Initialize();
    }

    private void Run(bool commits)
    {
        ObjectDisposedException.ThrowIf(isDisposed, this);
        do
        {
            foreach (var task in tasks)
            {
                Array.ForEach(task.Inputs, input => Feed(task, input));
                task.Tick();
                var isGlobal = topology.GlobalSubtopologies.Any(part => part.Id == task.Id.Subtopology);
                if (commits || isGlobal || task.IsCommitRequested)
                {
                    task.PrepareCommit(isGlobal ? [] : committed);
                    task.CompleteCommit(new Dictionary<string, long>());
                }
            }
        }
        while (tasks.SelectMany(static task => task.Inputs).Any(input => input.Position < topics.LogOf(input.Partition).Count));
    }

    private void Feed(StreamTask task, TaskInput input)
    {
        var log = topics.LogOf(input.Partition);
        input.IsCaughtUp = true;
        while (input.Position < log.Count)
        {
            input.Records.Add(log[(int)input.Position++]);
            try
            {
                task.ProcessNext();
            }
            catch when (!input.IsEmpty)
            {
                // A test may continue after the exception that it expected.
                input.RemoveHead();
                throw;
            }
        }
    }

    private void Close()
    {
        earlierDrops = DroppedRecords;
        tasks.ForEach(static task => task.Dispose());
        tasks.Clear();
        foreach (var state in states.Values)
        {
            state.Dispose();
        }

        states.Clear();
        if (Directory.Exists(directory))
        {
            Directory.Delete(directory, recursive: true);
        }
    }
}
