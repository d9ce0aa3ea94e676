namespace ActorBroker.Streams;

/// <summary>The settings of one suppression.</summary>
/// <param name="WindowEnd">Returns a key's buffer time if results wait for their window to close; otherwise null.</param>
internal sealed record SuppressPlan<TKey, TValue>(
    StoreDefinition Store, Serde<TKey> Keys, Serde<TValue> Values, long DelayMs, SuppressionLimit? Limit, Func<TKey, long>? WindowEnd)
{
    /// <summary>Gets whether the keys are sessions, whose results Java buffers without an old value.</summary>
    public bool HasSessions { get; init; }

    public Func<TValue>? Seed { get; init; }

    public (Serde<TKey> Keys, Serde<TValue> Values) SerdesFor(ProcessorContext context)
    {
        var topic = Store.Changelog.Resolve(context.ApplicationId);
        return (Keys.ForState().ForTopic(topic, isKey: true), Values.ForState().ForTopic(topic, isKey: false));
    }

    /// <summary>Returns a lookup that hides the updates which are still buffered.</summary>
    public RowLookup<TKey, TValue> OpenLookup(ProcessorContext context, RowLookup<TKey, TValue> parent)
    {
        var buffer = SuppressBuffer.Of(context, Store.Name);
        var (keys, values) = SerdesFor(context);
        return (key, _) => buffer.Find(keys.Serialize(key)) is { } entry ? new(values.ValueOrNull(entry.Prior), 0) : parent(key);
    }
}

internal sealed class SuppressProcessor<TKey, TValue>(SuppressPlan<TKey, TValue> plan, TablePlan result)
    : StreamProcessor<TKey, TableChange<TValue>, TKey, TableChange<TValue>>
{
    private SuppressBuffer buffer = null!;
    private HeldOrigins origins = null!;
    private OperatorClock clock = null!;
    private Serde<TKey> keys = null!;
    private Serde<TValue> values = null!;
    private byte[]? missingOldValue;

    private bool IsFull => buffer.Count > plan.Limit?.MaxRecords || buffer.SizeBytes > plan.Limit?.MaxBytes;

    public override void Initialize()
    {
        buffer = SuppressBuffer.Of(Context, plan.Store.Name);
        origins = HeldOrigins.Of(Context.Host, plan.Store.Name);
        clock = new OperatorClock(Context.Host, Context.Name, plan.DelayMs);
        (keys, values) = plan.SerdesFor(Context);

        // Java logs the seed as a new aggregate's old value. That row never existed, so no operator must read it.
        if (plan.Seed is not null && !result.SendsOldValues && !result.HasLookups)
        {
            missingOldValue = values.BytesOrNull(new(plan.Seed()));
        }
    }

    public override void Process(in StreamRecord<TKey, TableChange<TValue>> record)
    {
        var key = keys.Serialize(record.Key);
        var previous = buffer.Find(key);
        var old = plan.HasSessions && record.Value.New.HasValue ? null : values.BytesOrNull(record.Value.Old) ?? missingOldValue;
        buffer.Put(key, new(record.TimestampMs, Context.Offset, Context.Topic, Context.Partition, DeferredRecord.Copy(record.Headers))
        {
            Prior = previous is null ? old : previous.Prior,
            Old = old,
            New = values.BytesOrNull(record.Value.New),
            BufferTimeMs = previous?.BufferTimeMs ?? plan.WindowEnd?.Invoke(record.Key) ?? record.TimestampMs,
        });
        origins.Hold(key, []);
        AdvanceTime(record.TimestampMs);
        while (IsFull)
        {
            if (!plan.Limit!.EmitEarly)
            {
                throw new StreamsException(
                    $"The buffer of '{Context.Name}' is full, with {buffer.Count} records and {buffer.SizeBytes} bytes. " +
                    "Raise MaxRecords or MaxBytes of its SuppressionLimit.");
            }

            EmitOldest();
        }
    }

    internal override void AdvanceTime(long timeMs)
    {
        clock.Advance(timeMs);
        while (buffer.OldestTimeMs <= clock.CloseTimeMs)
        {
            EmitOldest();
        }
    }

    internal override void PrepareCommit()
    {
        buffer.Save();
        clock.Save();
    }

    private void EmitOldest()
    {
        var (key, entry) = buffer.RemoveOldest();
        using var scope = Context.Host.Resume(origins.Take(key).Input ?? entry.AsInput(key));
        if (entry.New is not null || plan.WindowEnd is null)
        {
            var change = new TableChange<TValue>(values.ValueOrNull(entry.New), values.ValueOrNull(entry.Prior));
            Forward(new(keys.Deserialize(key), change, entry.TimestampMs, entry.Headers));
        }
    }
}
