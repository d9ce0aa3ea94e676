using ActorBroker.Connectors.Debezium.Integrity;
using ActorBroker.Connectors.Postgres.Events;

namespace ActorBroker.Connectors.Postgres.Capture;

internal enum DecodeOutcome
{
    Done,

    /// <summary>The message had no effect. Load the tables and decode it again.</summary>
    NeedsCatalog,

    /// <summary>The message had no effect, because it is beyond the end LSN.</summary>
    ReachedEnd,
}

/// <summary>Turns pgoutput messages into records and advances the offset. It does no I/O.</summary>
internal sealed class ChangeDecoder(CaptureState state, StreamedTables tables, IncrementalSnapshot incremental, long endLsn)
{
    private readonly ChangeRecordBuffer records = state.Records;
    private readonly CaptureOffset offset = state.Offset;
    private readonly char[] scratch = new char[16 * 1024];
    private TransactionProgress? delivered = state.Offset.Partial;
    private CapturedTransaction? transaction;
    private TransactionProgress progress;

    public bool InTransaction => transaction is not null;

    public uint TransactionId => progress.Id;

    private CapturedTransaction Transaction => transaction ?? throw new InvalidDataException("PostgreSQL sent a change without a BEGIN.");

    public DecodeOutcome Decode(ReadOnlySpan<byte> message, long lsn)
    {
        var reader = new PgOutputReader(message, scratch);
        var outcome = reader.Tag() switch
        {
            'B' => Begin(ref reader, lsn),
            'C' => Commit(lsn),
            'I' => Change(ref reader, lsn, "c", "INSERT"),
            'U' => Change(ref reader, lsn, "u", "UPDATE"),
            'D' => Change(ref reader, lsn, "d", "DELETE"),
            'T' => Truncate(ref reader, lsn),
            'M' => Message(ref reader),
            var tag => Metadata(ref reader, tag),
        };
        records.IsReplaying = false;
        records.Bytes += message.Length;
        return outcome;
    }

    private DecodeOutcome Begin(ref PgOutputReader reader, long lsn)
    {
        var commit = reader.Lsn();
        if (commit >= endLsn)
        {
            return DecodeOutcome.ReachedEnd;
        }

        records.StartSequence(commit);
        offset.TimeMicros = reader.UnixMicros();
        Advance(new(reader.Id(), lsn, 0, "BEGIN"));
        transaction = new(progress.Id, offset.TimeMicros, offset.Commit);
        records.AddBoundary(transaction, lsn, isEnd: false);
        incremental.OnBegin(progress.Id);
        return DecodeOutcome.Done;
    }

    private DecodeOutcome Commit(long lsn)
    {
        records.AddBoundary(Transaction, lsn, isEnd: true);
        delivered = delivered?.Id == progress.Id ? null : delivered;
        (offset.Commit, offset.Partial, transaction) = (lsn, null, null);
        return DecodeOutcome.Done;
    }

    private DecodeOutcome Change(ref PgOutputReader reader, long lsn, string operation, string kind)
    {
        if (!tables.TryGet(reader.Id(), out var table))
        {
            return DecodeOutcome.NeedsCatalog;
        }

        var change = table is null ? default : reader.Change(operation, table);
        if (tables.HasStaleEnums)
        {
            return DecodeOutcome.NeedsCatalog;
        }

        CountEvent(lsn, kind);
        Emit(table, change);
        return DecodeOutcome.Done;
    }

    private DecodeOutcome Truncate(ref PgOutputReader reader, long lsn)
    {
        var truncated = new CapturedTable?[reader.Int32()];
        reader.Flag();
        foreach (ref var table in truncated.AsSpan())
        {
            if (!tables.TryGet(reader.Id(), out table))
            {
                return DecodeOutcome.NeedsCatalog;
            }
        }

        CountEvent(lsn, "TRUNCATE");
        Array.ForEach(truncated, table => Emit(table, new("t", null, null)));
        return DecodeOutcome.Done;
    }

    private DecodeOutcome Message(ref PgOutputReader reader)
    {
        var (isTransactional, lsn) = (reader.Flag(), reader.Lsn());
        if (isTransactional)
        {
            CountEvent(lsn, "MESSAGE");
            records.AddMessage(Transaction, lsn, reader.Name(), reader.Content());
            return DecodeOutcome.Done;
        }

        if (lsn > endLsn)
        {
            return DecodeOutcome.ReachedEnd;
        }

        // Such a message is ordered like a commit, but Debezium does not advance lsn_commit for it.
        records.IsReplaying = lsn <= delivered?.Lsn;

        // The LSN is the message's end, at which the next commit can start.
        records.StartSequence(lsn - 1);
        records.AddMessage(new(null, records.NowMicros, offset.Commit), lsn, reader.Name(), reader.Content());
        offset.Commit = lsn;
        return DecodeOutcome.Done;
    }

    private DecodeOutcome Metadata(ref PgOutputReader reader, char tag)
    {
        switch (tag)
        {
            case 'R':
                tables.Announce(reader.Relation());
                break;
            case 'O':
                var lsn = reader.Lsn();
                Transaction.Origin = (reader.Name(), lsn);
                break;
            case not 'Y':
                throw new InvalidDataException($"PostgreSQL sent the unknown replication message '{tag}'.");
        }

        return DecodeOutcome.Done;
    }

    // Events of other tables count too, so that the offset does not depend on the filters.
    private void CountEvent(long lsn, string kind) => Advance(new(progress.Id, lsn, lsn == progress.Lsn ? progress.Count + 1 : 1, kind));

    private void Advance(TransactionProgress next)
    {
        progress = next;
        records.IsReplaying = delivered?.Covers(next) == true;
        offset.Partial = records.IsReplaying ? delivered : next;
    }

    private void Emit(CapturedTable? table, RowChange change)
    {
        if (table is null)
        {
            return;
        }

        var chunk = incremental.ChunkOutdatedBy(table, progress.Id);
        chunk?.FillUnchanged(table, change);
        if (records.AddChange(Transaction, progress.Lsn, table, change))
        {
            chunk?.Supersede(table, change);
        }

        if (change.Operation == "t" && !table.IsSignalTable && state.Settings.Options.SkippedOperations.Contains("t"))
        {
            state.Settings.Gaps.Add(table.Name.Id, CaptureGaps.Truncated);
        }
        else if (change is { Operation: "d", Before: { } old } && table.LacksKey(old))
        {
            state.Settings.Gaps.Add(table.Name.Id, "A delete has a wrong key, which is not in the replica identity. Set it to FULL.");
        }

        if (table.IsSignalTable && change.Operation == "c" && !records.IsReplaying
            && state.Settings.Options.SignalChannels.Contains("source"))
        {
            incremental.Signal = change.After;
        }
    }
}
