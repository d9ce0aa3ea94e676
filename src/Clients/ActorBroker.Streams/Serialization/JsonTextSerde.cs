using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace ActorBroker.Streams;

/// <summary>Plain JSON through System.Text.Json.</summary>
internal sealed class JsonTextSerde<T>(JsonTypeInfo<T> typeInfo) : Serde<T>
{
    private Utf8JsonWriter? idleWriter;

    public override void Serialize(T value, IBufferWriter<byte> output)
    {
        var options = typeInfo.Options;
        var writer = Interlocked.Exchange(ref idleWriter, null)
            ?? new Utf8JsonWriter(output, new() { Encoder = options.Encoder, Indented = options.WriteIndented, SkipValidation = true });
        writer.Reset(output);
        JsonSerializer.Serialize(writer, value, typeInfo);
        Volatile.Write(ref idleWriter, writer);
    }

    // A record that was produced from the first line of a file can start with a byte order mark.
    public override T Deserialize(ReadOnlySpan<byte> bytes) =>
        JsonSerializer.Deserialize(bytes.StartsWith(Encoding.UTF8.Preamble) ? bytes[3..] : bytes, typeInfo)!;
}
