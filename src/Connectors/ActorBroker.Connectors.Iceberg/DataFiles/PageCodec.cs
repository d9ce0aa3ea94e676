using ActorBroker.Records;

namespace ActorBroker.Connectors.Iceberg.DataFiles;

/// <param name="Id">Parquet's CompressionCodec.</param>
/// <param name="Level">The compression level, or null for the codec's default.</param>
internal sealed record PageCodec(int Id, int? Level = null)
{
    public const string Property = "write.parquet.compression-codec";
    public const string LevelProperty = "write.parquet.compression-level";

    private const int Uncompressed = 0, Snappy = 1, Gzip = 2, Zstd = 6;
    private const byte Magic = 2;

    // Both have the same framing in Parquet as in a record batch.
    private CompressionCodec BatchCodec => Id switch
    {
        Gzip => CompressionCodec.Gzip,
        Zstd => CompressionCodec.Zstd,
        _ => throw new NotSupportedException("Its codec is not zstd, gzip or snappy."),
    };

    /// <exception cref="NotSupportedException">The codec is unknown.</exception>
    public static PageCodec Parse(string? name, string? level) => new(name?.ToUpperInvariant() switch
    {
        null or "ZSTD" => Zstd,
        "GZIP" => Gzip,
        "SNAPPY" => Snappy,
        "UNCOMPRESSED" or "NONE" => Uncompressed,
        _ => throw new NotSupportedException(
            $"The codec {name} is not supported. Set iceberg.tables.write-props.{Property} to zstd, gzip, snappy or uncompressed."),
    }, int.TryParse(level, out var number) ? number : null);

    public byte[] Compress(ReadOnlySpan<byte> page)
    {
        if (Id is Uncompressed or Snappy)
        {
            return Id == Snappy ? Snappier.Snappy.CompressToArray(page) : page.ToArray();
        }

        using var output = new PooledBytes();
        return Result(Compression.Compress(BatchCodec, Level, Magic, page, output), output);
    }

    public byte[] Decompress(ReadOnlySpan<byte> page, int size)
    {
        if (Id is Uncompressed or Snappy)
        {
            return Id == Snappy ? Snappier.Snappy.DecompressToArray(page) : page.ToArray();
        }

        using var output = new PooledBytes();
        return Result(Compression.Decompress(BatchCodec, Magic, page, size, output), output);
    }

    private byte[] Result(RecordsProblem problem, PooledBytes output) =>
        problem == default ? output.Span.ToArray() : throw new InvalidDataException($"The codec {BatchCodec} failed: {problem}.");
}
