using System.Buffers.Text;
using System.Net.Security;
using System.Security.Cryptography;
using System.Text;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Sasl;

namespace ActorBroker.Fuzz.Logins;

/// <summary>What strangers say to get in: all of it is well-formed, and none of it is right.</summary>
internal sealed class LoginCorpus
{
    private const string Good = "{\"sub\":\"watch\",\"iat\":1,\"exp\":99999999999}";
    private readonly Dictionary<string, byte[][]> tokens;
    private readonly byte[][] versions = [.. new short[] { 0, 3, 4, 99 }.Select(static version => Frame(new ApiVersionsRequest { ClientSoftwareName = "x", ClientSoftwareVersion = "1" }, Math.Min(version, (short)4), version))];
    private readonly Corpus requests;

    /// <param name="overheard">The tokens of somebody's login with SCRAM.</param>
    /// <param name="requests">Of clients who are in.</param>
    /// <param name="stranger">For a client with TLS.</param>
    public LoginCorpus(IReadOnlyList<byte[]> overheard, Corpus requests, SslClientAuthenticationOptions stranger)
    {
        this.requests = requests;
        byte[][] scram = [.. overheard, Text("n,,n=watch,r=abc"), Text("n,,n=nobody,r=abc"), Text("n,a=admin,n=watch,r=abc"), Text("n,,n=watch,r=abc,tokenauth=true"), Text($"c=biws,r=abc,p={Convert.ToBase64String(new byte[32])}")];
        tokens = new()
        {
            [SaslMechanisms.Plain] = [Text("\0watch\0guess"), Text("\0nobody\0guess"), Text("watch\0watch\0"), Text("watch\0nobody\0guess"), Text("\0\0"), new byte[1000]],
            [SaslMechanisms.ScramSha256] = scram,
            [SaslMechanisms.ScramSha512] = scram,
            [SaslMechanisms.OAuthBearer] = [.. Forged().Select(static token => Text($"n,,\u0001auth=Bearer {token}\u0001\u0001")), [1]],
        };
        using var said = new MemoryStream();
        using var client = new SslStream(said);
        try
        {
            client.AuthenticateAsClient(stranger);
        }
        catch (IOException)
        {
            // Nobody answers; what it said first is all that is wanted.
        }

        ClientHello = said.ToArray();
    }

    public static IReadOnlyList<string> Mechanisms { get; } = [SaslMechanisms.Plain, SaslMechanisms.ScramSha256, SaslMechanisms.ScramSha512, SaslMechanisms.OAuthBearer];

    /// <summary>The first record of a client with TLS.</summary>
    public byte[] ClientHello { get; }

    /// <summary>What one client says: a login as it should be, or parts of logins and requests in any order.</summary>
    public IEnumerable<byte[]> Script(Random random)
    {
        var mechanism = Mechanisms[random.Next(Mechanisms.Count)];
        if (random.Next(3) == 0)
        {
            return [.. Enumerable.Range(0, random.Next(1, 6)).Select(_ => random.Next(4) switch
            {
                0 => Of(versions, random),
                1 => Handshake(mechanism, random),
                2 => Token(mechanism, isRaw: random.Next(2) == 0, random),
                _ => requests.Pick(random),
            })];
        }

        var isRaw = random.Next(4) == 0;
        return [.. random.Next(2) == 0 ? [Of(versions, random)] : Array.Empty<byte[]>(), Frame(new SaslHandshakeRequest { Mechanism = mechanism }, (short)(isRaw ? 0 : 1)), Token(mechanism, isRaw, random), Token(mechanism, isRaw, random)];
    }

    public static byte[] Frame(IApiRequest request, short version, short? said = null, int correlationId = 1)
    {
        using var writer = new ProtocolWriter();
        ProtocolFrames.WriteRequest(writer, request, version, correlationId, "fuzz");
        var frame = writer.ToArray();
        System.Buffers.Binary.BinaryPrimitives.WriteInt16BigEndian(frame.AsSpan(6), said ?? version);
        return frame;
    }

    private static byte[] Handshake(string mechanism, Random random) => Frame(new SaslHandshakeRequest { Mechanism = random.Next(5) == 0 ? "GSSAPI" : mechanism }, (short)random.Next(2));

    private static byte[] Text(string text) => Encoding.UTF8.GetBytes(text);

    private static byte[] Of(byte[][] frames, Random random) => frames[random.Next(frames.Length)];

    /// <summary>Without a signature, with one of nobody's, and with one by what everybody knows.</summary>
    private static IEnumerable<string> Forged()
    {
        yield return $"{Part("{\"alg\":\"none\"}")}.{Part(Good)}.";
        foreach (var algorithm in new[] { "RS256", "HS256", "ES256", "none" })
        {
            yield return $"{Part($"{{\"alg\":\"{algorithm}\",\"kid\":\"k1\"}}")}.{Part(Good)}.{Base64Url.EncodeToString(RandomNumberGenerator.GetBytes(256))}";
        }

        static string Part(string json) => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(json));
    }

    private byte[] Token(string mechanism, bool isRaw, Random random)
    {
        var token = Of(tokens[mechanism], random);
        if (!isRaw)
        {
            return Frame(new SaslAuthenticateRequest { AuthBytes = token }, (short)random.Next(3));
        }

        using var writer = new ProtocolWriter();
        writer.WriteBytes(token, compact: false);
        return writer.ToArray();
    }
}
