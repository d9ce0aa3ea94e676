using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using ActorBroker.Records;

namespace ActorBroker.Streams;

/// <summary>The life cycle of one store of one task.</summary>
internal abstract class TaskStore(StoreDefinition definition, ITaskStorage storage)
{
    private IStateHost? host;
    private IRecordWriter? changelog;

    public virtual long UncommittedBytes => Rows.Writes.Bytes;

    protected StoreDefinition Definition { get; } = definition;

    protected BufferedTable Rows { get; } = new(storage, definition.Name);

    protected IStateHost Host => host ?? throw new InvalidOperationException($"The task of store '{Definition.Name}' is not running.");

    /// <summary>Selects the serdes for the changelog topic.</summary>
    public abstract void Bind(string applicationId);

    public virtual void Activate(IStateHost task)
    {
        (host, changelog) = (task, Definition.Logging ? task.ChangelogOf(Definition.Name) : null);
        Bind(task.ApplicationId);
    }

    /// <summary>Applies a changelog record. Returns false if its key does not have this store's layout.</summary>
    public abstract bool TryRestore(ReadOnlySpan<byte> key, OptionalBytes value, long timestampMs);

    /// <summary>Applies a changelog record, for a store that needs its headers.</summary>
    public virtual bool TryRestore(ReadOnlySpan<byte> key, OptionalBytes value, long timestampMs, IReadOnlyList<RecordHeader> headers) =>
        TryRestore(key, value, timestampMs);

    /// <summary>Returns the rows that may match a query. It reads nothing until the caller enumerates them.</summary>
    public abstract IEnumerable<TableRow> CandidatesOf(RowQuery query);

    public abstract QueriedRow? Match(TableRow row, RowQuery query);

    /// <summary>Empties the cache, and returns whether it held anything.</summary>
    public virtual bool FlushCache() => false;

    /// <inheritdoc cref="ITaskState.DetachInputs"/>
    public virtual void DetachInputs()
    {
    }

    /// <summary>Does the part of a commit that reads the storage.</summary>
    public virtual void PrepareCommit()
    {
    }

    public virtual void Commit() => Rows.Commit();

    /// <summary>Returns to the last commit, without a host.</summary>
    public virtual void Reset()
    {
        (host, changelog) = (null, null);
        Rows.Rollback();
    }

    protected long? Load(string name) => storage.GetNumber($"{name}:{Definition.Name}");

    protected void Save(string name, long value) => storage.SetNumber($"{name}:{Definition.Name}", value);

    protected void Log(ReadOnlySpan<byte> key, OptionalBytes value, long timestampMs, RecordHeader[]? headers = null) =>
        changelog?.Write(
            key, value, Definition.IsBuffer ? -1 : timestampMs, headers ?? (value.HasValue ? Definition.ChangelogHeaders : null));
}

/// <summary>A store with its serdes. A row's value is a timestamp followed by the serialized value.</summary>
internal abstract class TaskStore<TKey, TValue>(StoreDefinition<TKey, TValue> definition, ITaskStorage storage)
    : TaskStore(definition, storage)
{
    private readonly (Serde<TKey> Keys, Serde<TValue> Values) unbound = (definition.KeySerde, definition.ValueSerde);
    private readonly ArrayBufferWriter<byte> keyBuffer = new();
    private readonly ArrayBufferWriter<byte> valueBuffer = new();
    private bool isBound;

    protected Serde<TKey> KeySerde { get; private set; } = definition.KeySerde;

    protected Serde<TValue> ValueSerde { get; private set; } = definition.ValueSerde;

    public sealed override void Bind(string applicationId)
    {
        if (!isBound)
        {
            var topic = Definition.Changelog.Resolve(applicationId);
            KeySerde = unbound.Keys.ForTopic(topic, isKey: true).ForStore(FindKeys);
            (ValueSerde, isBound) = (unbound.Values.ForTopic(topic, isKey: false), true);
        }

        IEnumerable<byte[]> FindKeys(byte[]? key)
        {
            var query = new RowQuery { Key = key };
            return CandidatesOf(query).Select(row => Match(row, query)?.Key).OfType<byte[]>();
        }
    }

    /// <summary>Binds the serdes again, because restoration may have added keys that the key serde has not seen.</summary>
    public override void Activate(IStateHost task)
    {
        isBound = false;
        base.Activate(task);
    }

    protected static OptionalBytes PayloadOf(OptionalBytes row) => row.HasValue ? row.Bytes[StoreBytes.TimeSize..] : default(OptionalBytes);

    /// <summary>Returns a key's bytes, which are valid until the next call.</summary>
    protected ReadOnlySpan<byte> Serialize(TKey key)
    {
        KeySerde.Serialize(key ?? throw new ArgumentNullException(nameof(key)), keyBuffer.Restart());
        return keyBuffer.WrittenSpan;
    }

    protected OptionalBytes Encode(TValue? value, long timestampMs)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(timestampMs);
        if (value is null)
        {
            return default;
        }

        ValueSerde.Serialize(value, valueBuffer.Restart().AddTime(timestampMs));
        return valueBuffer.WrittenSpan;
    }

    protected OptionalBytes EncodeBytes(OptionalBytes value, long timestampMs) =>
        value.HasValue ? valueBuffer.Restart().AddTime(timestampMs).AddBytes(value.Bytes).WrittenSpan : default(OptionalBytes);

    protected bool TryDecode(OptionalBytes row, [MaybeNullWhen(false)] out TValue value, out long timestampMs)
    {
        if (row.Bytes.IsEmpty)
        {
            (value, timestampMs) = (default, -1);
            return false;
        }

        (value, timestampMs) = (ValueSerde.Deserialize(row.Bytes[StoreBytes.TimeSize..]), StoreBytes.ReadTime(row.Bytes));
        return true;
    }

    protected StoreEntry<TEntryKey, TValue> EntryOf<TEntryKey>(TEntryKey key, ReadOnlySpan<byte> row) =>
        new(key, ValueSerde.Deserialize(row[StoreBytes.TimeSize..]), StoreBytes.ReadTime(row));
}
