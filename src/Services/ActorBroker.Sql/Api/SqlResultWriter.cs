using System.Buffers;
using System.Text.Json;
using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Engine.Formats;

namespace ActorBroker.Sql.Api;

/// <summary>Buffers a query's result in one of the API's formats.</summary>
internal abstract class SqlResultWriter : IDisposable
{
    private const int FlushBytes = 32 * 1024;

    private readonly ArrayBufferWriter<byte> buffer = new();
    private readonly Utf8JsonWriter json;

    protected SqlResultWriter() => json = new(buffer, SqlApiJson.WriterOptions);

    public bool IsFull => buffer.WrittenCount >= FlushBytes;

    public IReadOnlyList<SqlSourceColumn> Columns { get; set; } = [];

    /// <summary>Gets or sets whether a header's schema marks the key columns. ksqlDB does so only for a pull query on a table.</summary>
    public bool MarksKeys { get; set; }

    /// <summary>Gets whether the client wants progress reports, and therefore gets the header without delay.</summary>
    public bool ReportsProgress { get; init; }

    /// <summary>Gets whether the client wants the pieces of a Parquet file instead of the rows.</summary>
    public bool ExportsParquet { get; init; }

    /// <summary>Gets or sets the headings for people, or null if they are the column names.</summary>
    public IReadOnlyList<string>? Labels { get; set; }

    /// <summary>Gets or sets the indexes of the BIGINT columns that people see as times.</summary>
    public IReadOnlyList<int> TimeColumns { get; set; } = [];

    protected IEnumerable<string> ColumnNames => Columns.Select(static column => column.Name);

    protected IEnumerable<string> ColumnTypes => Columns.Select(static column => column.Type.ToString());

    public abstract void WriteHeader(string queryId);

    public abstract void WriteRow(object?[] values, bool isTombstone);

    public abstract void WriteEnd(string message);

    /// <summary>Reports skipped records and failed expressions, in a format that has no final message.</summary>
    public virtual void WriteWarning(string warning, long skipped)
    {
    }

    public abstract void WriteError(ServiceException problem);

    /// <summary>Writes progress, or whatever keeps a proxy from closing an idle response, if the format allows either.</summary>
    public virtual void WriteHeartbeat(object progress)
    {
    }

    public async ValueTask FlushAsync(CancellationToken cancellation)
    {
        if (buffer.WrittenCount > 0)
        {
            await SendAsync(buffer.WrittenMemory, cancellation);
            buffer.ResetWrittenCount();
        }
    }

    public void Dispose() => json.Dispose();

    protected abstract ValueTask SendAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation);

    protected void Append(ReadOnlySpan<byte> text) => buffer.Write(text);

    protected void AppendJson(object value, ReadOnlySpan<byte> suffix)
    {
        json.Reset();
        JsonSerializer.Serialize(json, value, SqlApiJson.Options);
        Append(suffix);
    }

    protected void AppendValues(object?[] values, ReadOnlySpan<byte> suffix)
    {
        json.Reset();
        json.WriteStartArray();
        for (var i = 0; i < Columns.Count; i++)
        {
            SqlJson.Write(json, values[i], Columns[i].Type);
        }

        json.WriteEndArray();
        json.Flush();
        Append(suffix);
    }

    protected void AppendRowObject(object?[] values, bool isTombstone, ReadOnlySpan<byte> suffix)
    {
        Append("""{"row":{"columns":"""u8);
        AppendValues(values, isTombstone ? ""","tombstone":true}}"""u8 : "}}"u8);
        Append(suffix);
    }
}
