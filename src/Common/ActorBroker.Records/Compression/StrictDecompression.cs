using ZstdSharp;

namespace ActorBroker.Records;

/// <summary>
/// Decompresses produced batches and rejects those that Kafka's Java consumer cannot read, because one such batch stops
/// every consumer at its offset. Stored batches go through <see cref="Compression"/>, which is more lenient.
/// </summary>
internal static class StrictDecompression
{
    /// <summary>The default limit of libzstd's streaming decoder, which consumers do not raise.</summary>
    private const long MaxZstdWindowBytes = 128 << 20;

    /// <summary>The size of the Java consumer's output buffer for zstd.</summary>
    private const int ZstdChunkBytes = 16 << 10;

    /// <param name="destination">Must be empty.</param>
    internal static RecordsProblem Decompress(CompressionCodec codec, ReadOnlySpan<byte> source, int maxBytes, PooledBytes destination) =>
        codec switch
        {
            CompressionCodec.Gzip => GzipCodec.Decompress(source, maxBytes, destination, isStrict: true),
            CompressionCodec.Snappy => SnappyStream.Decompress(source, maxBytes, destination, isStrict: true),
            CompressionCodec.Lz4 =>
                Lz4Frame.Decompress(CodecEngines.Current.Lz4, source, verifyHeader: true, maxBytes, destination, isStrict: true),
            CompressionCodec.Zstd => DecompressZstd(source, maxBytes, destination),
            _ => RecordsProblem.UnsupportedCompression,
        };

    internal static bool HasOversizedZstdWindow(ReadOnlySpan<byte> source) =>
        ZstdFrame.MaximumDecompressed(source, out var windows) >= 0 && windows.Max > MaxZstdWindowBytes;

    private static RecordsProblem DecompressZstd(ReadOnlySpan<byte> source, int maxBytes, PooledBytes destination)
    {
        var problem = ZstdCodec.Decompress(CodecEngines.Current.Zstd, source, maxBytes, destination);
        if (problem != RecordsProblem.None)
        {
            return problem;
        }

        // The single-pass decoder ignores the window. A streaming decoder can only disagree if the content exceeds it.
        ZstdFrame.MaximumDecompressed(source, out var windows);
        return windows.Max <= MaxZstdWindowBytes && (destination.Length <= windows.Min || StreamsTo(source, destination.Span))
            ? RecordsProblem.None
            : RecordsProblem.CorruptCompression;
    }

    private static unsafe bool StreamsTo(ReadOnlySpan<byte> source, ReadOnlySpan<byte> expected)
    {
        Span<byte> chunk = stackalloc byte[ZstdChunkBytes];
        fixed (byte* start = source)
        {
            using var input = new UnmanagedMemoryStream(start, source.Length);
            using var zstd = new DecompressionStream(input);
            try
            {
                while (zstd.Read(chunk) is > 0 and var read)
                {
                    if (!expected.StartsWith(chunk[..read]))
                    {
                        return false;
                    }

                    expected = expected[read..];
                }

                return expected.IsEmpty;
            }
            catch (Exception error) when (error is ZstdException or EndOfStreamException)
            {
                return false;
            }
        }
    }
}
