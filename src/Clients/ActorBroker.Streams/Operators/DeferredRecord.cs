using System.Buffers;
using System.Text;
using ActorBroker.Client;
using ActorBroker.Records;

namespace ActorBroker.Streams;

/// <summary>An entry of a suppression's or a join's buffer, with the origin of the record.</summary>
internal sealed record DeferredRecord(long TimestampMs, long Offset, string? Topic, int Partition, RecordHeader[] Headers)
{
    private const int SameAsPrior = -2;

    public static Serde<DeferredRecord> Serde { get; } = StreamSerdes.Create(static (entry, output) => entry.Write(output), Read);

    /// <summary>Gets the value that downstream operators saw last.</summary>
    public byte[]? Prior { get; init; }

    public byte[]? Old { get; init; }

    public byte[]? New { get; init; }

    public long BufferTimeMs { get; init; }

    public static StoreDefinition<byte[], DeferredRecord> DefineStore(string name, bool hasGeneratedName) =>
        new(name, StateStoreKind.KeyValue, StreamSerdes.Bytes, Serde) { IsBuffer = true, HasGeneratedName = hasGeneratedName };

    /// <summary>Returns the headers without references to the consumer's buffers.</summary>
    public static RecordHeader[] Copy(RecordHeader[] headers) => headers is []
        ? headers
        : Array.ConvertAll(headers, static header => header.Value is { } value ? header with { Value = value.ToArray() } : header);

    /// <summary>Returns a substitute for the input record: its position, with the buffered key and value.</summary>
    public ConsumeResult? AsInput(ReadOnlyMemory<byte> key) => Topic is null
        ? null
        : new(new(Topic, Partition), Offset, TimestampMs, key, New is null ? default(ReadOnlyMemory<byte>?) : New, Headers, -1);

    private static DeferredRecord Read(ReadOnlySpan<byte> input)
    {
        var (timestampMs, offset, topic, partition) = (input.TakeInt64(), input.TakeInt64(), input.TakeSized(), input.TakeInt32());
        var headers = new List<RecordHeader>();
        for (var count = input.TakeInt32(); count > 0; count--)
        {
            var name = Encoding.UTF8.GetString(input.TakeSized()!);
            headers.Add(input.TakeSized() is { } value ? new(name, value) : new(name, null));
        }

        var prior = input.TakeSized();
        var oldLength = input.TakeInt32();
        return new(timestampMs, offset, topic is null or [] ? null : Encoding.UTF8.GetString(topic), partition, [.. headers])
        {
            Prior = prior,
            Old = oldLength switch { SameAsPrior => prior, < 0 => null, _ => input.TakeBytes(oldLength).ToArray() },
            New = input.TakeSized(),
            BufferTimeMs = input.TakeInt64(),
        };
    }

    private void Write(IBufferWriter<byte> output)
    {
        output.PutInt64(TimestampMs);
        output.PutInt64(Offset);
        output.PutSized(Encoding.UTF8.GetBytes(Topic ?? ""));
        output.PutInt32(Partition);
        output.PutInt32(Headers.Length);
        foreach (var header in Headers)
        {
            output.PutSized(Encoding.UTF8.GetBytes(header.Key));
            output.PutSized(header.Value?.ToArray());
        }

        output.PutSized(Prior);
        if (Old is not null && Prior is not null && Old.AsSpan().SequenceEqual(Prior))
        {
            output.PutInt32(SameAsPrior);
        }
        else
        {
            output.PutSized(Old);
        }

        output.PutSized(New);
        output.PutInt64(BufferTimeMs);
    }
}
