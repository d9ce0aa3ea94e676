using System.Security.Cryptography;
using System.Text;

namespace ActorBroker.Model.Security;

/// <summary>The keys that encrypt stored secrets with AES-256-GCM. It is immutable. See docs/formats/encryption.md.</summary>
internal sealed class KeyRing
{
    public const int KeyBytes = 32;
    public const int NonceBytes = 12;
    public const int TagBytes = 16;
    public const int IdLength = 12;

    private const string Prefix = "actorbroker-aes-gcm:";

    /// <summary>The keys by id, with null for a lost key.</summary>
    private readonly IReadOnlyDictionary<string, byte[]?> keys;

    public KeyRing(IReadOnlyDictionary<string, byte[]?> keys, string? activeId)
    {
        this.keys = keys;
        ActiveId = activeId;
    }

    public static KeyRing Empty { get; } = new(new Dictionary<string, byte[]?>(), null);

    /// <summary>Gets the id of the key that encrypts; null if values are stored in the clear.</summary>
    public string? ActiveId { get; }

    public bool IsEmpty => keys.Count == 0;

    /// <summary>Gets the ids of the keys that can decrypt.</summary>
    public IEnumerable<string> Ids => keys.Keys.Where(Has);

    public IEnumerable<string> LostIds => keys.Keys.Where(IsLost);

    public static string IdOf(byte[] key) => Convert.ToHexStringLower(Derive(key, "id"u8))[..IdLength];

    /// <summary>Returns the id of the key that has encrypted a value; null if the value is in the clear.</summary>
    public static string? KeyIdOf(string? value) =>
        value?.Length > Prefix.Length + IdLength && value.StartsWith(Prefix, StringComparison.Ordinal)
            ? value.Substring(Prefix.Length, IdLength)
            : null;

    public bool Has(string id) => keys.GetValueOrDefault(id) is not null;

    /// <summary>Returns whether the operator has given up what a key has encrypted.</summary>
    public bool IsLost(string id) => keys.ContainsKey(id) && !Has(id);

    public KeyRing WithActive(string? id) => id == ActiveId ? this : new(keys, id);

    /// <summary>Encrypts a value with the active key. Returns the value itself if there is none.</summary>
    /// <param name="purpose">Where the value is stored. It is authenticated, so that a copy is useless in another place.</param>
    /// <exception cref="EncryptionException">The active key is missing.</exception>
    public string Encrypt(string value, string purpose)
    {
        if (ActiveId is null)
        {
            return value;
        }

        using var aes = CreateCipher(ActiveId, $"encrypt {purpose}");
        var plain = Encoding.UTF8.GetBytes(value);
        var stored = new byte[NonceBytes + plain.Length + TagBytes].AsSpan();
        RandomNumberGenerator.Fill(stored[..NonceBytes]);
        aes.Encrypt(stored[..NonceBytes], plain, stored[NonceBytes..^TagBytes], stored[^TagBytes..], Encoding.UTF8.GetBytes(purpose));
        return $"{Prefix}{ActiveId}:{Convert.ToBase64String(stored)}";
    }

    /// <summary>Decrypts a value. Returns the value itself if it is in the clear.</summary>
    /// <exception cref="EncryptionException">The key is missing, or the value was changed.</exception>
    public string Decrypt(string value, string purpose)
    {
        if (KeyIdOf(value) is not { } id)
        {
            return value;
        }

        using var aes = CreateCipher(id, $"decrypt {purpose}");
        try
        {
            var stored = Convert.FromBase64String(value[(Prefix.Length + IdLength + 1)..]).AsSpan();
            var plain = new byte[Math.Max(0, stored.Length - NonceBytes - TagBytes)];
            aes.Decrypt(stored[..NonceBytes], stored[NonceBytes..^TagBytes], stored[^TagBytes..], plain, Encoding.UTF8.GetBytes(purpose));
            return Encoding.UTF8.GetString(plain);
        }
        catch (Exception error) when (error is FormatException or ArgumentOutOfRangeException or CryptographicException)
        {
            throw new EncryptionException($"Failed to decrypt {purpose}: the stored value is damaged, or was copied from another place.");
        }
    }

    /// <summary>Like <see cref="Decrypt"/>, but returns null instead of throwing.</summary>
    public string? TryDecrypt(string value, string purpose)
    {
        try
        {
            return Decrypt(value, purpose);
        }
        catch (EncryptionException)
        {
            return null;
        }
    }

    /// <summary>Returns a value under the active key. It is unchanged if it already is, or cannot be decrypted.</summary>
    /// <inheritdoc cref="Encrypt" path="/exception"/>
    public string Renew(string value, string purpose) =>
        KeyIdOf(value) != ActiveId && TryDecrypt(value, purpose) is { } plain ? Encrypt(plain, purpose) : value;

    /// <summary>Returns a clause that compares a missing key with the given ones.</summary>
    public string DescribeMissing(string id) =>
        $"it needs the encryption key {id}, but {(Ids.Any() ? $"the given keys are {string.Join(", ", Ids)}" : "no key is given")}";

    private static byte[] Derive(byte[] key, ReadOnlySpan<byte> use) =>
        HKDF.Expand(HashAlgorithmName.SHA256, key, KeyBytes, [.. "actorbroker "u8, .. use]);

    private AesGcm CreateCipher(string id, string action) => keys.GetValueOrDefault(id) is { } key
        ? new(Derive(key, "value"u8), TagBytes)
        : throw new EncryptionException(
            $"Failed to {action}: {DescribeMissing(id)}. Add that key to encryption.keys-file or encryption.keys, and restart the node.");
}

/// <summary>A key is missing, or a stored secret is damaged. The message contains no secret.</summary>
internal sealed class EncryptionException(string message) : IOException(message);
