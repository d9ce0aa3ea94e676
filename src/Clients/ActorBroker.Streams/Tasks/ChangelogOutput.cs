using ActorBroker.Client;
using ActorBroker.Records;

namespace ActorBroker.Streams;

/// <summary>Writes a store's updates to its changelog partition.</summary>
internal sealed class ChangelogOutput(ITaskOutput output, string topic, int partition) : IRecordWriter
{
    private byte[] keyBuffer = [];
    private byte[] valueBuffer = [];

    public void Write(OptionalBytes key, OptionalBytes value, long timestampMs, ReadOnlySpan<RecordHeader> headers = default) =>
        output.Send(new ProducerRecord(
            topic, Copy(key, ref keyBuffer), Copy(value, ref valueBuffer), partition, timestampMs < 0 ? null : timestampMs,
            headers.IsEmpty ? null : headers.ToArray()));

    private static ReadOnlyMemory<byte>? Copy(OptionalBytes field, ref byte[] buffer)
    {
        if (!field.HasValue)
        {
            return null;
        }

        if (buffer.Length < field.Bytes.Length)
        {
            buffer = new byte[Math.Max(field.Bytes.Length, 2 * buffer.Length)];
        }

        field.Bytes.CopyTo(buffer);
        return new ReadOnlyMemory<byte>(buffer, 0, field.Bytes.Length);
    }
}
