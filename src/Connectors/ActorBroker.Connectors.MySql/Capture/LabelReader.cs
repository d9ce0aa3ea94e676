using ActorBroker.Connectors.MySql.Binlog;
using ActorBroker.Connectors.MySql.Ddl;
using ActorBroker.Connectors.MySql.Values;
using ActorBroker.Connectors.MySql.Wire;

namespace ActorBroker.Connectors.MySql.Capture;

/// <summary>Recovers the labels of an ENUM or a SET in which the server's catalog shows a character of four bytes as <c>?</c>.</summary>
internal sealed class LabelReader(CaptureScope scope, CaptureIo io)
{
    private readonly HashSet<string> examined = [];

    /// <summary>Returns the same object if no label changes.</summary>
    /// <param name="actual">The server's current definition.</param>
    public async Task<MySqlTable> CompleteAsync(MySqlTable table, MySqlTable? actual, TableMap map)
    {
        var columns = table.Columns.ToArray();
        foreach (var (index, column) in table.Columns.Index())
        {
            var doubtful = Enumerable.Range(0, column.Labels.Count).Where(at => column.Labels[at].Contains('?')).ToList();
            if (doubtful.Count == 0 || column.Charset is not ("utf8mb4" or "utf16" or "utf16le" or "utf32" or "gb18030")
                || examined.Contains(IdOf(table, column)) || !scope.Settings.IncludesColumn(table.NamesOf(column)))
            {
                continue;
            }

            var labels = column.Labels.ToArray();
            var current = actual?.Columns.Where(other => other.HasName(column.Name)).SelectMany(TableComparison.ShownLabels) ?? [];
            var isCurrent = current.Take(labels.Length).SequenceEqual(TableComparison.ShownLabels(column));
            var found = map.Labels.TryGetValue(index, out var logged) && logged.Count == labels.Length
                ? doubtful.ToDictionary(static at => at, at => MySqlCharsets.DecoderOf(column.Charset)(logged[at]))
                : isCurrent ? await QueryAsync(table.Name, column, doubtful) : [];
            doubtful.ForEach(at => labels[at] = found.GetValueOrDefault(at, labels[at]));
            columns[index] = labels.SequenceEqual(column.Labels) ? column : column with { Labels = labels };
            examined.Add(IdOf(table, columns[index]));
            if (found.Count < doubtful.Count)
            {
                scope.Settings.Gaps.Add(
                    $"{table.Name}",
                    $"The server shows a label of the column {column.Name} with a question mark, which may stand for another character. "
                    + "Set binlog_row_metadata=FULL or grant CREATE TEMPORARY TABLES, and restart the task.");
            }
        }

        return columns.SequenceEqual(table.Columns) ? table : table with { Columns = columns };
    }

    private static string IdOf(MySqlTable table, MySqlColumn column) => $"{table.Name}.{column.Name} {string.Join(',', column.Labels)}";

    private static async Task<List<string?[]>?> TryQueryAsync(MySqlSession session, string sql)
    {
        try
        {
            return await session.QueryAsync(sql);
        }
        catch (MySqlServerException error) when (!error.IsTransient)
        {
            return null;
        }
    }

    /// <summary>Has the server convert numbers to labels: in a variable, in a temporary table, or else in the table's own rows.</summary>
    private async Task<Dictionary<int, string>> QueryAsync(MySqlTableName table, MySqlColumn column, List<int> indexes)
    {
        using var session = await io.OpenAsync();
        var name = MySqlSession.Quote(column.Name);
        var numbers = indexes.ToDictionary(at => $"{(column.Type.Kind == MySqlTypeKind.Set ? 1UL << at : (ulong)at + 1)}");
        List<string?[]> rows = [];
        if (scope.Server.IsMariaDb)
        {
            foreach (var number in numbers.Keys)
            {
                await TryQueryAsync(session, $"BEGIN NOT ATOMIC DECLARE v TYPE OF {table.Quoted}.{name} DEFAULT {number}; SET @v = v; END");
                rows.Add([number, await session.ScalarAsync("SELECT @v")]);
            }
        }
        else
        {
            // Before 8.0, the drop of a temporary table is written to the binlog.
            var copy = (table with { Table = "actorbroker_labels" }).Quoted;
            var hasCopy = scope.Server.Version.Major >= 8
                && await TryQueryAsync(session, $"CREATE TEMPORARY TABLE {copy} SELECT {name} FROM {table.Quoted} LIMIT 0") is not null
                && await TryQueryAsync(session, $"INSERT INTO {copy} VALUES ({string.Join("), (", numbers.Keys)})") is not null;
            var sql = $"SELECT /*+ MAX_EXECUTION_TIME(2000) */ DISTINCT CAST({name} AS UNSIGNED), {name} "
                + $"FROM {(hasCopy ? copy : table.Quoted)} WHERE {name} + 0 IN ({string.Join(", ", numbers.Keys)}) LIMIT {numbers.Count}";
            rows = await TryQueryAsync(session, sql) ?? [];
        }

        rows.RemoveAll(row => row[1] is null || !numbers.ContainsKey(row[0]!));
        return rows.ToDictionary(row => numbers[row[0]!], static row => row[1]!);
    }
}
