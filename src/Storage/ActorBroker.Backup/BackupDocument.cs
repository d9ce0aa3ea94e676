using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using ActorBroker.Model.Security;

namespace ActorBroker.Backup;

/// <summary>Wraps a manifest or another JSON document with its format number and checksum. See docs/formats/backup.md.</summary>
internal static class BackupDocument
{
    private const int Format = 1;
    private const int EncryptedFormat = 2;
    private const string Purpose = "the manifest";

    public static byte[] Encode<T>(T value, JsonTypeInfo<T> type)
    {
        var body = JsonSerializer.SerializeToUtf8Bytes(value, type);
        var head = Encoding.UTF8.GetBytes($"{{\"format\": {Format}, \"sha256\": \"{Checksum(body)}\", \"backup\": ");
        return [.. head, .. body, .. "}\n"u8];
    }

    /// <summary>Encodes a manifest, and encrypts it if a key is active.</summary>
    public static byte[] EncodeManifest(BackupManifest manifest, KeyRing keys)
    {
        var plain = Encode(manifest, BackupJson.Default.BackupManifest);
        return keys.ActiveId is null ? plain : Encoding.UTF8.GetBytes(
            $"{{\"format\": {EncryptedFormat}, \"encrypted\": \"{keys.Encrypt(Encoding.UTF8.GetString(plain), Purpose)}\"}}\n");
    }

    /// <exception cref="BackupException">The manifest is damaged, has a later format, or needs another key.</exception>
    public static BackupManifest DecodeManifest(string name, byte[] utf8, KeyRing keys)
    {
        if (FindEncrypted(utf8) is not { } encrypted)
        {
            return Decode(name, utf8, BackupJson.Default.BackupManifest);
        }

        var id = KeyRing.KeyIdOf(encrypted) ?? throw BackupDirectory.Damaged(name, "does not name its key");
        if (!keys.Has(id))
        {
            var message = $"Failed to read {name}: {keys.DescribeMissing(id)}. Nothing was changed. Give a command that key with "
                + "--keys-file or ACTORBROKER__ENCRYPTION__KEYS, and a node with encryption.keys-file.";
            throw new BackupException(message) { MissingKey = id };
        }

        var plain = keys.TryDecrypt(encrypted, Purpose) ?? throw BackupDirectory.Damaged(name, "fails authentication");
        return Decode(name, Encoding.UTF8.GetBytes(plain), BackupJson.Default.BackupManifest) with { KeyId = id };
    }

    /// <param name="name">The document's path or URL.</param>
    /// <exception cref="BackupException">The document is damaged, or has a later format.</exception>
    public static T Decode<T>(string name, ReadOnlyMemory<byte> utf8, JsonTypeInfo<T> type)
    {
        try
        {
            using var document = JsonDocument.Parse(utf8);
            if (document.RootElement.GetProperty("format").GetInt32() is not Format and var format)
            {
                throw new BackupException($"{name} has format {format}, but this release reads format {Format}. Use a newer release.");
            }

            var body = document.RootElement.GetProperty("backup");
            return Checksum(JsonMarshal.GetRawUtf8Value(body)) == document.RootElement.GetProperty("sha256").GetString()
                ? body.Deserialize(type) ?? throw new JsonException("It is null.")
                : throw BackupDirectory.Damaged(name, "does not match its checksum");
        }
        catch (Exception error) when (error is JsonException or KeyNotFoundException or InvalidOperationException or FormatException)
        {
            throw BackupDirectory.Damaged(name, $"is not a valid manifest ({error.Message})");
        }
    }

    private static string? FindEncrypted(byte[] utf8)
    {
        try
        {
            using var document = JsonDocument.Parse(utf8);
            var root = document.RootElement;
            return root.GetProperty("format").GetInt32() == EncryptedFormat ? root.GetProperty("encrypted").GetString() : null;
        }
        catch (Exception error) when (error is JsonException or KeyNotFoundException or InvalidOperationException or FormatException)
        {
            return null; // Decode reports what is wrong.
        }
    }

    private static string Checksum(ReadOnlySpan<byte> bytes) => Convert.ToHexStringLower(SHA256.HashData(bytes));
}
