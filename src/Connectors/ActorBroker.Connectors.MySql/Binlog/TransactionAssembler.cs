using System.Text;

namespace ActorBroker.Connectors.MySql.Binlog;

/// <summary>
/// Groups events into transactions. No row may be delivered before the end is known, because the binlog can contain a
/// rollback, a rollback to a savepoint, or an XA transaction that is only prepared.
/// </summary>
/// <param name="maxBytes">Returns how much of a transaction to retain.</param>
internal sealed class TransactionAssembler(Func<long> maxBytes)
{
    private const int MaxSavepoints = 1 << 20;

    private readonly GtidEventReader gtids = new();
    private readonly Dictionary<string, int> savepoints = new(StringComparer.OrdinalIgnoreCase);
    private BinlogTransaction current = new();
    private long limit;

    public bool IsOpen { get; private set; }

    /// <summary>Returns the transaction that this event completes. The object is reused, unless the transaction is prepared.</summary>
    public BinlogTransaction? Add(string file, in BinlogEvent next)
    {
        if (next.IsControl)
        {
            // A file that a crash has cut off can end within a transaction, which the server has rolled back.
            IsOpen &= next.Type != BinlogEventType.Format;
            return null;
        }

        var isHeader = next.Type
            is BinlogEventType.Gtid or BinlogEventType.AnonymousGtid or BinlogEventType.TaggedGtid or BinlogEventType.MariaDbGtid;
        if (isHeader || !IsOpen)
        {
            current.Reset(file, next, isHeader ? gtids.Read(next) : default);
            savepoints.Clear();
            (IsOpen, limit) = (true, maxBytes());
        }

        current.Add(next, limit);
        current.Outcome = next.Type switch
        {
            BinlogEventType.Query or BinlogEventType.CompressedQuery => Interpret(next),
            BinlogEventType.Xid or BinlogEventType.Incident => BinlogOutcome.Committed,
            BinlogEventType.XaPrepare => next.Body.Span is [0, ..] ? BinlogOutcome.Prepared : BinlogOutcome.Committed,
            _ => BinlogOutcome.Open,
        };
        if (current.Outcome == BinlogOutcome.Open)
        {
            return null;
        }

        var complete = current;
        (current, IsOpen) = (complete.Outcome == BinlogOutcome.Prepared ? new() : current, false);
        return complete;
    }

    /// <summary>Returns whether a statement only controls a transaction. The server writes these in one spelling.</summary>
    public static bool IsControlStatement(ReadOnlySpan<byte> text) => text.SequenceEqual("BEGIN"u8) || text.SequenceEqual("COMMIT"u8)
        || text.StartsWith("ROLLBACK"u8) || text.StartsWith("SAVEPOINT "u8) || text.StartsWith("XA "u8);

    private static string? After(string text, string prefix) =>
        text.StartsWith(prefix, StringComparison.Ordinal) ? text[prefix.Length..] : null;

    private BinlogOutcome Interpret(in BinlogEvent next)
    {
        var query = new QueryEvent(next);
        if (query.Text.SequenceEqual("BEGIN"u8) || query.Text.StartsWith("XA START "u8))
        {
            (current.HasBegun, current.Begin, current.Thread) = (true, next.Start, query.Thread);
            return BinlogOutcome.Open;
        }

        if (!IsControlStatement(query.Text))
        {
            return current.HasBegun ? BinlogOutcome.Open : BinlogOutcome.Committed;
        }

        var text = Encoding.Latin1.GetString(query.Text);
        if (After(text, "SAVEPOINT ") is { } name)
        {
            savepoints[name.Trim('`', '"')] = savepoints.Count < MaxSavepoints
                ? current.EventCount
                : throw new BinlogException($"A transaction has more than {MaxSavepoints} savepoints.");
        }
        else if (After(text, "ROLLBACK TO ") is { } target)
        {
            // MariaDB does not log a savepoint that precedes the transaction's first change.
            current.UndoFrom(savepoints.GetValueOrDefault(target.Trim('`', '"')));
        }

        var isOnlyDecision = current.Xid is null;
        current.Xid ??= After(text, "XA END ") ?? After(text, "XA COMMIT ") ?? After(text, "XA ROLLBACK ");
        return text switch
        {
            "COMMIT" => BinlogOutcome.Committed,
            "ROLLBACK" => BinlogOutcome.RolledBack,
            _ when After(text, "XA COMMIT ") is not null => isOnlyDecision ? BinlogOutcome.CommitsPrepared : BinlogOutcome.Committed,
            _ when After(text, "XA ROLLBACK ") is not null => isOnlyDecision ? BinlogOutcome.RollsBackPrepared : BinlogOutcome.RolledBack,
            _ => BinlogOutcome.Open,
        };
    }
}
