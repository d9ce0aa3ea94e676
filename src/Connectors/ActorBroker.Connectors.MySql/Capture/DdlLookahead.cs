using ActorBroker.Connectors.MySql.Binlog;
using ActorBroker.Connectors.MySql.Ddl;
using ActorBroker.Connectors.MySql.History;

namespace ActorBroker.Connectors.MySql.Capture;

/// <summary>Reads ahead of the stream to find out whether a table's current definition was already valid at its position.</summary>
internal sealed class DdlLookahead(CaptureScope scope, CaptureIo io)
{
    private readonly Dictionary<string, BinlogPosition> lastDdl = new(StringComparer.OrdinalIgnoreCase);
    private BinlogPosition scanned = new("", 0);

    /// <summary>Returns whether DDL for a table follows a position. Each part of the binlog is read at most once.</summary>
    public async Task<bool> HasDdlAsync(MySqlTableName name, BinlogPosition after, BinlogPosition end)
    {
        if (scanned.CompareByFile(after) <= 0)
        {
            scanned = after;
            lastDdl.Clear();
        }

        if (after.BaseName != end.BaseName || IsFound())
        {
            return true;
        }

        if (scanned.CompareByFile(end) >= 0)
        {
            return false;
        }

        using var connection = await BinlogConnection.OpenAsync(scope, new(scanned.File, scanned.Offset), follows: false, io.Cancellation);
        while (await connection.ReadAsync() is { } next)
        {
            var position = new BinlogPosition(connection.Framer.File, connection.Framer.Position);
            if (next.Type is BinlogEventType.Query or BinlogEventType.CompressedQuery)
            {
                Array.ForEach(TablesOf(next), table => lastDdl[$"{table}"] = position);
            }

            if (position.CompareByFile(end) >= 0 || (next.Type == BinlogEventType.Query && IsFound()))
            {
                scanned = position;
                return IsFound();
            }
        }

        // MariaDB does not send every kind of event.
        scanned = end;
        return IsFound();

        bool IsFound() => lastDdl.GetValueOrDefault($"{name}")?.CompareByFile(after) > 0;
    }

    private MySqlTableName[] TablesOf(in BinlogEvent raw)
    {
        var query = new QueryEvent(raw);
        if (TransactionAssembler.IsControlStatement(query.Text))
        {
            return [];
        }

        var (text, session) = scope.Server.Decode(query);
        return DdlParser.Parse(text, session) switch
        {
            DdlStatement.CreateTable create => [create.Name],
            DdlStatement.AlterTable alter => [alter.Name, .. alter.Edits.OfType<TableEdit.Rename>().Select(static rename => rename.To)],
            DdlStatement.ChangeIndex index => [index.Name],
            DdlStatement.RenameTables rename => [.. rename.Steps.SelectMany(static step => new[] { step.From, step.To })],
            DdlStatement.DropTables drop => [.. drop.Names],
            DdlStatement.Unreadable { Name: { } name } => [name],
            _ => [],
        };
    }
}
