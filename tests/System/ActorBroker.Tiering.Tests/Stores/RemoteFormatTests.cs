using System.Buffers.Binary;
using System.Text;
using ActorBroker.Model;
using ActorBroker.ObjectStorage;
using ActorBroker.Tiering.Format;

namespace ActorBroker.Tiering.Tests.Stores;

public sealed class RemoteFormatTests
{
    private static readonly SegmentKey Key =
        new(new("my-topic", TopicId.ClusterMetadata), 3, new(10), Guid.Parse("00112233445566778899aabbccddeeff"));

    private static readonly byte[] Frozen = Convert.FromHexString(
        "4142534d0100000000112233445566778899aabbccddeeff030000000a0000000000000014000000000000000500000000000000e803000000000000"
        + "07000000000000000200000064000000000000000900000001000000000000000000000064000000090000001400000000000000e803000000000000"
        + "01000000010000000a000000000000000100000007000000000000000b000000000000000c000000000000000d00000000000000e882c4a8");

    [Fact]
    public void Keys_are_frozen_and_foreign_keys_are_ignored()
    {
        Assert.Equal("my-topic-AAAAAAAAAAAAAAAAAAAAAQ/3/00000000000000000010-00112233445566778899aabbccddeeff.log", Key.Log);
        Assert.Equal(Key, SegmentKey.Parse(Key.Manifest));
        Assert.Null(SegmentKey.Parse(Key.Topic.OffsetsOf(3)));
        Assert.Null(TopicKey.Parse("backup-of.the.old.cluster.2026/"));
        Assert.Null(TopicKey.Parse("x-" + new string('z', 22) + "/"));
        Assert.InRange((Key.Topic with { Name = new('x', 249) }).Folder.Length, 1, 255);
    }

    [Fact]
    public void The_segment_manifest_is_frozen()
    {
        var manifest = SegmentManifestCodec.Decode(Key, Frozen);
        Assert.Equal((20, 5, 1000), (manifest.NextOffset.Value, manifest.LogStartOffset.Value, manifest.MaxTimestamp));
        Assert.Equal((7, 2, 100, 9u), (manifest.MaxProducerId, manifest.LeaderEpoch.Value, manifest.Size, manifest.Crc));
        Assert.Equal(new(0, 100, 9, new(20), 1000), Assert.Single(manifest.Chunks));
        Assert.Equal(new(new(1), new(10)), Assert.Single(manifest.Epochs));
        Assert.Equal(new(new(7), new(11), new(12), new(13)), Assert.Single(manifest.Aborted));
        Assert.Equal(Frozen, SegmentManifestCodec.Encode(Key, manifest));
    }

    [Fact]
    public void A_changed_truncated_or_misplaced_manifest_is_rejected()
    {
        for (var at = 0; at < Frozen.Length; at++)
        {
            byte[] changed = [.. Frozen];
            changed[at] ^= 1;
            Assert.Throws<CorruptObjectException>(() => SegmentManifestCodec.Decode(Key, changed));
            Assert.Throws<CorruptObjectException>(() => SegmentManifestCodec.Decode(Key, Frozen[..at]));
        }

        Assert.Throws<CorruptObjectException>(() => SegmentManifestCodec.Decode(Key with { Partition = 4 }, Frozen));
        var withoutChunks = SegmentManifestCodec.Encode(Key, SegmentManifestCodec.Decode(Key, Frozen) with { Chunks = [] });
        Assert.Throws<CorruptObjectException>(() => SegmentManifestCodec.Decode(Key, withoutChunks));
    }

    [Fact]
    public void Documents_are_frozen_and_checksummed()
    {
        const string Text = """{"version":1,"crc":2320195475,"content":"""
            + """{"name":"t","clusterId":"c","partitions":2,"replicationFactor":3,"configs":{"a":"\u003C"}}}""";
        var type = ArchiveJson.Default.TopicManifest;
        TopicManifest Decode(string text) => DocumentEnvelope.Decode("key", Encoding.UTF8.GetBytes(text), type);

        Assert.Equal(Text, Encoding.UTF8.GetString(DocumentEnvelope.Encode(Decode(Text), type)));
        Assert.All([Text.Replace(":2,", ":1,"), Text[..^1], "{}", "null"], bad => Assert.Throws<CorruptObjectException>(() => Decode(bad)));
    }

    [Fact]
    public void Chunks_hold_whole_batches_and_a_large_batch_is_one_chunk()
    {
        var manifest = Index(Batches(400, 400, 400, 5000, 400));
        Assert.Equal([(12, 1), (13, 2), (14, 3), (15, 4)], manifest.Chunks.Select(static one => (one.NextOffset.Value, one.MaxTimestamp)));
        Assert.Equal(104, manifest.MaxProducerId);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(9)]
    [InlineData(700)]
    public void A_damaged_offset_length_or_record_is_never_uploaded(int position)
    {
        var bytes = Batches(400, 400);
        bytes[position] ^= 1;
        Assert.Throws<InvalidDataException>(() => Index(bytes));
    }

    private static byte[] Batches(params int[] sizes) => [.. sizes.SelectMany(static (size, index) =>
    {
        var batch = TestBatch.Build([new byte[size]], 100 + index, 0, 0, timestampMs: index);
        BinaryPrimitives.WriteInt64BigEndian(batch, Key.BaseOffset.Value + index);
        return batch;
    })];

    private static SegmentManifest Index(byte[] bytes) => new SegmentIndexer(Key, new()
    {
        Size = bytes.Length,
        Read = ObjectContent.Of(bytes).Read,
        NextOffset = new(20),
        MaxTimestamp = 0,
        LeaderEpoch = default,
        LogStartOffset = default,
        Epochs = [],
        Aborted = [],
    }, chunkBytes: 1000).Build(default);
}
