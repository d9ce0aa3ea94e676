using System.Text;

namespace ActorBroker.Sasl;

/// <summary>PLAIN (RFC 4616): name and password as they are, so only for encrypted connections.</summary>
internal sealed class PlainClient(string userName, string password) : ISaslClient
{
    private bool asked;

    public string Mechanism => SaslMechanisms.Plain;

    public bool IsComplete { get; private set; }

    public byte[] Respond(ReadOnlySpan<byte> challenge)
    {
        if (!asked)
        {
            asked = true;
            return Encoding.UTF8.GetBytes($"\0{userName}\0{password}");
        }

        IsComplete = challenge.IsEmpty && !IsComplete
            ? true
            : throw new SaslException($"The server sent an unexpected {Mechanism} response.");
        return [];
    }
}
