using System.Collections.Immutable;
using System.Runtime.Serialization;
using ActorBroker.Model;
using Akka.Actor;

namespace ActorBroker.Membership.Bootstrap;

/// <summary>
/// The wire format of a <see cref="MembershipMessage"/>: one byte for the type, then the fields in the encoding of
/// <see cref="BinaryWriter"/>. A list starts with its length. Trailing bytes are ignored, so fields can be added.
/// A uid has its low 32 bits where 1.0.0 reads them, and all 64 bits at the end, where 1.0.0 writes nothing.
/// </summary>
internal static class MembershipCodec
{
    private const byte DowningRequestType = 1;
    private const byte DowningResponseType = 2;
    private const byte MemberListRequestType = 3;
    private const byte UpMembersType = 4;
    private const byte JoinBlockedType = 5;
    private const byte LinkQueryType = 6;
    private const byte LinkReportType = 7;

    public static byte[] Encode(MembershipMessage message)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        switch (message)
        {
            case DowningRequest request:
                writer.Write(DowningRequestType);
                writer.Write((int)request.SenderUid);
                Write(writer, (int)request.Subject.Uid, request.Subject.Address);
                writer.Write(request.IsSenior);
                writer.Write(request.SenderUid);
                writer.Write(request.Subject.Uid);
                writer.Write(request.IsHearsay);
                break;
            case DowningResponse response:
                writer.Write(DowningResponseType);
                Write(writer, (int)response.Subject.Uid, response.Subject.Address);
                writer.Write(response.IsGranted);
                writer.Write(response.Subject.Uid);
                break;
            case MemberListRequest:
                writer.Write(MemberListRequestType);
                break;
            case UpMembers list:
                writer.Write(UpMembersType);
                writer.Write(list.From.Value);
                WriteList(writer, list.Members, member => Write(writer, member.Node.Value, member.Address));
                break;
            case JoinBlocked blocked:
                writer.Write(JoinBlockedType);
                writer.Write(blocked.From.Value);
                WriteList(writer, blocked.Unreachable, node => writer.Write(node.Value));
                break;
            case LinkQuery:
                writer.Write(LinkQueryType);
                break;
            case LinkReport report:
                writer.Write(LinkReportType);
                WriteList(writer, report.Missed, address => Write(writer, address));
                break;
            default:
                throw new ArgumentException($"{message.GetType().Name} has no wire format", nameof(message));
        }

        return bytes.ToArray();
    }

    /// <exception cref="SerializationException">The bytes are not a valid message.</exception>
    public static MembershipMessage Decode(byte[] bytes)
    {
        using var reader = new BinaryReader(new MemoryStream(bytes));
        try
        {
            return reader.ReadByte() switch
            {
                DowningRequestType => ReadRequest(reader),
                DowningResponseType => ReadResponse(reader),
                MemberListRequestType => new MemberListRequest(),
                UpMembersType => new UpMembers(ReadNode(reader), ReadList(reader, static item => (ReadNode(item), ReadAddress(item)))),
                JoinBlockedType => new JoinBlocked(ReadNode(reader), ReadList(reader, ReadNode)),
                LinkQueryType => new LinkQuery(),
                LinkReportType => new LinkReport(ReadList(reader, ReadAddress)),
                var type => throw new SerializationException($"Unknown membership message type {type}"),
            };
        }
        catch (Exception e) when (e is IOException or FormatException)
        {
            throw new SerializationException($"Failed to read a membership message of {bytes.Length} bytes: {e.Message}", e);
        }
    }

    private static void Write(BinaryWriter writer, int id, Address address)
    {
        writer.Write(id);
        Write(writer, address);
    }

    private static void Write(BinaryWriter writer, Address address)
    {
        writer.Write(address.Protocol);
        writer.Write(address.System);
        writer.Write(address.Host!);
        writer.Write((ushort)address.Port!.Value);
    }

    private static void WriteList<T>(BinaryWriter writer, ImmutableArray<T> items, Action<T> write)
    {
        writer.Write(checked((ushort)items.Length));
        foreach (var item in items)
        {
            write(item);
        }
    }

    private static ImmutableArray<T> ReadList<T>(BinaryReader reader, Func<BinaryReader, T> read) =>
        [.. Enumerable.Range(0, reader.ReadUInt16()).Select(_ => read(reader))];

    private static NodeId ReadNode(BinaryReader reader) => new(reader.ReadInt32());

    private static Address ReadAddress(BinaryReader reader) =>
        new(reader.ReadString(), reader.ReadString(), reader.ReadString(), reader.ReadUInt16());

    private static DowningRequest ReadRequest(BinaryReader reader)
    {
        var (senderUid, uid, address, isSenior) = (reader.ReadInt32(), reader.ReadInt32(), ReadAddress(reader), reader.ReadBoolean());
        return HasEnded(reader)
            ? new(senderUid, new(address, uid), isSenior)
            : new(reader.ReadInt64(), new(address, reader.ReadInt64()), isSenior, reader.ReadBoolean());
    }

    private static DowningResponse ReadResponse(BinaryReader reader)
    {
        var (uid, address, isGranted) = (reader.ReadInt32(), ReadAddress(reader), reader.ReadBoolean());
        return new(new(address, HasEnded(reader) ? uid : reader.ReadInt64()), isGranted);
    }

    private static bool HasEnded(BinaryReader reader) => reader.BaseStream.Position == reader.BaseStream.Length;
}
