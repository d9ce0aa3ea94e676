using ActorBroker.Client;
using ActorBroker.WebConsole.Messages.Masking;
using ActorBroker.WebConsole.Messages.Showing;
using ActorBroker.Records;

namespace ActorBroker.WebConsole.Messages.Reading;

/// <summary>Makes <see cref="Message"/>s of records. The text that it makes has nothing of the record's own memory.</summary>
/// <param name="registry">Null where none is configured.</param>
/// <param name="keyFormat">One of <see cref="ValueFormats"/>.</param>
/// <param name="valueFormat">One of <see cref="ValueFormats"/>.</param>
public sealed class MessagePresenter(RecordMask mask, SchemaRegistry? registry, string keyFormat = ValueFormats.Auto, string valueFormat = ValueFormats.Auto)
{
    private const int MaxHeaders = 200;

    /// <summary>Hides what nobody may read. To be called before the record is looked at in any way.</summary>
    public ConsumeResult Hide(ConsumeResult record) => mask.Apply(record);

    /// <param name="record">As <see cref="Hide"/> returned it.</param>
    public async ValueTask<Message> PresentAsync(ConsumeResult record, CancellationToken cancellation)
    {
        var headers = new List<MessageHeader>(Math.Min(record.Headers.Count, MaxHeaders));
        foreach (var header in record.Headers.Take(MaxHeaders))
        {
            headers.Add(new MessageHeader(header.Key, await ShowAsync(header.Value, ValueFormats.Auto, cancellation).ConfigureAwait(false)));
        }

        return new Message(
            record.Partition.Partition,
            record.Offset,
            record.TimestampMs,
            record.TimestampType == TimestampType.LogAppendTime ? "append" : "create",
            await ShowAsync(record.Key, keyFormat, cancellation).ConfigureAwait(false),
            await ShowAsync(record.Value, valueFormat, cancellation).ConfigureAwait(false),
            headers,
            !mask.IsEmpty);
    }

    private async ValueTask<Shown?> ShowAsync(ReadOnlyMemory<byte>? bytes, string format, CancellationToken cancellation)
    {
        if (bytes is not { } value)
        {
            return null;
        }

        var schema = registry is not null && ValueText.SchemaId(value.Span) is { } id ? await registry.FindAsync(id, cancellation).ConfigureAwait(false) : null;
        return ValueText.Show(value.Span, format, schema);
    }
}
