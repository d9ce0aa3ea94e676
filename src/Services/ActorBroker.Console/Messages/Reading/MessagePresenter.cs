using ActorBroker.Client;
using ActorBroker.Client.Serdes;
using ActorBroker.Model.Options;
using ActorBroker.Records;
using ActorBroker.WebConsole.Messages.Masking;
using ActorBroker.WebConsole.Messages.Showing;

namespace ActorBroker.WebConsole.Messages.Reading;

/// <summary>Masks and decodes records. The resulting <see cref="Message"/>s do not refer to the records' memory.</summary>
/// <param name="registry">The external registry, or null.</param>
/// <param name="keyFormat">One of <see cref="ValueFormats"/>.</param>
/// <param name="valueFormat">One of <see cref="ValueFormats"/>.</param>
public sealed class MessagePresenter(
    RecordMask mask, Showing.SchemaRegistry? registry, string keyFormat = ValueFormats.Auto, string valueFormat = ValueFormats.Auto)
{
    private const int MaxHeaders = 200;

    private SchemaCache? keys, values, headers;

    internal RecordCodec? Codec { get; init; } = registry?.Codec;

    /// <summary>Gets whether an unavailable registry fails the request, instead of leaving records undecoded.</summary>
    internal bool RequiresSchemas { get; init; }

    /// <inheritdoc cref="SchemaCache.WaitedMs"/>
    internal long WaitedMs => (keys?.WaitedMs ?? 0) + (values?.WaitedMs ?? 0) + (headers?.WaitedMs ?? 0);

    /// <summary>Masks a record without decoding it.</summary>
    public ConsumeResult Hide(ConsumeResult record) => mask.Apply(record);

    /// <param name="record">As <see cref="Hide"/> returned it.</param>
    public async ValueTask<Message> PresentAsync(ConsumeResult record, CancellationToken cancellation)
    {
        // Unlike the internal methods, this one may be called concurrently, so it cannot share the caches.
        var single = new MessagePresenter(new RecordMask([], ""), null, keyFormat, valueFormat) { Codec = Codec };
        var visible = await single.OpenAsync(record, cancellation).ConfigureAwait(false);
        return await single.ShowAsync(visible, cancellation).ConfigureAwait(false) with { Masked = !mask.IsEmpty };
    }

    /// <summary>Finds a stored record's schemas, and masks it.</summary>
    internal async ValueTask<VisibleRecord> OpenAsync(ConsumeResult stored, CancellationToken cancellation)
    {
        keys ??= new SchemaCache(Codec, new(stored.Partition.Topic, IsKey: true), RequiresSchemas);
        values ??= new SchemaCache(Codec, new(stored.Partition.Topic, IsKey: false), RequiresSchemas);
        var keySchema = await keys.FindAsync(RecordFrame.Of(stored, isKey: true), cancellation).ConfigureAwait(false);
        var valueSchema = await values.FindAsync(RecordFrame.Of(stored, isKey: false), cancellation).ConfigureAwait(false);
        var key = VisiblePayload.Create(stored.Key, keySchema, mask, MaskedPart.Key);
        var value = VisiblePayload.Create(stored.Value, valueSchema, mask, MaskedPart.Value);
        var masked = mask.IsEmpty ? stored : stored with { Key = key.Bytes, Value = value.Bytes, Headers = mask.HideHeaders(stored) };
        return new VisibleRecord(masked, key, value);
    }

    internal async ValueTask<Message> ShowAsync(VisibleRecord visible, CancellationToken cancellation)
    {
        var record = visible.Masked;
        headers ??= new SchemaCache(Codec, new(record.Partition.Topic, IsKey: false), isRequired: false);
        var shown = new List<MessageHeader>(Math.Min(record.Headers.Count, MaxHeaders));
        foreach (var header in record.Headers.Take(MaxHeaders))
        {
            var schema = await headers.FindAsync(header.Value is { } data ? new RecordFrame(data) : null, cancellation)
                .ConfigureAwait(false);
            shown.Add(new MessageHeader(header.Key, new VisiblePayload(header.Value, schema).Show(ValueFormats.Auto)));
        }

        return new Message(
            record.Partition.Partition,
            record.Offset,
            record.TimestampMs,
            record.TimestampType == TimestampType.LogAppendTime ? "append" : "create",
            visible.Key.Show(keyFormat),
            visible.Value.Show(valueFormat),
            shown,
            !mask.IsEmpty);
    }
}
