using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace ActorBroker.WebConsole.Messages.Showing;

/// <summary>Writes what a binary format says as indented JSON, and stops when there is enough to show.</summary>
internal sealed class StructureWriter : IDisposable
{
    /// <summary>How deep structures may stand in each other.</summary>
    private const int MaxDepth = 64;

    private readonly ArrayBufferWriter<byte> output = new();
    private readonly Utf8JsonWriter writer;
    private int depth;

    public StructureWriter() => writer = new Utf8JsonWriter(output, new JsonWriterOptions { Indented = true, SkipValidation = true, Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping });

    /// <summary>More would not be shown.</summary>
    public bool IsFull => writer.BytesPending + writer.BytesCommitted > ValueText.MaxBytes;

    public void Dispose() => writer.Dispose();

    public void BeginObject()
    {
        Deeper();
        writer.WriteStartObject();
    }

    public void EndObject()
    {
        depth--;
        writer.WriteEndObject();
    }

    public void BeginArray()
    {
        Deeper();
        writer.WriteStartArray();
    }

    public void EndArray()
    {
        depth--;
        writer.WriteEndArray();
    }

    public void Name(string name) => writer.WritePropertyName(name);

    public void Null() => writer.WriteNullValue();

    public void Truth(bool value) => writer.WriteBooleanValue(value);

    public void Number(long value) => writer.WriteNumberValue(value);

    public void Number(ulong value) => writer.WriteNumberValue(value);

    /// <summary>JSON has no number for what is not finite: it becomes a text.</summary>
    public void Number(double value)
    {
        if (double.IsFinite(value))
        {
            writer.WriteNumberValue(value);
        }
        else
        {
            writer.WriteStringValue(value.ToString(CultureInfo.InvariantCulture));
        }
    }

    public void Text(string value) => writer.WriteStringValue(value);

    /// <summary>Damaged UTF-8 is replaced; what could not be shown anyway is left out.</summary>
    public void Text(ReadOnlySpan<byte> utf8) => writer.WriteStringValue(Encoding.UTF8.GetString(utf8[..Math.Min(utf8.Length, ValueText.MaxBytes)]));

    public void Bytes(ReadOnlySpan<byte> bytes) => writer.WriteStringValue("0x" + Convert.ToHexStringLower(bytes[..Math.Min(bytes.Length, ValueText.MaxBytes / 2)]));

    public override string ToString()
    {
        writer.Flush();
        return Encoding.UTF8.GetString(output.WrittenSpan);
    }

    private void Deeper()
    {
        if (++depth > MaxDepth)
        {
            throw new FormatException($"structures stand more than {MaxDepth} deep in each other");
        }
    }
}
