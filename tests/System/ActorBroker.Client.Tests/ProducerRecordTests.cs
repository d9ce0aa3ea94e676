using ActorBroker.Records;

namespace ActorBroker.Client.Tests;

public sealed class ProducerRecordTests
{
    [Fact]
    public void A_missing_key_or_value_is_null_and_not_empty()
    {
        Assert.Null(new ProducerRecord("t", null, "v").Key);
        Assert.Null(new ProducerRecord("t", "k", null).Value);
        Assert.Equal(0, new ProducerRecord("t", "", "v").Key?.Length);
    }

    [Fact]
    public void A_null_array_is_null_next_to_any_other_argument()
    {
        byte[]? none = null;
        ReadOnlyMemory<byte> memory = new byte[1];

        Assert.Equal((null, null), Lengths(new("t", none, none)));
        Assert.Equal((1, null), Lengths(new("t", new byte[1], none, 3)));
        Assert.Equal((1, null), Lengths(new("t", memory, none)));
        Assert.Equal((null, 1), Lengths(new("t", none, new ArraySegment<byte>(new byte[1]))));
        Assert.Equal((null, null), Lengths(new(Topic: "t", Value: none, Key: null, TimestampMs: 5)));
        Assert.Null(new RecordHeader("h", none).Value);
        Assert.Null(new RecordHeader(Key: "h", Value: none).Value);
    }

    [Fact]
    public void Empty_bytes_stay_empty()
    {
        Assert.Equal((0, 0), Lengths(new("t", Array.Empty<byte>(), ReadOnlyMemory<byte>.Empty)));
        Assert.Equal((0, 0), Lengths(new("t", Memory<byte>.Empty, [])));
        Assert.Equal((null, 0), Lengths(new ProducerRecord("t", null, null) with { Value = ReadOnlyMemory<byte>.Empty }));
        Assert.Equal(0, new RecordHeader("h", ReadOnlyMemory<byte>.Empty).Value?.Length);
    }

    [Fact]
    public void Untyped_arguments_select_one_constructor()
    {
        ReadOnlyMemory<byte>? memory = new byte[1];

        Assert.Equal((null, null), Lengths(new("t", null, null)));
        Assert.Equal((null, null), Lengths(new("t", default, default)));
        Assert.Equal((null, null), Lengths(new("t", null, default, Partition: 1)));
        Assert.Equal((null, 1), Lengths(new("t", null, memory)));
        Assert.Equal((1, null), Lengths(new("t", memory, default)));
        Assert.Equal(new("t", memory, memory, 1, 2), new ProducerRecord("t", null, null, 1, 2) with { Key = memory, Value = memory });
        Assert.Equal(new RecordHeader("h", null), new RecordHeader("h", default));
    }

    private static (int? Key, int? Value) Lengths(ProducerRecord record) => (record.Key?.Length, record.Value?.Length);
}
