using System.Buffers.Binary;
using System.Text;
using ActorBroker.Model;

namespace ActorBroker.Coordination.Groups;

/// <summary>Reads as far as the bytes make sense; from there on everything is empty.</summary>
internal ref struct ConsumerProtocolReader(ReadOnlySpan<byte> bytes)
{
    private ReadOnlySpan<byte> rest = bytes;

    public bool IsBroken { get; private set; }

    public readonly ReadOnlySpan<byte> Rest => rest;

    public short Int16() => Take(sizeof(short)) is { Length: > 0 } taken ? BinaryPrimitives.ReadInt16BigEndian(taken) : default;

    public int Int32() => Take(sizeof(int)) is { Length: > 0 } taken ? BinaryPrimitives.ReadInt32BigEndian(taken) : default;

    public string? NullableString()
    {
        var length = Int16();
        var text = length < 0 ? null : Encoding.UTF8.GetString(Take(length));
        IsBroken |= text is not null && !StringLimit.Fits(text); // invalid UTF-8 grows when it is decoded
        return text;
    }

    public List<string> Strings()
    {
        var strings = new List<string>();
        for (var left = Count(); left > 0 && !IsBroken; left--)
        {
            strings.Add(NullableString() ?? "");
        }

        return strings;
    }

    public List<TopicPartition> Partitions()
    {
        var partitions = new List<TopicPartition>();
        for (var topics = Count(); topics > 0 && !IsBroken; topics--)
        {
            var topic = NullableString() ?? "";
            for (var left = Count(); left > 0 && !IsBroken; left--)
            {
                partitions.Add(new TopicPartition(topic, Int32()));
            }
        }

        return partitions;
    }

    /// <returns>How many there were; -1 for null.</returns>
    public int SkipBytes()
    {
        var length = Int32();
        Take(Math.Max(length, 0));
        return length;
    }

    /// <summary>Nothing that is counted here takes less than two bytes.</summary>
    private int Count()
    {
        var count = Int32();
        IsBroken |= count < 0 || count > rest.Length / 2;
        return IsBroken ? 0 : count;
    }

    private ReadOnlySpan<byte> Take(int length)
    {
        if (IsBroken || length > rest.Length)
        {
            IsBroken = true;
            return [];
        }

        var taken = rest[..length];
        rest = rest[length..];
        return taken;
    }
}
