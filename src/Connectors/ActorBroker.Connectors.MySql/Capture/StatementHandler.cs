using ActorBroker.Connectors.Debezium.Integrity;
using ActorBroker.Connectors.MySql.Binlog;
using ActorBroker.Connectors.MySql.Ddl;
using ActorBroker.Connectors.MySql.Events;
using ActorBroker.Connectors.MySql.Settings;

namespace ActorBroker.Connectors.MySql.Capture;

/// <summary>Applies the binlog's statements to the catalog and the history, and rejects those that hide changes of rows.</summary>
internal sealed class StatementHandler(CaptureScope scope)
{
    private readonly MySqlCdcSettings settings = scope.Settings;

    /// <summary>Gets the number of statements that have changed the catalog or truncated a captured table.</summary>
    public int Version { get; private set; }

    public void Handle(in BinlogEvent raw, BinlogTransaction transaction, EventOrigin origin, int row)
    {
        var query = new QueryEvent(raw);
        if (TransactionAssembler.IsControlStatement(query.Text) || transaction.Header.IsVoid)
        {
            return;
        }

        var (text, session) = scope.Server.Decode(query);
        var catalog = scope.History.Catalog;
        switch (DdlParser.Parse(text, session))
        {
            case DdlStatement.ChangeRows change:
                RejectStatement(change.Tables, origin);
                break;
            case DdlStatement.Truncate truncate when catalog.Find(truncate.Name) is { } table && settings.Captures(table.Name):
                scope.Records.AddChange(scope.ConverterOf(table), null, null, origin, row);
                if (settings.Options.SkippedOperations.Contains("t"))
                {
                    Report(table.Name, CaptureGaps.Truncated);
                }

                Version++;
                break;
            case DdlStatement.Truncate or DdlStatement.Irrelevant:
                break;
            case var statement:
                Define(statement, session, transaction, origin, row);
                break;
        }
    }

    /// <param name="tables">The tables that the statement may change; null if they are unknown.</param>
    public void RejectStatement(IReadOnlyList<MySqlTableName>? tables, EventOrigin origin)
    {
        // A name that the catalog does not have is an alias, a keyword or a temporary table.
        var affected = tables?.Select(scope.History.Catalog.Find)
            .FirstOrDefault(table => table is not null && settings.Captures(table.Name));
        if (tables is null || affected is not null)
        {
            Fail(settings.Options.EventFailures, origin,
                $"A change of {affected?.Name.ToString() ?? "unknown tables"} was logged as a statement, so its rows are unknown. "
                + "Use binlog_format=ROW in all sessions. To skip it, set event.processing.failure.handling.mode=warn, "
                + "and then take a snapshot of the table.",
                affected?.Name);
        }
    }

    /// <summary>Fails, warns or does nothing, as a setting specifies.</summary>
    public void Fail(string mode, EventOrigin origin, string reason, MySqlTableName? table = null)
    {
        if (mode == "fail" && !scope.Records.IsReplaying)
        {
            throw new BinlogException(reason);
        }

        if (table is { } name && mode != "fail")
        {
            Report(name, "A change could not be read, and was skipped as configured.");
        }

        if (mode == "warn")
        {
            settings.Logger.EventSkipped($"{origin.File}:{origin.Position}", reason);
        }
    }

    private void Define(DdlStatement statement, DdlSession session, BinlogTransaction transaction, EventOrigin origin, int row)
    {
        var catalog = scope.History.Catalog;
        var before = statement switch
        {
            DdlStatement.AlterTable altered => catalog.Find(altered.Name),
            DdlStatement.ChangeIndex index => catalog.Find(index.Name),
            _ => null,
        };
        ReportMovedRows(statement);
        var changes = catalog.ApplyOrForget(statement, session, out var failure);
        if (before is not null && catalog.Find(before.Name) is { } after
            && TableComparison.RewritesRows(before, after, column => settings.IncludesColumn(after.NamesOf(column))))
        {
            Report(before.Name, CaptureGaps.Rewritten);
        }

        Version++;
        if (failure is not null)
        {
            var mayMatter = failure.Name is not { } name || settings.Captures(catalog.Normalize(name));
            Fail(mayMatter && !settings.Options.SkipsUnreadableDdl ? "fail" : "warn", origin,
                $"Failed to apply DDL for {failure.Name?.ToString() ?? "a table"}: {failure.Reason}. "
                + "If a session with binlog_format=STATEMENT or sql_log_bin=0 has changed the table, take a new snapshot. "
                + "Otherwise, set schema.history.internal.skip.unparseable.ddl=true.");
        }

        if (statement is DdlStatement.AlterTable alter && alter.Edits.Any(static edit => edit is TableEdit.MoveRows)
            && settings.Captures(alter.Name))
        {
            settings.Logger.RowsMoved(alter.Name.ToString());
        }

        if (changes.Exists(change => !MySqlCdcSettings.IsBuiltIn(change.Database)))
        {
            Record(statement, session, transaction, changes);
        }

        changes.ForEach(change => scope.Records.AddSchemaChange(change, scope.Records.Source(origin, change.Database, change.Table, row)));
    }

    private void Report(MySqlTableName name, string reason)
    {
        name = scope.History.Catalog.Normalize(name);
        if (settings.Includes(name))
        {
            settings.Gaps.Add(name.ToString(), reason);
        }
    }

    /// <summary>Reports the tables that a statement is about to remove rows from, or to add rows to.</summary>
    private void ReportMovedRows(DdlStatement statement)
    {
        var catalog = scope.History.Catalog;
        var edits = (statement as DdlStatement.AlterTable)?.Edits ?? [];
        List<(MySqlTableName From, MySqlTableName To)> renames = statement switch
        {
            DdlStatement.RenameTables rename => [.. rename.Steps.Select(static step => (step.From, step.To))],
            DdlStatement.AlterTable alter => [.. edits.OfType<TableEdit.Rename>().Select(edit => (alter.Name, edit.To))],
            _ => [],
        };
        renames.RemoveAll(static step => step.From == step.To);

        // A swap passes through a name that exists neither before nor after it.
        var targets = renames.Select(static step => step.To).Where((to, at) => !renames.Skip(at).Any(later => later.From == to)).ToList();
        var removed = statement switch
        {
            DdlStatement.DropTables drop => drop.Names,
            DdlStatement.CreateTable { IfNotExists: false } replace => [replace.Name],
            DdlStatement.DropDatabase drop => TablesOf(drop.Name),
            DdlStatement.CreateDatabase { Replaces: true } replace => TablesOf(replace.Name),
            _ => renames.Select(static step => step.From).Except(targets),
        };
        targets.ForEach(name => Report(name, CaptureGaps.Replaced));
        foreach (var name in removed.Where(name => catalog.Find(name) is not null))
        {
            Report(name, CaptureGaps.Removed);
        }

        foreach (var move in edits.OfType<TableEdit.MoveRows>())
        {
            Report(((DdlStatement.AlterTable)statement).Name, CaptureGaps.PartitionChanged);
            if (move.Other is { } other)
            {
                Report(other, CaptureGaps.Replaced);
            }
        }

        IEnumerable<MySqlTableName> TablesOf(string database) =>
            catalog.Tables.Select(static table => table.Name).Where(name => name == catalog.Normalize(name with { Database = database }));
    }

    private void Record(DdlStatement statement, DdlSession session, BinlogTransaction transaction, List<SchemaChange> changes)
    {
        var position = transaction.HasBegun ? transaction.Begin : transaction.End;
        var place = scope.Offset.Place with { File = transaction.File, Offset = position };
        var stored = new BinlogOffset(place) { Seconds = transaction.Seconds, ServerId = transaction.ServerId }.StorePlace();
        if (transaction.HasBegun)
        {
            stored["event"] = 1;
        }

        // A database has no entry in tableChanges, so its statement must not depend on the session.
        var ddl = statement is DdlStatement.CreateDatabase { Charset: null } create
            ? $"{statement.Text} CHARACTER SET {scope.History.Catalog.CharsetOf(create.Name)}"
            : statement.Text;
        scope.History.Add(stored, place, session.Database, ddl, changes.Select(static change => change.Change).OfType<MySqlTableChange>());
    }
}
