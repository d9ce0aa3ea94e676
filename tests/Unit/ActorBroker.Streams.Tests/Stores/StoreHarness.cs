using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Records;

namespace ActorBroker.Streams.Tests;

/// <summary>Plays the task of one store named "s", with a transactional changelog in a list.</summary>
internal sealed class StoreHarness : IStateHost, IRecordWriter, IDisposable
{
    private readonly DirectoryInfo root = Directory.CreateTempSubdirectory("stores-");
    private readonly StoreEngine engine;
    private readonly long cacheBytes;
    private int committedRecords;
    private Punctuation? timer;

    public StoreHarness(StoreDefinition definition, bool onDisk = false, long cacheBytes = 0)
    {
        (Definition, engine, this.cacheBytes) = (definition, onDisk ? new RocksDbStoreEngine() : StoreEngine.InMemory, cacheBytes);
        Reopen();
    }

    public StoreDefinition Definition { get; set; }

    public ITaskState State { get; private set; } = null!;

    public List<ConsumeResult> Changelog { get; } = [];

    public string Folder => Path.Combine(root.FullName, "état 0_0");

    public IKeyValueStore<string, string> Table => As<IKeyValueStore<string, string>>();

    public string ApplicationId => "app";

    public ConsumeResult? CurrentRecord { get; set; }

    public RecordHeader[]? UpdateHeaders => null;

    public long Offset { get => CurrentRecord?.Offset ?? -1; set => CurrentRecord = new(new("in", 0), value, 0, null, null, [], -1); }

    public long TimestampMs { get; set; }

    public int Dropped { get; private set; }

    public static StoreDefinition Define(StateStoreKind kind = StateStoreKind.KeyValue) =>
        new StoreDefinition<string, string>("s", kind, StreamSerdes.String, StreamSerdes.String)
        {
            Caching = true,
            RetentionMs = 3000,
            WindowSizeMs = 100,
        };

    public T As<T>() => (T)State.GetStore("s");

    public List<QueriedRow> Query(RowQuery? query = null) => State.Query("s", query ?? new() { Limit = int.MaxValue }, default);

    /// <param name="locally">False for a crash between the transaction's commit and the store's.</param>
    public void Commit(bool locally = true)
    {
        State.FlushCaches();
        committedRecords = Changelog.Count;
        if (locally)
        {
            State.Commit(new Dictionary<string, long> { ["s"] = committedRecords });
        }
    }

    /// <summary>Aborts, catches up with the changelog, and returns the number of restored records.</summary>
    public int Abort()
    {
        State.Deactivate();
        Changelog.RemoveRange(committedRecords, Changelog.Count - committedRecords);
        var missing = Changelog[(int)(State.OffsetOf("s") ?? 0)..];
        foreach (var batch in missing.Chunk(100))
        {
            State.Restore("s", batch);
            State.Commit(new Dictionary<string, long> { ["s"] = batch[^1].Offset + 1 });
        }

        State.Activate(this);
        return missing.Count;
    }

    public int Reopen(bool wipe = false)
    {
        State?.Dispose();
        if (wipe && Directory.Exists(Folder))
        {
            Directory.Delete(Folder, recursive: true);
        }

        State = TaskStores.Open([Definition], engine, Folder, cacheBytes);
        return Abort();
    }

    public void RecordDropped(string nodeName, DropReason reason) => Dropped++;

    public IDisposable Schedule(string nodeName, long intervalMs, PunctuationType type, Action<long> punctuate) =>
        timer = new Punctuation(nodeName, intervalMs, punctuate);

    /// <summary>Runs the callback that the store scheduled last.</summary>
    public void Punctuate() => timer?.Callback(0);

    public IRecordWriter ChangelogOf(string store) => this;

    public void Write(OptionalBytes key, OptionalBytes value, long timestampMs, ReadOnlySpan<RecordHeader> headers = default) =>
        Changelog.Add(new ConsumeResult(
            new TopicPartition("app-s-changelog", 0), Changelog.Count, timestampMs, key.ToArray(),
            value.HasValue ? value.ToArray() : default(ReadOnlyMemory<byte>?), headers.ToArray(), 0));

    public void Dispose()
    {
        State.Dispose();
        timer?.Dispose();
        root.Delete(recursive: true);
    }
}
