using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using ActorBroker.Harness;

namespace ActorBroker.Fuzz.Nodes;

/// <summary>The port of links, over which nodes push batches: frames of a size, a kind and a body, at first those of the handshake. Written from the formats.</summary>
internal sealed class LinkProtocol : INodeProtocol
{
    private const uint Magic = 0x4B4E4C41;
    private const short Version = 2;

    /// <summary>Nodes that there are not: several, since a node has one connection to each other and closes an earlier one.</summary>
    private const int FirstStranger = 90;
    private const int Strangers = 16;

    private const int CreditBytes = 1 << 20;
    private const int NonceBytes = 16;
    private const int IdentityBytes = 32 + NonceBytes;
    private const int ProofBytes = 32;
    private const int MessagesOfEach = 20;
    private const int PartitionBytes = 20;

    /// <summary>After the handshake: each kind with the bytes of its fields behind the partition and the stream, if it is of one.</summary>
    private static readonly (char Kind, int FieldBytes, bool IsOfStream)[] Kinds =
        [('P', 45, true), ('A', 17, true), ('F', 4, true), ('S', 48, true), ('T', 9, true), ('R', 5, true), ('Q', 32, false), ('W', 12, false)];

    private readonly NodeSecrets secrets;

    public LinkProtocol(NodeSecrets secrets, Random random)
    {
        this.secrets = secrets;
        var hello = Hello(secrets.Node, random);
        Greetings =
        [
            Frame('H', hello), Frame('H', hello), Frame('H', Hello(secrets.Node + 1, random)), Frame('C', Some(random, IdentityBytes)),
            Frame('V', Some(random, ProofBytes)), Frame('O', Some(random, ProofBytes)), Frame('X', "no"u8), Frame('K', []),
        ];
        Messages =
        [
            .. Kinds.SelectMany(kind => Enumerable.Range(0, MessagesOfEach).Select(_ => Message(kind.Kind, kind.FieldBytes, kind.IsOfStream, random))),
            Frame('K', []), Frame('C', [1, 0, 0, 0, 0, 0, 0, 0]), Frame('C', Some(random, 8)), Frame('H', hello), Frame('?', Some(random, 20)),
        ];
    }

    public IReadOnlyList<byte[]> Greetings { get; }

    public IReadOnlyList<byte[]> Messages { get; }

    public bool Enter(WireConnection connection)
    {
        var hello = Hello(secrets.Node, Random.Shared);
        connection.SendRaw(Frame('H', hello));
        var challenge = NodeFrames.Receive(connection);
        if (challenge.Length != 1 + IdentityBytes || challenge[0] != 'C')
        {
            return false;
        }

        connection.SendRaw(Frame('V', HMACSHA256.HashData(Encoding.UTF8.GetBytes(secrets.Cookie), (byte[])[.. "client"u8, .. hello, .. challenge.AsSpan(1, IdentityBytes)])));
        return NodeFrames.Receive(connection) is [(byte)'O', ..];
    }

    public byte[] Opening(Random random) => [];

    /// <summary>A message for a replica that is not there, of a stream whose leader is the stranger: the node has to answer some of them.</summary>
    private byte[] Message(char kind, int fieldBytes, bool isOfStream, Random random)
    {
        var stream = new byte[36];
        BinaryPrimitives.WriteInt32LittleEndian(stream, random.Next(9));
        BinaryPrimitives.WriteInt32LittleEndian(stream.AsSpan(4), FirstStranger + random.Next(Strangers));
        BinaryPrimitives.WriteInt32LittleEndian(stream.AsSpan(16), secrets.Node);
        var fields = new byte[fieldBytes];
        for (var at = 0; at + 8 <= fieldBytes; at += 8)
        {
            BinaryPrimitives.WriteInt64LittleEndian(fields.AsSpan(at), random.Next(4) == 0 ? random.NextInt64() : random.Next(1000));
        }

        if (kind == 'P')
        {
            var payload = Some(random, random.Next(2000));
            BinaryPrimitives.WriteInt32LittleEndian(fields.AsSpan(fieldBytes - 5), payload.Length);
            fields = [.. fields, .. payload];
        }

        return Frame(kind, [.. Some(random, PartitionBytes), .. isOfStream ? stream : [], .. fields]);
    }

    private byte[] Hello(int wanted, Random random)
    {
        var hello = new byte[10 + IdentityBytes];
        BinaryPrimitives.WriteUInt32LittleEndian(hello, Magic);
        BinaryPrimitives.WriteInt16LittleEndian(hello.AsSpan(4), Version);
        BinaryPrimitives.WriteInt32LittleEndian(hello.AsSpan(6), wanted);
        BinaryPrimitives.WriteInt32LittleEndian(hello.AsSpan(10), FirstStranger + random.Next(Strangers));
        random.NextBytes(hello.AsSpan(22, 16)); // of the incarnation, which began at time 0
        BinaryPrimitives.WriteInt32LittleEndian(hello.AsSpan(38), CreditBytes);
        random.NextBytes(hello.AsSpan(42, NonceBytes));
        return [.. hello, .. Encoding.UTF8.GetBytes(secrets.ClusterId)];
    }

    private static byte[] Frame(char kind, ReadOnlySpan<byte> body) => NodeFrames.Of([(byte)kind, .. body]);

    private static byte[] Some(Random random, int count)
    {
        var bytes = new byte[count];
        random.NextBytes(bytes);
        return bytes;
    }
}
