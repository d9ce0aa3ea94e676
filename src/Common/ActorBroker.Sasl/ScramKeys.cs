using System.Numerics;
using System.Security.Cryptography;
using System.Text;
using ActorBroker.Model.Security;

namespace ActorBroker.Sasl;

/// <summary>The keys of SCRAM (RFC 5802, section 3).</summary>
public static class ScramKeys
{
    /// <summary>Random bytes that <see cref="SaltOf"/> needs.</summary>
    public const int SaltSourceBytes = 17;

    private const int SaltBits = 130;

    /// <summary>A salt as Kafka's tools make it: a random number of 130 bits, written with digits and small letters.</summary>
    public static byte[] SaltOf(ReadOnlySpan<byte> random)
    {
        var salt = new Stack<byte>();
        for (var number = new BigInteger(random[..SaltSourceBytes], isUnsigned: true) >> ((8 * SaltSourceBytes) - SaltBits); !number.IsZero; number /= ScramText.Digits.Length)
        {
            salt.Push((byte)ScramText.Digits[(int)(number % ScramText.Digits.Length)]);
        }

        return [.. salt];
    }

    /// <summary>Whether a salt may have been made so.</summary>
    public static bool IsSalt(ReadOnlySpan<byte> salt) => salt.Length is > 0 and <= ScramText.NonceChars && !salt.ContainsAnyExcept("0123456789abcdefghijklmnopqrstuvwxyz"u8);

    /// <summary>The slow part, which clients do: the password with its salt, PBKDF2 over as many iterations. Like Kafka without SASLprep.</summary>
    public static byte[] SaltPassword(ScramMechanism mechanism, string password, ReadOnlySpan<byte> salt, int iterations) =>
        Rfc2898DeriveBytes.Pbkdf2(Encoding.UTF8.GetBytes(password), salt, iterations, NameOf(mechanism), SizeOf(mechanism));

    /// <summary>What a node stores of a salted password.</summary>
    public static ScramCredential CredentialOf(ScramMechanism mechanism, ReadOnlySpan<byte> saltedPassword, byte[] salt, int iterations) =>
        new(salt, Hash(mechanism, ClientKey(mechanism, saltedPassword)), ServerKey(mechanism, saltedPassword), iterations);

    /// <summary>What a node stores of a password, with a salt of its own.</summary>
    public static ScramCredential CredentialOf(ScramMechanism mechanism, string password, int iterations = ScramCredential.LeastIterations)
    {
        var salt = SaltOf(RandomNumberGenerator.GetBytes(SaltSourceBytes));
        return CredentialOf(mechanism, SaltPassword(mechanism, password, salt, iterations), salt, iterations);
    }

    internal static byte[] ClientKey(ScramMechanism mechanism, ReadOnlySpan<byte> saltedPassword) => Sign(mechanism, saltedPassword, "Client Key"u8);

    internal static byte[] ServerKey(ScramMechanism mechanism, ReadOnlySpan<byte> saltedPassword) => Sign(mechanism, saltedPassword, "Server Key"u8);

    internal static byte[] Sign(ScramMechanism mechanism, ReadOnlySpan<byte> key, ReadOnlySpan<byte> text) =>
        mechanism == ScramMechanism.Sha256 ? HMACSHA256.HashData(key, text) : HMACSHA512.HashData(key, text);

    internal static byte[] Hash(ScramMechanism mechanism, ReadOnlySpan<byte> bytes) => mechanism == ScramMechanism.Sha256 ? SHA256.HashData(bytes) : SHA512.HashData(bytes);

    /// <summary>Bytes of a key.</summary>
    internal static int SizeOf(ScramMechanism mechanism) => mechanism == ScramMechanism.Sha256 ? SHA256.HashSizeInBytes : SHA512.HashSizeInBytes;

    /// <summary>The client's proof is its key and its signature, one over the other; so is the key the proof over the signature.</summary>
    internal static byte[] Xor(ReadOnlySpan<byte> one, ReadOnlySpan<byte> other)
    {
        var result = new byte[one.Length];
        for (var index = 0; index < result.Length; index++)
        {
            result[index] = (byte)(one[index] ^ other[index]);
        }

        return result;
    }

    private static HashAlgorithmName NameOf(ScramMechanism mechanism) => mechanism == ScramMechanism.Sha256 ? HashAlgorithmName.SHA256 : HashAlgorithmName.SHA512;
}
