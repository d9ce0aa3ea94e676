using ActorBroker.Client;
using ActorBroker.Client.Serdes;
using ActorBroker.WebConsole.Messages.Filters;

namespace ActorBroker.WebConsole.Messages.Reading;

/// <summary>A record after masking, with its schemas. Filters, views and exports see nothing else of a record.</summary>
internal readonly record struct VisibleRecord(ConsumeResult Masked, VisiblePayload Key, VisiblePayload Value)
{
    public bool Matches(FilterExpression filter) =>
        filter.IsEverything || filter.Matches(new FilterInput(Masked, Key.Decode().Bytes, Value.Decode().Bytes));

    /// <summary>Returns the record for a file. A decoded payload loses its schema header, which no longer describes it.</summary>
    public ConsumeResult Export(bool decode)
    {
        var (key, value) = decode ? (Key.Decode(), Value.Decode()) : (Key, Value);
        return !key.IsDecoded && !value.IsDecoded ? Masked : Masked with
        {
            Key = key.Bytes,
            Value = value.Bytes,
            Headers = RecordFrame.WithoutHeaders([.. Masked.Headers], key.IsDecoded, value.IsDecoded),
        };
    }
}
