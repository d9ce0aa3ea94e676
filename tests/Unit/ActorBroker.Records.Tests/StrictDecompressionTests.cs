using System.Buffers.Binary;

namespace ActorBroker.Records.Tests;

/// <summary>Produced batches must be readable by Kafka's Java consumer. Stored batches stay readable regardless.</summary>
public sealed class StrictDecompressionTests
{
    private const int HeaderSize = 61;

    private static readonly byte[] Plain = Batches.Of(new BatchProperties(), (Batches.Now, null, new string('v', 2_000)));
    private static readonly byte[] Content = Plain[HeaderSize..];

    [Theory]
    [InlineData(0, false)] // 1 KiB, smaller than the block
    [InlineData(1 << 3, true)]
    [InlineData(17 << 3, true)] // 128 MiB
    [InlineData((17 << 3) + 1, false)]
    [InlineData(18 << 3, false)]
    public void Every_zstd_frame_needs_a_window_that_streaming_decoders_accept(byte window, bool isAccepted)
    {
        Check(CompressionCodec.Zstd, ZstdFrameOf(Content, window), isAccepted);
        Check(CompressionCodec.Zstd, [.. ZstdFrameOf(Content[..9], 0), .. ZstdFrameOf(Content[9..], window)], isAccepted);
    }

    [Theory]
    [InlineData(1, 0, true)]
    [InlineData(2, 2, true)]
    [InlineData(1 << 24, 1 << 24, true)] // little-endian
    [InlineData(0, 1, false)]
    [InlineData(-1, 1, false)]
    public void Only_a_concatenated_snappy_stream_needs_a_positive_version(int version, int compatibleVersion, bool isAccepted)
    {
        var payload = Compress(CompressionCodec.Snappy, Content);
        BinaryPrimitives.WriteInt32BigEndian(payload.AsSpan(8), version);
        BinaryPrimitives.WriteInt32BigEndian(payload.AsSpan(12), compatibleVersion);

        Check(CompressionCodec.Snappy, payload, isAccepted: true);
        Check(CompressionCodec.Snappy, [.. Compress(CompressionCodec.Snappy, []), .. payload], isAccepted);
    }

    [Fact]
    public void An_empty_lz4_block_must_be_the_last_block()
    {
        var frame = Compress(CompressionCodec.Lz4, Content);

        Check(CompressionCodec.Lz4, [.. frame[..7], 0, 0, 0, 0x80, .. frame[7..]], isAccepted: false);
        Assert.False(IsAccepted(CompressionCodec.Lz4, [.. frame[..7], 1, 0, 0, 0, 0, .. frame[7..]]));
        Check(CompressionCodec.Lz4, [.. frame[..^4], 0, 0, 0, 0x80, .. frame[^4..]], isAccepted: true);
    }

    [Fact]
    public void Gzip_may_have_several_members_and_padding_but_no_truncated_member()
    {
        byte[] members = [.. Gzip(Content[..9]), .. Gzip([]), .. Gzip(Content[9..])];

        Check(CompressionCodec.Gzip, members, isAccepted: true);
        Check(CompressionCodec.Gzip, [.. members, .. Gzip([])], isAccepted: true);
        Check(CompressionCodec.Gzip, [.. members, 0, 0, 0], isAccepted: true);
        Assert.All(Enumerable.Range(1, members.Length), cut => Assert.False(IsAccepted(CompressionCodec.Gzip, members[..^cut])));
    }

    [Fact]
    public void A_gzip_member_may_end_anywhere_around_the_end_of_the_decoders_buffer()
    {
        var first = Gzip(Content[..9]);
        first[3] = 8; // FNAME
        foreach (var nameLength in Enumerable.Range(8_080, 120))
        {
            byte[] named = [.. first[..10], .. Enumerable.Repeat((byte)'n', nameLength), 0, .. first[10..]];
            Check(CompressionCodec.Gzip, [.. named, .. Gzip(Content[9..])], isAccepted: true);
        }
    }

    private static void Check(CompressionCodec codec, byte[] payload, bool isAccepted)
    {
        Assert.Equal(isAccepted, IsAccepted(codec, payload));
        using var stored = new PooledBytes();
        Assert.Equal(RecordsProblem.None, Compression.Decompress(codec, 2, payload, 1 << 20, stored));
        Assert.Equal(Content, stored.Span.ToArray());
    }

    private static bool IsAccepted(CompressionCodec codec, byte[] payload)
    {
        var batch = Batches.Patched([.. Plain[..HeaderSize], .. payload], bytes =>
        {
            BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(8), bytes.Length - 12);
            bytes[22] = (byte)codec;
        });
        using var result = BatchValidator.Validate(batch, new ValidationOptions { NowMs = Batches.Now });
        return result.IsValid;
    }

    private static byte[] ZstdFrameOf(byte[] raw, byte window) =>
        [0x28, 0xB5, 0x2F, 0xFD, 0, window, (byte)((raw.Length << 3) | 1), (byte)(raw.Length >> 5), 0, .. raw];

    private static byte[] Gzip(byte[] content) => Compress(CompressionCodec.Gzip, content);

    private static byte[] Compress(CompressionCodec codec, byte[] content)
    {
        using var compressed = new PooledBytes();
        Assert.Equal(RecordsProblem.None, Compression.Compress(codec, null, 2, content, compressed));
        return compressed.Span.ToArray();
    }
}
