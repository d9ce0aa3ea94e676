using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Unicode;

namespace ActorBroker.Schemas;

/// <summary>Indented JSON for people to read.</summary>
internal readonly record struct JsonPreview(string Text, bool Truncated);

/// <summary>The bounded output of a decoder. At its limit a preview is truncated, whereas a full conversion fails.</summary>
internal sealed class JsonSink
{
    private readonly WorkBudget budget;

    private JsonSink(Utf8JsonWriter json, WorkBudget budget, int maxBytes) => (Json, this.budget, MaxBytes) = (json, budget, maxBytes);

    public Utf8JsonWriter Json { get; }

    public int MaxBytes { get; }

    public bool IsPreview => Json.Options.Indented;

    public static ReadOnlyMemory<byte> Complete(string subject, Action<JsonSink> decode) =>
        Write(subject, WorkBudget.MaxOutputBytes, preview: false, decode);

    public static JsonPreview Preview(string subject, int maxBytes, Action<JsonSink> decode)
    {
        var bytes = Write(subject, maxBytes, preview: true, decode);
        var text = Encoding.UTF8.GetString(bytes.Span);
        return new JsonPreview(text[..Math.Min(text.Length, maxBytes)], bytes.Length > maxBytes);
    }

    /// <summary>Every decoder loop checks this, which also bounds items that occupy no input bytes.</summary>
    public bool HasRoom()
    {
        var length = Json.BytesCommitted + Json.BytesPending;
        budget.Check(Json.CurrentDepth, length);
        return length <= MaxBytes;
    }

    public void Real(double value)
    {
        if (double.IsFinite(value))
        {
            Json.WriteNumberValue(value);
        }
        else
        {
            Json.WriteStringValue(value.ToString(CultureInfo.InvariantCulture));
        }
    }

    public void Real(float value)
    {
        if (float.IsFinite(value) && !IsPreview)
        {
            Json.WriteNumberValue(value);
        }
        else
        {
            Real((double)value);
        }
    }

    /// <summary>Drops the bytes that cannot fit. What remains still fills the output.</summary>
    public ReadOnlySpan<byte> Clip(ReadOnlySpan<byte> bytes) => bytes[..Math.Min(bytes.Length, MaxBytes)];

    public string TextOf(ReadOnlySpan<byte> utf8) =>
        IsPreview || Utf8.IsValid(utf8) ? Encoding.UTF8.GetString(Clip(utf8)) : throw new FormatException("a string is not valid UTF-8");

    public string HexOf(ReadOnlySpan<byte> bytes) => "0x" + Convert.ToHexStringLower(Clip(bytes));

    private static ReadOnlyMemory<byte> Write(string subject, int maxBytes, bool preview, Action<JsonSink> decode) =>
        WorkBudget.Run(subject, budget =>
        {
            var buffer = new ArrayBufferWriter<byte>();
            using var json = new Utf8JsonWriter(
                buffer, new() { Indented = preview, Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping });
            decode(new JsonSink(json, budget, maxBytes));
            json.Flush();
            budget.Check(outputBytes: buffer.WrittenCount);
            return buffer.WrittenMemory;
        });
}
