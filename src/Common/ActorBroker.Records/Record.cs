namespace ActorBroker.Records;

/// <summary>One record seen in place; valid as long as the bytes that it was read from. Records of old message sets look the same and have
/// no headers.</summary>
public readonly ref struct Record
{
    private readonly ReadOnlySpan<byte> headers;

    internal Record(long offset, long timestamp, OptionalBytes key, OptionalBytes value, int headerCount, ReadOnlySpan<byte> headers, int sizeInBytes)
    {
        Offset = offset;
        Timestamp = timestamp;
        Key = key;
        Value = value;
        HeaderCount = headerCount;
        this.headers = headers;
        SizeInBytes = sizeInBytes;
    }

    public long Offset { get; }

    /// <summary>Milliseconds since 1970, the batch's append time where that counts; -1 when the record has none.</summary>
    public long Timestamp { get; }

    public OptionalBytes Key { get; }

    public OptionalBytes Value { get; }

    /// <summary>Bytes in the (uncompressed) batch, the length prefix included.</summary>
    public int SizeInBytes { get; }

    public int HeaderCount { get; }

    /// <summary>Compaction reads a key without a value as "delete".</summary>
    public bool IsTombstone => Key.HasValue && !Value.HasValue;

    public RecordHeaders Headers => new(headers);

    internal ReadOnlySpan<byte> EncodedHeaders => headers;
}

/// <summary>A record header.</summary>
/// <param name="Key">The header name, encoded as UTF-8. It must not be null.</param>
/// <param name="Value">The header value, which may be null.</param>
public readonly record struct RecordHeader(string Key, ReadOnlyMemory<byte>? Value)
{
    /// <summary>Creates a header from an array. A null array is a null value, although C# would convert it to empty memory.</summary>
    public RecordHeader(string Key, byte[]? Value)
        : this(Key, Value is null ? default(ReadOnlyMemory<byte>?) : Value)
    {
    }
}

/// <summary>A header seen in place.</summary>
public readonly ref struct RecordHeaderView
{
    internal RecordHeaderView(ReadOnlySpan<byte> key, OptionalBytes value)
    {
        Key = key;
        Value = value;
    }

    /// <summary>UTF-8 as the producer sent it, not checked.</summary>
    public ReadOnlySpan<byte> Key { get; }

    public OptionalBytes Value { get; }
}

/// <summary>The headers of a record that was read; their structure was checked then.</summary>
public ref struct RecordHeaders
{
    private readonly ReadOnlySpan<byte> bytes;
    private int next;
    private RecordHeaderView current;

    internal RecordHeaders(ReadOnlySpan<byte> bytes) => this.bytes = bytes;

    public readonly RecordHeaderView Current => current;

    public readonly RecordHeaders GetEnumerator() => this;

    public bool MoveNext() => next < bytes.Length && TryReadOne(bytes, ref next, out current);

    internal static bool TryReadOne(ReadOnlySpan<byte> bytes, scoped ref int position, out RecordHeaderView header)
    {
        header = default;
        if (!Varint.TryRead(bytes, ref position, out var keyLength) || (uint)keyLength > (uint)(bytes.Length - position))
        {
            return false;
        }

        var key = bytes.Slice(position, keyLength);
        position += keyLength;
        if (!RecordEnumerator.TryReadOptional(bytes, ref position, out var value))
        {
            return false;
        }

        header = new RecordHeaderView(key, value);
        return true;
    }
}
