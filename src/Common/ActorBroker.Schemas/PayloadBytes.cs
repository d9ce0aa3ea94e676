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

    /// <summary>The libraries read from arrays. This copies only memory that is not backed by one.</summary>
    public static ArraySegment<byte> AsSegment(this ReadOnlyMemory<byte> bytes) =>
        MemoryMarshal.TryGetArray(bytes, out var segment) ? segment : bytes.ToArray();
}
