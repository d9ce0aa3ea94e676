using System.Buffers;
using System.Text;
using System.Text.Unicode;

namespace ActorBroker.Queues.Messages;

/// <summary>
/// Converts between bytes and strings without loss. Clients put arbitrary bytes into string fields, so each byte that is not valid UTF-8
/// becomes an unpaired surrogate from U+DC80 to U+DCFF.
/// </summary>
internal static class RawText
{
    private const int EscapeBase = 0xDC00;

    public static string Decode(ReadOnlySpan<byte> bytes)
    {
        if (Utf8.IsValid(bytes))
        {
            return Encoding.UTF8.GetString(bytes);
        }

        var text = new StringBuilder(bytes.Length);
        for (int length; !bytes.IsEmpty; bytes = bytes[length..])
        {
            if (Rune.DecodeFromUtf8(bytes, out var rune, out length) == OperationStatus.Done)
            {
                text.Append(rune.ToString());
            }
            else
            {
                text.Append((char)(EscapeBase + bytes[0]));
                length = 1;
            }
        }

        return text.ToString();
    }

    /// <summary>Returns whether a string came from valid UTF-8.</summary>
    public static bool IsValid(ReadOnlySpan<char> text)
    {
        for (var at = text.IndexOfAnyInRange('\uD800', '\uDFFF'); at >= 0 && at < text.Length;)
        {
            if (Rune.DecodeFromUtf16(text[at..], out _, out var length) != OperationStatus.Done)
            {
                return false;
            }

            at += length;
        }

        return true;
    }

    public static byte[] Encode(string text)
    {
        if (IsValid(text))
        {
            return Encoding.UTF8.GetBytes(text);
        }

        var bytes = new ArrayBufferWriter<byte>();
        for (int at = 0, length; at < text.Length; at += length)
        {
            if (Rune.DecodeFromUtf16(text.AsSpan(at), out var rune, out length) == OperationStatus.Done)
            {
                bytes.Advance(rune.EncodeToUtf8(bytes.GetSpan(4)));
            }
            else
            {
                bytes.Write([(byte)text[at]]);
            }
        }

        return bytes.WrittenSpan.ToArray();
    }
}
