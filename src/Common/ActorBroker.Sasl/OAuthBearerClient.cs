using System.Text;

namespace ActorBroker.Sasl;

/// <summary>OAUTHBEARER (RFC 7628).</summary>
internal sealed class OAuthBearerClient(string token, IReadOnlyDictionary<string, string>? extensions = null) : ISaslClient
{
    private bool asked;

    public string Mechanism => SaslMechanisms.OAuthBearer;

    public bool IsComplete { get; private set; }

    /// <summary>An answer that is not empty says why the token was refused. The server wants a last message then, and fails the login with the same reason.</summary>
    public byte[] Respond(ReadOnlySpan<byte> challenge)
    {
        if (!asked)
        {
            asked = true;
            var pairs = string.Concat(extensions?.Select(static pair => $"{pair.Key}={pair.Value}\u0001") ?? []);
            return Encoding.UTF8.GetBytes($"n,,\u0001auth=Bearer {token}\u0001{pairs}\u0001");
        }

        if (!challenge.IsEmpty)
        {
            return [1];
        }

        IsComplete = !IsComplete
            ? true
            : throw new SaslException($"The server sent a response after the {Mechanism} exchange had finished.");
        return [];
    }
}
