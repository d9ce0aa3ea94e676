using ActorBroker.Client;
using ActorBroker.WebConsole.Messages.Filters;
using ActorBroker.WebConsole.Messages.Showing;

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
            Headers = [.. Masked.Headers.Where(header => header.Key switch
            {
                RecordPointers.KeyHeader => !key.IsDecoded,
                RecordPointers.ValueHeader => !value.IsDecoded,
                _ => true,
            })],
        };
    }
}
