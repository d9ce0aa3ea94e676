using System.Security.Cryptography;

namespace ActorBroker.Model.Security;

/// <summary>
/// An extension of AlterUserScramCredentials for restoring users. Kafka's request carries the salted password, which no
/// broker stores. With 100 added to the mechanism, that field carries the stored key followed by the server key instead.
/// </summary>
internal static class ScramImport
{
    public const int MechanismOffset = 100;

    public static byte[] KeysOf(ScramCredential credential) => [.. credential.StoredKey, .. credential.ServerKey];

    /// <summary>Returns null unless the mechanism marks an import and the keys have the size of its hash.</summary>
    public static ScramCredential? TryRead(sbyte mechanism, ReadOnlySpan<byte> keys, ReadOnlySpan<byte> salt, int iterations) =>
        (mechanism - MechanismOffset, keys.Length)
            is ((int)ScramMechanism.Sha256, 2 * SHA256.HashSizeInBytes) or ((int)ScramMechanism.Sha512, 2 * SHA512.HashSizeInBytes)
            ? new ScramCredential(salt.ToArray(), keys[..(keys.Length / 2)].ToArray(), keys[(keys.Length / 2)..].ToArray(), iterations)
            : null;
}
