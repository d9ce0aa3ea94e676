using System.Buffers;

namespace ActorBroker.Streams;

/// <summary>What table operators exchange.</summary>
/// <param name="Old">The previous value, if a downstream operator requires it.</param>
/// <param name="IsSuperseded">Whether a versioned store already has a later version of the key.</param>
internal readonly record struct TableChange<T>(Maybe<T> New, Maybe<T> Old = default, bool IsSuperseded = false);

/// <summary>The value format of a regrouped table's repartition topic. The last byte indicates which values precede it.</summary>
internal sealed class TableChangeSerde<T>(Serde<T> inner) : Serde<TableChange<T>>
{
    private const byte OnlyOld = 0;
    private const byte OnlyNew = 1;
    private const byte Both = 2;

    public override Serde<TableChange<T>> ForTopic(string topic, bool isKey) => new TableChangeSerde<T>(inner.ForTopic(topic, isKey));

    internal override Serde<TableChange<T>> ForState() => new TableChangeSerde<T>(inner.ForState());

    public override void Serialize(TableChange<T> value, IBufferWriter<byte> output)
    {
        if (!value.New.HasValue || !value.Old.HasValue)
        {
            inner.Serialize(value.New.HasValue ? value.New.Value : value.Old.Value, output);
            output.PutByte(value.New.HasValue ? OnlyNew : OnlyOld);
            return;
        }

        var added = inner.Serialize(value.New.Value);
        var zigzag = added.Length << 1;
        for (; zigzag >= 0x80; zigzag >>= 7)
        {
            output.PutByte(zigzag | 0x80);
        }

        output.PutByte(zigzag);
        output.Write(added);
        inner.Serialize(value.Old.Value, output);
        output.PutByte(Both);
    }

    public override TableChange<T> Deserialize(ReadOnlySpan<byte> bytes) => bytes switch
    {
        [.. var value, OnlyOld] => new(default, new(inner.Deserialize(value))),
        [.. var value, OnlyNew] => new(new(inner.Deserialize(value))),
        [.. var values, Both] => ReadBoth(values),
        _ => throw new FormatException("A change of a regrouped table must end with the byte 0, 1 or 2."),
    };

    private TableChange<T> ReadBoth(ReadOnlySpan<byte> bytes)
    {
        var varint = bytes.TakeBytes(bytes.IndexOfAnyInRange((byte)0, (byte)0x7f) + 1);
        var zigzag = 0;
        for (var i = 0; i < varint.Length; i++)
        {
            zigzag |= (varint[i] & 0x7f) << (7 * i);
        }

        return new(new(inner.Deserialize(bytes.TakeBytes(zigzag >> 1))), new(inner.Deserialize(bytes)));
    }
}
