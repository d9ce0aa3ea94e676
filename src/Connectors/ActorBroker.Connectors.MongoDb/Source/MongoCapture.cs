using ActorBroker.Connect;
using ActorBroker.Connectors.Debezium;
using ActorBroker.Connectors.MongoDb.Bson;
using ActorBroker.Connectors.MongoDb.Client;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Connectors.MongoDb.Source;

/// <summary>
/// The state of a task, which outlasts its cursors. <see cref="Offset"/> is always the position after <see cref="Records"/>, so a
/// new cursor continues without a gap or a repeat.
/// </summary>
internal sealed class MongoCapture(MongoSourceSettings settings, MongoConnection connection, SourceTaskContext task)
{
    private const int MaxCachedCollections = 10_000;

    private readonly Dictionary<string, object?> partition = new() { ["server_id"] = settings.Options.TopicPrefix };
    private readonly Dictionary<MongoName, CapturedCollection?> collections = [];
    private SourcePosition? start;
    private (byte[] Namespace, CapturedCollection? Collection) last = ([], null);

    public MongoSourceSettings Settings => settings;

    public MongoSourceOptions Options => settings.Options;

    public MongoConnection Connection => connection;

    public ILogger Logger => settings.Context.Logger;

    public MongoRecordBuffer Records { get; } = new(settings);

    public SignalTopic Signals { get; } = new(settings.Options, settings.Options.TopicPrefix, task, settings.Context.Time);

    public OplogCheck History { get; } = new(connection);

    public MongoOffset Offset { get; set; } = new();

    public static MongoName NameOf(RawDocument ns) => new(ns["db"u8].Text, ns["coll"u8].Text);

    /// <summary>Returns the collection of an event's <c>ns</c>, or null if it is not captured.</summary>
    public CapturedCollection? Find(RawDocument ns)
    {
        if (!ns.Bytes.Span.SequenceEqual(last.Namespace))
        {
            last = (ns.Bytes.ToArray(), Find(NameOf(ns)));
        }

        return last.Collection;
    }

    public CapturedCollection? Find(MongoName name)
    {
        if (!collections.TryGetValue(name, out var collection))
        {
            if (collections.Count == MaxCachedCollections)
            {
                collections.Clear();
            }

            collections[name] = collection = settings.Collections.Captures(name) ? new(name, settings) : null;
        }

        return collection;
    }

    public Task<List<MongoName>> ListCollectionsAsync(CancellationToken cancellationToken) =>
        settings.Collections.ListAsync(connection.Client, Logger, cancellationToken);

    /// <summary>Gets or sets whether the records end inside a collection that a restart reads from its start.</summary>
    public bool IsMidCollection { get; set; }

    public SourceBatch TakeBatch() => new(Records.Take(), CurrentPosition())
    {
        IsPartial = IsMidCollection,
        Start = Interlocked.Exchange(ref start, null),
        OnDelivered = settings.Requests.TakeCallback(),
        Transaction = Offset.Transaction is null && !IsMidCollection ? SourceTransactionAction.Commit : SourceTransactionAction.Continue,
    };

    /// <summary>Has the current offset stored before the next batch is sent.</summary>
    public void MarkStart() => start = CurrentPosition();

    public void AddRead(CapturedCollection collection, RawDocument document, RawElement id, ConnectStruct source)
    {
        try
        {
            Records.AddRead(collection, document, id, source);
        }
        catch (ConnectDataException error)
        {
            Report(collection, id, error);
        }
    }

    /// <summary>Skips a document that cannot become a record, or throws, as <c>errors.tolerance</c> specifies.</summary>
    public void Report(CapturedCollection collection, RawElement id, ConnectDataException error) =>
        task.Report($"the document of {collection.FullName} with _id {(id.Exists ? Records.KeyOf(id) : "null")}", error);

    /// <summary>Returns the stored offset, also from the partitions of older Debezium versions, or null.</summary>
    public async Task<MongoOffset?> LoadOffsetAsync(CancellationToken cancellationToken)
    {
        var stored = await task.GetOffsetAsync(partition, cancellationToken);
        settings.Gaps.Load(task, stored);
        settings.Requests.Rewind();
        if (stored is not null)
        {
            return MongoOffset.Parse(stored);
        }

        var hello = await connection.RunAdminAsync("isMaster", cancellationToken);
        var name = hello.GetValue("setName", settings.Endpoint.ReplicaSet ?? "cluster").AsString;
        if ((await LoadAsync(name) ?? await LoadAsync("cluster")) is { } older)
        {
            return older;
        }

        List<MongoOffset> ofShards = [];
        foreach (var shard in hello.GetValue("msg", "") == "isdbgrid" ? await ListShardsAsync(cancellationToken) : [])
        {
            if (await LoadAsync(shard) is { } offset)
            {
                ofShards.Add(offset);
            }
        }

        return ofShards.Count == 0 ? null
            : Options.MergesShardOffsets
                ? new() { StartTime = ofShards.Min(static shard => shard.Time), InSnapshot =
                    ofShards.Exists(static shard => shard.InSnapshot) }
                : throw new PluginSettingsException("mongodb.allow.offset.invalidation",
                    "The stored offsets are for single shards. Set this to true to continue from the oldest, which repeats some changes.");

        async Task<MongoOffset?> LoadAsync(string replicaSet) =>
            await task.GetOffsetAsync(new Dictionary<string, object?>(partition) { ["rs"] = replicaSet }, cancellationToken) is { } found
                ? MongoOffset.Parse(found)
                : null;
    }

    private SourcePosition CurrentPosition() => new(partition, settings.Gaps.Store(Offset.ToStored()));

    private async Task<string[]> ListShardsAsync(CancellationToken cancellationToken)
    {
        try
        {
            var shards = (await connection.RunAdminAsync("listShards", cancellationToken))["shards"].AsBsonArray;
            return [.. shards.Select(static shard => shard["host"].AsString.Split('/')[0])];
        }
        catch (MongoDB.Driver.MongoCommandException error) when (error.Code == MongoErrors.Unauthorized)
        {
            // A connector that read single shards had this privilege.
            return [];
        }
    }
}
