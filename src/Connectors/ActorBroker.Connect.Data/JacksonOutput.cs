using System.Buffers;
using System.Buffers.Text;
using System.Globalization;
using System.Numerics;
using System.Text;

namespace ActorBroker.Connect.Data;

/// <summary>A reusable buffer of JSON tokens with Jackson's escapes and number formats, which differ from System.Text.Json's.</summary>
internal sealed class JacksonOutput
{
    private const int MaxRetainedBytes = 1 << 20;
    private const int MaxSpareBytes = 64 << 10;
    private const int MaxNumberBytes = 32;

    private static readonly SearchValues<char> Escaped =
        SearchValues.Create([.. Enumerable.Range(0, ' ').Select(static code => (char)code), '"', '\\']);

    private byte[] buffer = [];
    private int length;

    public ReadOnlySpan<byte> Written => buffer.AsSpan(0, length);

    public void Clear()
    {
        length = 0;
        if (buffer.Length > MaxRetainedBytes)
        {
            buffer = [];
        }
    }

    public JacksonOutput Raw(char ascii)
    {
        Reserve(1)[0] = (byte)ascii;
        return Advance(1);
    }

    public JacksonOutput Raw(ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(Reserve(bytes.Length));
        return Advance(bytes.Length);
    }

    public JacksonOutput Raw(ReadOnlySpan<char> text) =>
        Advance(Encoding.UTF8.GetBytes(text, Reserve(text.Length < 4096 ? text.Length * 3 : Encoding.UTF8.GetByteCount(text))));

    /// <summary>Closes an array or object, dropping the comma after its last element.</summary>
    public JacksonOutput Close(char bracket) => Advance(buffer[length - 1] == ',' ? -1 : 0).Raw(bracket);

    public JacksonOutput Integer(long value)
    {
        Utf8Formatter.TryFormat(value, Reserve(MaxNumberBytes), out var written);
        return Advance(written);
    }

    public JacksonOutput Float<T>(T value)
        where T : IFloatingPoint<T>
    {
        if (!JavaNumbers.IsPlain(double.CreateTruncating(value)))
        {
            return T.IsFinite(value) ? Raw(JavaText.Of(value)) : String(JavaText.Of(value));
        }

        value.TryFormat(Reserve(MaxNumberBytes), out var written, default, CultureInfo.InvariantCulture);
        return Advance(written).Raw(T.IsInteger(value) ? ".0"u8 : default);
    }

    public JacksonOutput Bytes(ReadOnlySpan<byte> value)
    {
        Base64.EncodeToUtf8(value, Raw('"').Reserve(Base64.GetMaxEncodedToUtf8Length(value.Length)), out _, out var written);
        return Advance(written).Raw('"');
    }

    public JacksonOutput String(ReadOnlySpan<char> text)
    {
        Raw('"');
        while (text.IndexOfAny(Escaped) is >= 0 and var index)
        {
            WriteRun(text[..index]);
            Escape(text[index]);
            text = text[(index + 1)..];
        }

        WriteRun(text);
        return Raw('"');
    }

    private void WriteRun(ReadOnlySpan<char> text)
    {
        Ascii.FromUtf16(text, Reserve(text.Length), out var ascii);
        Advance(ascii);
        for (text = text[ascii..]; !text.IsEmpty;)
        {
            var index = text.IndexOfAnyInRange('\uD800', '\uDFFF');
            if (index < 0)
            {
                Raw(text);
                return;
            }

            Raw(text[..index]).Escape(text[index]);
            text = text[(index + 1)..];
        }
    }

    private void Escape(char character)
    {
        if ("\"\\\n\r\t\b\f".IndexOf(character) is >= 0 and var index)
        {
            Raw('\\').Raw("\"\\nrtbf"[index]);
            return;
        }

        ((int)character).TryFormat(Raw(@"\u"u8).Reserve(4), out var written, "X4", CultureInfo.InvariantCulture);
        Advance(written);
    }

    private JacksonOutput Advance(int count)
    {
        length += count;
        return this;
    }

    private Span<byte> Reserve(int count)
    {
        if (buffer.Length - length < count)
        {
            // The spare bytes keep the few tokens after a large value from doubling the buffer.
            Array.Resize(ref buffer, Math.Max(length + count + Math.Min(count, MaxSpareBytes), buffer.Length * 2));
        }

        return buffer.AsSpan(length);
    }
}
