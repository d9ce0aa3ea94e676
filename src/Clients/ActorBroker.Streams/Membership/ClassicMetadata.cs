using System.Net;
using System.Security.Cryptography;
using ActorBroker.Client;
using ActorBroker.Coordination.StreamsGroups;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Streams;

/// <summary>The tasks that a member is to have after all hand-overs. Members send it back, since any of them may lead next.</summary>
/// <param name="Generation">The generation in which the assignor computed it.</param>
/// <param name="MemberCount">The size of the group at that time.</param>
internal sealed record ClassicTarget(int Generation, int MemberCount, ThreadAssignment Tasks)
{
    public static ClassicTarget None { get; } = new(0, 0, ThreadAssignment.None);
}

/// <summary>What a member sends to the leader.</summary>
/// <param name="Owned">The tasks that the thread has not closed yet.</param>
/// <param name="Progress">The local state of the member's process.</param>
internal sealed record ClassicSubscription(
    string ProcessId, string? Rack, DnsEndPoint? Endpoint, ThreadAssignment Owned, ClassicTarget Target,
    IReadOnlyDictionary<StreamTaskId, TaskProgress> Progress);

/// <summary>What the leader sends to a member.</summary>
/// <param name="Granted">The tasks that the member may have now.</param>
/// <param name="AcceptableLag">The lag at which the member is to report that a warm-up task has caught up.</param>
/// <param name="Status">Why the group has no tasks; null if it is ready.</param>
internal sealed record ClassicAssignment(
    ThreadAssignment Granted, ClassicTarget Target, long AcceptableLag, StreamsStatus? Status,
    IReadOnlyList<(DnsEndPoint Address, ThreadAssignment Tasks)> Endpoints);

/// <summary>
/// Encodes the messages of a classic group as user data of the consumer protocol, so that tools can describe the group. The
/// layout is in docs/formats/streams-classic-group.md.
/// </summary>
internal static class ClassicMetadata
{
    private const string NamePrefix = "actorbroker-streams-";
    private const byte Version = 1;
    private const short SubscriptionVersion = 2;
    private const short AssignmentVersion = 1;

    /// <summary>Returns a name that includes a hash of the topology, so that the coordinator rejects a member with another one.</summary>
    public static string ProtocolNameOf(StreamsGroupHeartbeatRequest.TopologyData topology)
    {
        using var writer = new ProtocolWriter();
        new StreamsGroupHeartbeatRequest { Topology = topology }.Write(writer, 0);
        return $"{NamePrefix}v{Version}-{Convert.ToHexStringLower(SHA256.HashData(writer.ToArray()), 0, 8)}";
    }

    public static bool IsProtocolName(string name) => name.StartsWith(NamePrefix, StringComparison.Ordinal);

    /// <param name="generation">Makes each subscription differ from the last. A coordinator rebalances only for a change.</param>
    public static byte[] Write(ClassicSubscription member, IEnumerable<string> topics, int generation)
    {
        var data = Encode(writer =>
        {
            writer.Write(member.ProcessId);
            writer.Write(member.Rack ?? "");
            writer.Write(member.Endpoint is not null);
            if (member.Endpoint is not null)
            {
                Write(writer, member.Endpoint);
            }

            Write(writer, member.Owned);
            Write(writer, member.Target);
            WriteList(writer, [.. member.Progress], task =>
            {
                writer.Write7BitEncodedInt(task.Key.Subtopology);
                writer.Write7BitEncodedInt(task.Key.Partition);
                writer.Write7BitEncodedInt64(task.Value.Offset);
                writer.Write7BitEncodedInt64(task.Value.Lag + 1 ?? 0);
            });
        });
        using var outer = new ProtocolWriter();
        outer.WriteInt16(SubscriptionVersion);
        new ConsumerProtocolSubscription { Topics = [.. topics], UserData = data, GenerationId = generation }
            .Write(outer, SubscriptionVersion);
        return outer.ToArray();
    }

    /// <param name="inputs">The input partitions of the active tasks, for tools.</param>
    public static byte[] Write(ClassicAssignment assignment, IEnumerable<TopicPartition> inputs)
    {
        var data = Encode(writer =>
        {
            Write(writer, assignment.Granted);
            Write(writer, assignment.Target);
            writer.Write7BitEncodedInt64(assignment.AcceptableLag);
            writer.Write(assignment.Status is not null);
            if (assignment.Status is not null)
            {
                writer.Write((sbyte)assignment.Status.Code);
                writer.Write(assignment.Status.Detail);
            }

            WriteList(writer, assignment.Endpoints, endpoint =>
            {
                Write(writer, endpoint.Address);
                Write(writer, endpoint.Tasks);
            });
        });
        var topics = inputs.GroupBy(static input => input.Topic, static input => input.Partition)
            .Select(static topic => new ConsumerProtocolAssignment.TopicPartition { Topic = topic.Key, Partitions = [.. topic.Order()] });
        using var outer = new ProtocolWriter();
        outer.WriteInt16(AssignmentVersion);
        new ConsumerProtocolAssignment { AssignedPartitions = [.. topics], UserData = data }.Write(outer, AssignmentVersion);
        return outer.ToArray();
    }

    /// <exception cref="KafkaException">The bytes are not of this protocol.</exception>
    public static ClassicSubscription ReadSubscription(ReadOnlyMemory<byte> bytes) => Decode(
        () =>
        {
            var reader = new ProtocolReader(bytes);
            var (version, message) = (reader.ReadInt16(), new ConsumerProtocolSubscription());
            message.Read(ref reader, Math.Min(version, ConsumerProtocolSubscription.MaxVersion));
            return message.UserData?.ToArray();
        },
        static reader => new ClassicSubscription(
            reader.ReadString(), reader.ReadString() is [_, ..] rack ? rack : null, reader.ReadBoolean() ? ReadEndpoint(reader) : null,
            ReadRoles(reader), ReadTarget(reader), ReadList(reader, ReadProgress).ToDictionary()));

    /// <inheritdoc cref="ReadSubscription"/>
    public static ClassicAssignment ReadAssignment(ReadOnlyMemory<byte> bytes) => Decode(
        () =>
        {
            var reader = new ProtocolReader(bytes);
            var (version, message) = (reader.ReadInt16(), new ConsumerProtocolAssignment());
            message.Read(ref reader, Math.Min(version, ConsumerProtocolAssignment.MaxVersion));
            return message.UserData?.ToArray();
        },
        static reader => new ClassicAssignment(
            ReadRoles(reader), ReadTarget(reader), reader.Read7BitEncodedInt64(),
            reader.ReadBoolean() ? new StreamsStatus((StreamsStatusCode)reader.ReadSByte(), reader.ReadString()) : null,
            ReadList(reader, static reader => (ReadEndpoint(reader), ReadRoles(reader)))));

    private static byte[] Encode(Action<BinaryWriter> write)
    {
        using var stream = new MemoryStream();
        using var writer = new BinaryWriter(stream);
        writer.Write(Version);
        write(writer);
        return stream.ToArray();
    }

    private static T Decode<T>(Func<byte[]?> unwrap, Func<BinaryReader, T> read)
    {
        try
        {
            using var reader = new BinaryReader(new MemoryStream(unwrap() ?? []));
            return reader.ReadByte() == Version ? read(reader) : throw new FormatException("The version is not supported.");
        }
        catch (Exception error) when (error is ProtocolException or IOException or FormatException or ArgumentException)
        {
            throw new KafkaException(
                ErrorCode.InconsistentGroupProtocol, $"the group's metadata is not that of ActorBroker.Streams: {error.Message}", error);
        }
    }

    private static void WriteList<T>(BinaryWriter writer, IReadOnlyList<T> items, Action<T> write)
    {
        writer.Write7BitEncodedInt(items.Count);
        foreach (var item in items)
        {
            write(item);
        }
    }

    private static List<T> ReadList<T>(BinaryReader reader, Func<BinaryReader, T> read)
    {
        var items = new List<T>();
        for (var left = reader.Read7BitEncodedInt(); left > 0; left--)
        {
            items.Add(read(reader));
        }

        return items;
    }

    private static void Write(BinaryWriter writer, DnsEndPoint endpoint)
    {
        writer.Write(endpoint.Host);
        writer.Write7BitEncodedInt(endpoint.Port);
    }

    private static void Write(BinaryWriter writer, ClassicTarget target)
    {
        writer.Write7BitEncodedInt(target.Generation);
        writer.Write7BitEncodedInt(target.MemberCount);
        Write(writer, target.Tasks);
    }

    private static void Write(BinaryWriter writer, ThreadAssignment roles)
    {
        foreach (var tasks in new[] { roles.Active, roles.Standby, roles.Warmup })
        {
            WriteList(writer, [.. tasks.GroupBy(static task => task.Subtopology, static task => task.Partition)], part =>
            {
                writer.Write7BitEncodedInt(part.Key);
                WriteList(writer, [.. part], writer.Write7BitEncodedInt);
            });
        }
    }

    private static DnsEndPoint ReadEndpoint(BinaryReader reader) => new(reader.ReadString(), reader.Read7BitEncodedInt());

    private static ClassicTarget ReadTarget(BinaryReader reader) =>
        new(reader.Read7BitEncodedInt(), reader.Read7BitEncodedInt(), ReadRoles(reader));

    private static ThreadAssignment ReadRoles(BinaryReader reader) => new(ReadTasks(reader), ReadTasks(reader), ReadTasks(reader));

    private static IEnumerable<StreamTaskId> ReadTasks(BinaryReader reader) => ReadList(reader, static reader =>
    {
        var subtopology = reader.Read7BitEncodedInt();
        return ReadList(reader, reader => new StreamTaskId(subtopology, reader.Read7BitEncodedInt()));
    }).SelectMany(static part => part);

    private static KeyValuePair<StreamTaskId, TaskProgress> ReadProgress(BinaryReader reader) => new(
        new StreamTaskId(reader.Read7BitEncodedInt(), reader.Read7BitEncodedInt()),
        new TaskProgress(reader.Read7BitEncodedInt64(), reader.Read7BitEncodedInt64() is > 0 and var lag ? lag - 1 : null));
}
