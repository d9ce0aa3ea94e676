using System.Buffers.Binary;
using ActorBroker.Harness;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Fuzz.Logins;

/// <summary>
/// One thread that tries to get in through one door after another, with mutated logins, requests, and records of TLS. At the end of each try it asks for something that only those are
/// told who are in.
/// </summary>
internal sealed class LoginAttacker(Doors doors, LoginCorpus corpus, int frames, int seed)
{
    private const int StallMs = 1_000;
    private const int AnswerWaitMs = 10;
    private const int Question = 0x5ec0de;
    private const short QuestionVersion = 2;

    /// <summary>Those that leave the beginning of a record of TLS as it is.</summary>
    private static readonly Mutation[] OfRecords = [Mutation.None, Mutation.FlippedBits, Mutation.RandomBytes, Mutation.Unfinished, Mutation.HugeCount, Mutation.Slow];
    private static readonly Mutation[] Kinds = Enum.GetValues<Mutation>();
    private static readonly byte[] Asking = LoginCorpus.Frame(new ListGroupsRequest(), QuestionVersion, correlationId: Question);
    private readonly Random random = new(seed);
    private readonly byte[] input = new byte[1 << 16];
    private Thread? thread;

    public int Sent { get; private set; }

    public int Connects { get; private set; }

    /// <summary>How often the node said something.</summary>
    public int Answered { get; private set; }

    /// <summary>How often somebody was in who should not be.</summary>
    public int Entered { get; private set; }

    /// <summary>How often a client with TLS came so far that it could try to log in.</summary>
    public int Encrypted { get; private set; }

    public void Start()
    {
        thread = new Thread(Run) { Name = "attacker", IsBackground = true };
        thread.Start();
    }

    public void Join() => thread?.Join();

    private void Run()
    {
        var refused = 0;
        while (Sent < frames && refused < 200)
        {
            try
            {
                switch (random.Next(100))
                {
                    case < 80:
                        Try(Door.SaslPlaintext, isEncrypted: false, [.. corpus.Script(random).Select(Mutated)]);
                        break;
                    case < 97:
                        Try(random.Next(2) == 0 ? Door.Ssl : Door.SaslSsl, isEncrypted: false, Records());
                        break;
                    default:
                        Try(random.Next(4) == 0 ? Door.Ssl : Door.SaslSsl, isEncrypted: true, [.. corpus.Script(random).Select(Mutated)]);
                        break;
                }

                refused = 0;
            }
            catch (IOException)
            {
                refused++; // at its connection limit, or gone: the watch tells which
                Thread.Sleep(10);
            }
        }
    }

    /// <summary>Half of the time all at once, so that requests stand behind a login that is not decided yet.</summary>
    private void Try(Door door, bool isEncrypted, List<byte[]> said)
    {
        Connects++;
        said = said[..Math.Min(said.Count, frames - Sent)];
        Sent += said.Count;
        WireConnection connection;
        try
        {
            connection = new WireConnection(doors.AddressOf(door), StallMs, tls: isEncrypted ? doors.Stranger() : null);
        }
        catch (IOException) when (isEncrypted && door == Door.Ssl)
        {
            return; // for lack of a certificate
        }

        using (connection)
        {
            Encrypted += isEncrypted ? 1 : 0;
            try
            {
                if (random.Next(2) == 0)
                {
                    connection.SendRaw([.. said.SelectMany(static frame => frame), .. Asking]);
                }
                else if (!said.TrueForAll(frame => SendAndListen(connection, frame)))
                {
                    return;
                }
                else
                {
                    connection.SendRaw(Asking);
                }

                Listen(connection, AnswerWaitMs);
            }
            catch (IOException)
            {
                // closed by the node
            }
        }
    }

    private bool SendAndListen(WireConnection connection, byte[] frame)
    {
        connection.SendRaw(frame);
        return Listen(connection, random.Next(3) == 0 ? AnswerWaitMs : 0);
    }

    /// <summary>Takes in what the node says; false when it closed the connection.</summary>
    private bool Listen(WireConnection connection, int waitMs)
    {
        while (connection.AwaitInput(waitMs))
        {
            var received = connection.ReceiveSome(input);
            if (received == 0)
            {
                return false;
            }

            Answered++;
            Entered += IsAnswerInside(input.AsSpan(0, received)) ? 1 : 0;
        }

        return true;
    }

    /// <summary>Whether one of the answers is to the question, and not a refusal.</summary>
    private static bool IsAnswerInside(ReadOnlySpan<byte> answers)
    {
        const int Header = 8;
        const int ErrorAt = Header + 4; // behind the throttle time
        while (answers.Length >= ErrorAt + 2)
        {
            if (BinaryPrimitives.ReadInt32BigEndian(answers[4..]) == Question && BinaryPrimitives.ReadInt16BigEndian(answers[ErrorAt..]) == (short)ErrorCode.None)
            {
                return true;
            }

            var size = BinaryPrimitives.ReadInt32BigEndian(answers);
            answers = size >= 0 && size < answers.Length - 4 ? answers[(size + 4)..] : default;
        }

        return false;
    }

    private byte[] Mutated(byte[] frame) => frame.Length <= 8 || random.Next(2) == 0 ? frame : Mutator.Apply(Kinds[random.Next(Kinds.Length)], frame, random);

    /// <summary>A greeting, then maybe another one, or a request without TLS.</summary>
    private List<byte[]> Records()
    {
        var records = new List<byte[]>();
        for (var count = random.Next(1, 4); count > 0; count--)
        {
            records.Add(random.Next(5) == 0 ? corpus.Script(random).First() : Mutator.Apply(OfRecords[random.Next(OfRecords.Length)], corpus.ClientHello, random));
        }

        return records;
    }
}
