using System.Buffers;
using System.Runtime.InteropServices;
using System.Text.Unicode;

namespace ActorBroker.Schemas;

internal static class PayloadBytes
{
    /// <summary>Control characters other than tabs, form feeds and line breaks.</summary>
    private static readonly SearchValues<byte> Unprintable =
        SearchValues.Create([.. Enumerable.Range(0, 32).Except([9, 10, 12, 13]).Select(static one => (byte)one), 127]);

    public static bool IsText(ReadOnlySpan<byte> bytes) => !bytes.ContainsAny(Unprintable) && Utf8.IsValid(bytes);

    /// <summary>Decodes base64 with or without padding, or returns null. Ignoring white space would make most sentences valid.</summary>
    public static byte[]? FindBase64(string text) =>
        !text.AsSpan().ContainsAny(" \t\r\n") && new byte[text.Length] is var bytes
        && Convert.TryFromBase64String(text.PadRight((text.Length + 3) / 4 * 4, '='), bytes, out var length) ? bytes[..length] : null;

    /// <summary>The libraries read from arrays. This copies only memory that is not backed by one.</summary>
    public static ArraySegment<byte> AsSegment(this ReadOnlyMemory<byte> bytes) =>
        MemoryMarshal.TryGetArray(bytes, out var segment) ? segment : bytes.ToArray();
}
