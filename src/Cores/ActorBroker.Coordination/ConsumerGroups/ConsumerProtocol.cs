using System.Buffers.Binary;
using System.Text;
using ActorBroker.Model;

namespace ActorBroker.Coordination.ConsumerGroups;

/// <summary>
/// What consumers write into subscriptions and assignments of the classic protocol, as far as a coordinator has to know it to assign to them. Layout of both: int16 version, then fields that later versions
/// only add to. Subscription: topics, user data, owned partitions (from 1), generation (from 2), rack (from 3). Assignment: partitions by topic, user data.
/// </summary>
/// <param name="Owned">By topic name; empty where the version has no place for it.</param>
public sealed record ConsumerSubscription(short Version, IReadOnlyList<string> Topics, IReadOnlyList<TopicPartition> Owned, string? RackId)
{
    /// <summary>Null when the bytes are no subscription.</summary>
    public static ConsumerSubscription? Read(ReadOnlySpan<byte> bytes)
    {
        var reader = new ConsumerProtocolReader(bytes);
        var version = reader.Int16();
        var topics = reader.Strings();
        reader.SkipBytes();
        var owned = version >= 1 ? reader.Partitions() : [];
        if (version >= 2)
        {
            reader.Int32(); // the generation in which the member owned them
        }

        var rack = version >= 3 ? reader.NullableString() : null;
        return reader.IsBroken || version < 0 ? null : new ConsumerSubscription(version, topics, owned, rack);
    }
}

/// <inheritdoc cref="ConsumerSubscription"/>
public static class ConsumerAssignment
{
    /// <param name="hasUserData">Whether there is something in it that only the assignor of the members understands.</param>
    /// <returns>Null when the bytes are no assignment.</returns>
    public static IReadOnlyList<TopicPartition>? Read(ReadOnlySpan<byte> bytes, out bool hasUserData)
    {
        hasUserData = false;
        if (bytes.IsEmpty)
        {
            return []; // the member was not assigned yet
        }

        var reader = new ConsumerProtocolReader(bytes);
        var version = reader.Int16();
        var partitions = reader.Partitions();
        hasUserData = reader.SkipBytes() > 0;
        return reader.IsBroken || version < 0 ? null : partitions;
    }

    /// <param name="version">Of the member's subscription; assignments are the same in all.</param>
    public static byte[] Write(short version, IEnumerable<IGrouping<string, int>> topics)
    {
        using var stream = new MemoryStream();
        var groups = topics.ToList();
        Int16(stream, version);
        Int32(stream, groups.Count);
        foreach (var topic in groups)
        {
            var name = Encoding.UTF8.GetBytes(topic.Key);
            Int16(stream, (short)name.Length);
            stream.Write(name);
            Int32(stream, topic.Count());
            foreach (var partition in topic)
            {
                Int32(stream, partition);
            }
        }

        Int32(stream, -1); // no user data
        return stream.ToArray();
    }

    /// <summary>Returns an assignment without some partitions, and with its user data. Other bytes are returned unchanged.</summary>
    internal static ReadOnlyMemory<byte> Remove(ReadOnlyMemory<byte> assignment, PartitionSelection removed)
    {
        var reader = new ConsumerProtocolReader(assignment.Span);
        var version = reader.Int16();
        var partitions = reader.Partitions();
        if (reader.IsBroken || version < 0 || partitions.RemoveAll(removed.Contains) == 0)
        {
            return assignment;
        }

        var kept = Write(version, partitions.GroupBy(static one => one.Topic, static one => one.Partition));
        return (byte[])[.. kept.AsSpan(..^sizeof(int)), .. reader.Rest];
    }

    private static void Int16(MemoryStream stream, short number)
    {
        Span<byte> bytes = stackalloc byte[sizeof(short)];
        BinaryPrimitives.WriteInt16BigEndian(bytes, number);
        stream.Write(bytes);
    }

    private static void Int32(MemoryStream stream, int number)
    {
        Span<byte> bytes = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(bytes, number);
        stream.Write(bytes);
    }
}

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
