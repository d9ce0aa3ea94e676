namespace ActorBroker.Records;

/// <summary>Gathers messages of magic 0 or 1 and writes them as the compressed set of one wrapper message.</summary>
internal ref struct MessageSetBuilder(byte magic, TimestampType timestampType) : IDisposable
{
    private readonly PooledBytes set = new();
    private long first = -1;
    private long last = -1;
    private long maxTimestamp = RecordBatch.NoTimestamp;

    public int Count { get; private set; }

    /// <summary>Adds a record at its own offset, which must be above that of the one before.</summary>
    public void Append(in Record record)
    {
        if (Count++ == 0)
        {
            first = record.Offset;
        }

        last = record.Offset;
        maxTimestamp = Math.Max(maxTimestamp, record.Timestamp);
        // Inner offsets of magic 1 count from the first one; the wrapper has the last one's.
        MessageSetWriter.Append(
            set, magic, magic == 0 ? record.Offset : record.Offset - first, CompressionCodec.None, timestampType, record.Timestamp, record.Key, record.Value);
    }

    /// <summary>Appends the wrapper; nothing when there is no message.</summary>
    public readonly RecordsProblem WriteWrapped(CompressionCodec codec, PooledBytes destination)
    {
        if (Count == 0)
        {
            return RecordsProblem.None;
        }

        using var compressed = new PooledBytes();
        var problem = Compression.Compress(codec, null, magic, set.Span, compressed);
        if (problem == RecordsProblem.None)
        {
            MessageSetWriter.Append(destination, magic, last, codec, timestampType, maxTimestamp, default, (ReadOnlySpan<byte>)compressed.Span);
        }

        return problem;
    }

    public readonly void Dispose() => set.Dispose();
}
