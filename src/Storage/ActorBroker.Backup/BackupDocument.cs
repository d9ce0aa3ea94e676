using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace ActorBroker.Backup;

/// <summary>Wraps a manifest or another JSON document with its format number and checksum. See docs/formats/backup.md.</summary>
internal static class BackupDocument
{
    private const int Format = 1;

    public static byte[] Encode<T>(T value, JsonTypeInfo<T> type)
    {
        var body = JsonSerializer.SerializeToUtf8Bytes(value, type);
        var head = Encoding.UTF8.GetBytes($"{{\"format\": {Format}, \"sha256\": \"{Checksum(body)}\", \"backup\": ");
        return [.. head, .. body, .. "}\n"u8];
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

    private static string Checksum(ReadOnlySpan<byte> bytes) => Convert.ToHexStringLower(SHA256.HashData(bytes));
}
