namespace ActorBroker.Records;

/// <summary>Walks an uncompressed record array (magic 2) without allocating. Ends early at the first record that does not fit its own
/// lengths; ask <see cref="Problem"/> afterwards.</summary>
public ref struct RecordEnumerator
{
    private readonly ReadOnlySpan<byte> bytes;
    private readonly long baseOffset;
    private readonly long baseTimestamp;
    private readonly long appendTime;
    private readonly bool hasAppendTime;
    private int remaining;
    private int next;
    private Record current;

    /// <param name="records">The record array, uncompressed.</param>
    /// <param name="batch">The batch that it belongs to: count, offsets and timestamps count from its header.</param>
    public RecordEnumerator(ReadOnlySpan<byte> records, RecordBatchView batch)
    {
        bytes = records;
        remaining = batch.RecordCount;
        baseOffset = batch.BaseOffset;
        baseTimestamp = batch.BaseTimestamp;
        hasAppendTime = batch.TimestampType == TimestampType.LogAppendTime;
        appendTime = batch.MaxTimestamp;
    }

    public readonly Record Current => current;

    /// <summary>Malformed when the walk ended before the count was reached, or when bytes are left after it.</summary>
    public RecordsProblem Problem { get; private set; }

    public readonly RecordEnumerator GetEnumerator() => this;

    public bool MoveNext()
    {
        if (remaining > 0 && Problem == RecordsProblem.None)
        {
            if (TryReadOne())
            {
                remaining--;
                return true;
            }
            Problem = RecordsProblem.Malformed;
        }
        else if (next != bytes.Length)
        {
            Problem = RecordsProblem.Malformed;
        }

        current = default;
        return false;
    }

    internal static bool TryReadOptional(ReadOnlySpan<byte> bytes, scoped ref int position, out OptionalBytes value)
    {
        value = default;
        if (!Varint.TryRead(bytes, ref position, out var length))
        {
            return false;
        }

        if (length < 0)
        {
            return true;
        }

        if (length > bytes.Length - position)
        {
            return false;
        }

        value = bytes.Slice(position, length);
        position += length;
        return true;
    }

    private bool TryReadOne()
    {
        var start = next;
        if (!Varint.TryRead(bytes, ref next, out var length) || (uint)length > (uint)(bytes.Length - next))
        {
            return false;
        }

        var body = bytes.Slice(next, length);
        var at = 1; // The attributes byte has no meaning yet.
        if (!Varint.TryReadLong(body, ref at, out var timestampDelta)
            || !Varint.TryRead(body, ref at, out var offsetDelta)
            || !TryReadOptional(body, ref at, out var key)
            || !TryReadOptional(body, ref at, out var value)
            || !Varint.TryRead(body, ref at, out var headerCount)
            || headerCount < 0)
        {
            return false;
        }

        var headersAt = at;
        for (var i = 0; i < headerCount; i++)
        {
            if (!RecordHeaders.TryReadOne(body, ref at, out _))
            {
                return false;
            }
        }
        if (at != body.Length)
        {
            return false;
        }

        next += length;
        current = new Record(baseOffset + offsetDelta, hasAppendTime ? appendTime : baseTimestamp + timestampDelta,
            key, value, headerCount, body[headersAt..], next - start);
        return true;
    }
}
