using System.Buffers.Binary;
using System.Text;
using ActorBroker.Model;

namespace ActorBroker.Coordination.Groups;

/// <summary>Reads and writes a classic consumer's assignment: a version, the partitions by topic, and user data.</summary>
internal static class AssignmentBytes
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
    public static ReadOnlyMemory<byte> Remove(ReadOnlyMemory<byte> assignment, PartitionSelection removed)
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
