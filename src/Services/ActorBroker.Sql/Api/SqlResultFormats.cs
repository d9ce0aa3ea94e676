using System.Net.WebSockets;
using ActorBroker.Sql.Engine.Catalog;

namespace ActorBroker.Sql.Api;

/// <summary>The format of <c>/query</c>: an object on each line, optionally as the elements of an array.</summary>
internal sealed class SqlObjectRowsWriter(Stream body, bool isArray) : SqlResultWriter
{
    private ReadOnlySpan<byte> Separator => isArray ? ",\n"u8 : "\n"u8;

    private ReadOnlySpan<byte> Terminator => isArray ? "]\n"u8 : "\n"u8;

    public override void WriteHeader(string queryId)
    {
        var schema = string.Join(", ", Columns.Select(column =>
            $"`{column.Name.Replace("`", "``")}` {column.Type}{(MarksKeys && column.Role == SqlColumnRole.Key ? " KEY" : "")}"));
        object header = ReportsProgress
            ? new
            {
                queryId, schema, columnNames = ColumnNames, columnTypes = ColumnTypes, columnLabels = Labels ?? ColumnNames,
                timeColumns = TimeColumns,
            }
            : new { queryId, schema };
        Append(isArray ? "["u8 : []);
        AppendJson(new { header }, Separator);
    }

    public override void WriteRow(object?[] values, bool isTombstone) => AppendRowObject(values, isTombstone, Separator);

    public override void WriteEnd(string message) => AppendJson(new { finalMessage = message }, Terminator);

    public override void WriteError(ServiceException problem) =>
        AppendJson(new { errorMessage = SqlApiErrors.ToJson(problem) }, Terminator);

    public override void WriteHeartbeat(object progress)
    {
        if (ReportsProgress)
        {
            AppendJson(new { progress }, Separator);
        }
        else if (isArray)
        {
            Append("\n"u8);
        }
    }

    protected override ValueTask SendAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation) =>
        body.WriteAsync(bytes, cancellation);
}

/// <summary>The format of <c>/query-stream</c>: a header and an array for each row, as lines or as one array.</summary>
internal sealed class SqlArrayRowsWriter(Stream body, bool isArray) : SqlResultWriter
{
    public override void WriteHeader(string queryId)
    {
        Append(isArray ? "["u8 : []);
        AppendJson(new { queryId, columnNames = ColumnNames, columnTypes = ColumnTypes }, "\n"u8);
    }

    public override void WriteRow(object?[] values, bool isTombstone)
    {
        if (!isTombstone)
        {
            Append(isArray ? ","u8 : []);
            AppendValues(values, "\n"u8);
        }
    }

    public override void WriteWarning(string warning, long skipped)
    {
        Append(isArray ? ","u8 : []);
        AppendJson(new { warning, skipped }, "\n"u8);
    }

    public override void WriteEnd(string message) => Append(isArray ? "]\n"u8 : []);

    public override void WriteError(ServiceException problem)
    {
        Append(isArray ? ","u8 : []);
        AppendJson(SqlApiErrors.ToJson(problem), isArray ? "]\n"u8 : "\n"u8);
    }

    protected override ValueTask SendAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation) =>
        body.WriteAsync(bytes, cancellation);
}

/// <summary>The format of <c>/ws/query</c>: a message with the columns, then a message for each row.</summary>
internal sealed class SqlWebSocketWriter(WebSocket socket) : SqlResultWriter
{
    public (WebSocketCloseStatus Status, string Reason) Outcome { get; private set; } =
        (WebSocketCloseStatus.EndpointUnavailable, "interrupted");

    public override void WriteHeader(string queryId) => AppendJson(Columns.Select(SqlColumnJson.Column), "\n"u8);

    public override void WriteRow(object?[] values, bool isTombstone) => AppendRowObject(values, isTombstone, "\n"u8);

    public override void WriteWarning(string warning, long skipped) => AppendJson(new { warning, skipped }, "\n"u8);

    public override void WriteEnd(string message) => Outcome = (WebSocketCloseStatus.NormalClosure, "done");

    public override void WriteError(ServiceException problem)
    {
        // A close frame has room for only 123 bytes.
        AppendJson(new { errorMessage = SqlApiErrors.ToJson(problem) }, "\n"u8);
        var status = problem.Status < 500 ? WebSocketCloseStatus.InvalidMessageType : WebSocketCloseStatus.InternalServerError;
        Outcome = (status, problem.Error);
    }

    protected override async ValueTask SendAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation)
    {
        while (bytes.Span.IndexOf((byte)'\n') is >= 0 and var end)
        {
            await socket.SendAsync(bytes[..end], WebSocketMessageType.Text, endOfMessage: true, cancellation);
            bytes = bytes[(end + 1)..];
        }
    }
}
