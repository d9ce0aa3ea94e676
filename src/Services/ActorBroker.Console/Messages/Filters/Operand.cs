using System.Text;
using ActorBroker.Schemas;

namespace ActorBroker.WebConsole.Messages.Filters;

internal enum RecordField
{
    Key,
    Value,
    Header,
    Partition,
    Offset,
    Time,
    Size,
}

/// <summary>One side of a comparison.</summary>
internal abstract class Operand
{
    public abstract FilterValue Read(FilterInput record);
}

/// <summary>What the filter says itself.</summary>
internal sealed class Literal(FilterKind kind, string text, decimal number) : Operand
{
    private readonly byte[] bytes = Encoding.UTF8.GetBytes(text);

    public FilterKind Kind { get; } = kind;

    public string Text { get; } = text;

    public override FilterValue Read(FilterInput record) => Kind switch
    {
        FilterKind.Absent => default,
        FilterKind.Text => FilterValue.Of(bytes),
        FilterKind.Number => FilterValue.Of(number, bytes),
        _ => FilterValue.Of(number != 0),
    };
}

/// <summary>A part of the record; of key, value and headers also a place in their JSON.</summary>
internal sealed class Field(RecordField field, string header, JsonQuery? path) : Operand
{
    public RecordField Of { get; } = field;

    public bool IsWholeKey => Of == RecordField.Key && path is null;

    /// <summary>Gets the name of the value's property, if the path has no other step.</summary>
    public string? Column { get; init; }

    public override FilterValue Read(FilterInput record) => Of switch
    {
        RecordField.Key => Find(record.Key),
        RecordField.Value => Find(record.Value),
        RecordField.Header => Find(Header(record)),
        RecordField.Partition => FilterValue.Of(record.Source.Partition.Partition),
        RecordField.Offset => FilterValue.Of(record.Source.Offset),
        RecordField.Time => FilterValue.Of(record.Source.TimestampMs),
        _ => FilterValue.Of((record.Source.Key?.Length ?? 0) + (long)(record.Source.Value?.Length ?? 0)),
    };

    private FilterValue Find(ReadOnlyMemory<byte>? part) => part is not { } bytes ? default : path is null ? FilterValue.Of(bytes.Span) : RecordJson.Find(bytes.Span, path);

    /// <summary>The last one of the name, as Kafka's clients take it.</summary>
    private ReadOnlyMemory<byte>? Header(FilterInput record)
    {
        for (var i = record.Source.Headers.Count - 1; i >= 0; i--)
        {
            if (record.Source.Headers[i].Key == header)
            {
                return record.Source.Headers[i].Value;
            }
        }

        return null;
    }
}
