using System.Buffers;
using System.Buffers.Text;
using System.Globalization;
using System.Text;
using ActorBroker.Connect.Data;

namespace ActorBroker.Connectors.MongoDb.Bson;

/// <summary>Collects JSON text, with the numbers and escapes of the Java driver.</summary>
internal sealed class JsonTextBuffer
{
    private const int InitialBytes = 4096;
    private const int MaxRetainedBytes = 1 << 20;
    private const int MaxNumberBytes = 32;

    // Pairs of the first and the last character of the ranges that were unassigned in Unicode 13, which Java 17 has.
    private const string AssignedLater =
        "\u061D\u061D\u0870\u088F\u08B5\u08B5\u08C8\u08C8\u0C5C\u0C5D\u0CDC\u0CDD\u170D\u170D\u171F\u171F\u1B4C\u1B4C\u1B4E\u1B4F"
        + "\u1B7D\u1B7F\u1C89\u1C8A\u20C0\u20C1\u2427\u2429\u2B96\u2B96\u2C2F\u2C2F\u2C5F\u2C5F\u2E53\u2E5D\u2FFC\u2FFF\u31E4\u31E5"
        + "\u31EF\u31EF\u9FFD\u9FFF\uA7C0\uA7C1\uA7CB\uA7DC\uFBC2\uFBD2\uFD40\uFD4F\uFD90\uFD91\uFDC8\uFDCF\uFDFE\uFDFF";

    private static readonly SearchValues<byte> Plain =
        SearchValues.Create(
            [.. Enumerable.Range(' ', '~' - ' ' + 1).Where(static c => c is not ('"' or '\\')).Select(static c => (byte)c)]);

    private byte[] buffer = new byte[InitialBytes];
    private int length;

    /// <summary>Returns the text, and clears the buffer.</summary>
    public string Take()
    {
        var text = Encoding.UTF8.GetString(buffer, 0, length);
        (buffer, length) = (buffer.Length > MaxRetainedBytes ? new byte[InitialBytes] : buffer, 0);
        return text;
    }

    public void Append(byte ascii)
    {
        Reserve(1)[0] = ascii;
        length++;
    }

    public void Append(ReadOnlySpan<byte> utf8)
    {
        utf8.CopyTo(Reserve(utf8.Length));
        length += utf8.Length;
    }

    public void AppendNumber(long number)
    {
        number.TryFormat(Reserve(MaxNumberBytes), out var written, default, CultureInfo.InvariantCulture);
        length += written;
    }

    public void AppendNumber(double number)
    {
        var target = Reserve(MaxNumberBytes);
        if (!JavaNumbers.IsPlain(number))
        {
            length += Encoding.UTF8.GetBytes(JavaNumbers.Format(number), target);
            return;
        }

        number.TryFormat(target, out var written, default, CultureInfo.InvariantCulture);
        length += written;
        Append(target[..written].Contains((byte)'.') ? default : ".0"u8);
    }

    /// <summary>Appends ASCII text that needs no escapes, in quotes.</summary>
    public void AppendQuoted(string ascii) => Quote(Encoding.UTF8.GetBytes(ascii, Reserve(ascii.Length + 2)[1..]));

    public void AppendHex(ReadOnlySpan<byte> bytes)
    {
        Convert.TryToHexStringLower(bytes, Reserve((2 * bytes.Length) + 2)[1..], out var written);
        Quote(written);
    }

    public void AppendBase64(ReadOnlySpan<byte> bytes)
    {
        Base64.EncodeToUtf8(bytes, Reserve(Base64.GetMaxEncodedToUtf8Length(bytes.Length) + 2)[1..], out _, out var written);
        Quote(written);
    }

    /// <summary>Appends a string in quotes. Invalid UTF-8 becomes U+FFFD.</summary>
    public void AppendString(ReadOnlySpan<byte> utf8)
    {
        Append((byte)'"');
        while (utf8.IndexOfAnyExcept(Plain) is >= 0 and var special)
        {
            Append(utf8[..special]);
            Rune.DecodeFromUtf8(utf8[special..], out var rune, out var consumed);
            AppendRune(rune);
            utf8 = utf8[(special + consumed)..];
        }

        Append(utf8);
        Append((byte)'"');
    }

    private static bool NeedsEscape(char unit)
    {
        for (var i = 0; i < AssignedLater.Length && unit >= AssignedLater[i]; i += 2)
        {
            if (unit <= AssignedLater[i + 1])
            {
                return true;
            }
        }

        return char.GetUnicodeCategory(unit) is UnicodeCategory.ModifierLetter or UnicodeCategory.OtherNotAssigned
            or (>= UnicodeCategory.NonSpacingMark and <= UnicodeCategory.EnclosingMark)
            or (>= UnicodeCategory.LineSeparator and <= UnicodeCategory.PrivateUse);
    }

    private void AppendRune(Rune rune)
    {
        if (rune.IsAscii && "\"\\\b\t\n\f\r"u8.IndexOf((byte)rune.Value) is >= 0 and var known)
        {
            Append([(byte)'\\', "\"\\btnfr"u8[known]]);
        }
        else if (rune.IsBmp && !NeedsEscape((char)rune.Value))
        {
            var written = rune.EncodeToUtf8(Reserve(3));
            length += written;
        }
        else
        {
            Span<char> units = stackalloc char[2];
            foreach (var unit in units[..rune.EncodeToUtf16(units)])
            {
                Append("\\u"u8);
                ((int)unit).TryFormat(Reserve(4), out _, "x4", CultureInfo.InvariantCulture);
                length += 4;
            }
        }
    }

    // Encloses the bytes that were written one byte after the end.
    private void Quote(int written)
    {
        buffer[length] = buffer[length + written + 1] = (byte)'"';
        length += written + 2;
    }

    private Span<byte> Reserve(int bytes)
    {
        if (buffer.Length - length < bytes)
        {
            Array.Resize(ref buffer, Math.Max(length + bytes + InitialBytes, buffer.Length * 2));
        }

        return buffer.AsSpan(length);
    }
}
