using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using ActorBroker.Model.Security;

namespace ActorBroker.Sasl;

/// <summary>SCRAM (RFC 5802, RFC 7677) without channel binding: proves that it knows the password without showing it, and wants the same proof of the server.</summary>
internal sealed class ScramClient(ScramMechanism mechanism, string userName, string password, bool isDelegationToken, string nonce) : ISaslClient
{
    /// <summary>What a hostile server may cost at most: about a second.</summary>
    private const int MostIterations = 1_000_000;

    private readonly string first = $"n={ScramText.EncodeName(userName)},r={nonce}{(isDelegationToken ? ",tokenauth=true" : "")}";
    private bool asked;
    private byte[]? expected;

    public string Mechanism => SaslMechanisms.NameOf(mechanism);

    public bool IsComplete { get; private set; }

    public byte[] Respond(ReadOnlySpan<byte> challenge)
    {
        if (!asked)
        {
            asked = true;
            return Encoding.UTF8.GetBytes("n,," + first);
        }

        if (!ScramText.TryDecode(challenge, out var answer) || IsComplete)
        {
            throw OutOfOrder();
        }

        if (expected is null)
        {
            return Prove(answer);
        }

        Check(answer);
        return [];
    }

    private byte[] Prove(string answer)
    {
        var text = new ScramText(answer);
        if (!text.TryRead('r', out var both) || both.Length <= nonce.Length || !both.StartsWith(nonce, StringComparison.Ordinal)
            || !text.TryReadBase64('s', out var salt) || !text.TryRead('i', out var count) || !int.TryParse(count, NumberStyles.None, CultureInfo.InvariantCulture, out var iterations))
        {
            throw OutOfOrder();
        }

        if (iterations is < ScramCredential.LeastIterations or > MostIterations)
        {
            throw new SaslException(
                $"The server requested {iterations} iterations for {Mechanism}; the allowed range is {ScramCredential.LeastIterations} "
                + $"to {MostIterations}.");
        }

        var last = $"c=biws,r={both}";
        var exchange = Encoding.UTF8.GetBytes($"{first},{answer},{last}");
        var salted = ScramKeys.SaltPassword(mechanism, password, salt, iterations);
        var key = ScramKeys.ClientKey(mechanism, salted);
        var proof = ScramKeys.Xor(key, ScramKeys.Sign(mechanism, ScramKeys.Hash(mechanism, key), exchange));
        expected = ScramKeys.Sign(mechanism, ScramKeys.ServerKey(mechanism, salted), exchange);
        return Encoding.UTF8.GetBytes($"{last},p={Convert.ToBase64String(proof)}");
    }

    private void Check(string answer)
    {
        var text = new ScramText(answer);
        if (text.TryRead('e', out var error))
        {
            throw new SaslException($"The server rejected authentication of {userName} with {Mechanism}: {error}");
        }

        IsComplete = text.TryReadBase64('v', out var signature) && CryptographicOperations.FixedTimeEquals(signature, expected)
            ? true
            : throw new SaslException($"The server did not prove that it knows the password of {userName}; it may be an impostor.");
    }

    private SaslException OutOfOrder() => new($"The server sent an invalid {Mechanism} response.");
}
