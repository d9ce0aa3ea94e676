using ActorBroker.Client;

namespace ActorBroker.Sql.Engine.Scans;

/// <summary>The counters of a transient query. Only the query writes them; any thread may read them.</summary>
internal sealed class SqlQueryProgress(Action<Exception, ConsumeResult?>? onError)
{
    public long Records { get; private set; }

    public long Bytes { get; private set; }

    public long Skipped { get; private set; }

    /// <summary>Gets or sets the number of offsets to read, if it is known. Not every offset has a record.</summary>
    public long? Total { get; set; }

    /// <summary>Gets the position and cause of the first skipped record, or else of the first failed expression.</summary>
    public string? FirstError { get; private set; }

    /// <summary>Gets or sets the record to which errors are attributed.</summary>
    public ConsumeResult? Current { get; set; }

    /// <summary>Counts a record, or a table's row if it is null.</summary>
    public void Advance(ConsumeResult? record)
    {
        Current = record;
        Records++;
        Bytes += (record?.Key?.Length ?? 0) + (record?.Value?.Length ?? 0);
    }

    public void Report(Exception error)
    {
        if ((error is FormatException && ++Skipped == 1) || FirstError is null)
        {
            FirstError = Current is { } record ? $"{record.Partition} at offset {record.Offset}: {error.Message}" : error.Message;
        }

        onError?.Invoke(error, Current);
    }
}
