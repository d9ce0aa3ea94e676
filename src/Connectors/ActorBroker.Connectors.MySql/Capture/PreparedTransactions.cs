using ActorBroker.Connectors.MySql.Binlog;

namespace ActorBroker.Connectors.MySql.Capture;

/// <summary>
/// Holds XA transactions until they are decided. One that was prepared before the connector started is found in the binlog.
/// </summary>
internal sealed class PreparedTransactions(CaptureScope scope, CaptureIo io)
{
    private const int MaxTransactions = 10_000;

    private readonly Dictionary<string, BinlogTransaction> waiting = [];
    private long bytes;

    public void Add(BinlogTransaction prepared)
    {
        Remove(prepared);
        if (waiting.Count < MaxTransactions && prepared.Xid is { } xid)
        {
            if (bytes + prepared.Bytes > scope.Settings.MaxTransactionBytes)
            {
                prepared.Release();
            }

            bytes += prepared.Bytes;
            waiting[xid] = prepared;
        }
    }

    public BinlogTransaction? Remove(BinlogTransaction decision)
    {
        waiting.Remove(decision.Xid ?? "", out var prepared);
        bytes -= prepared?.Bytes ?? 0;
        return prepared;
    }

    public async Task<BinlogTransaction> TakeAsync(BinlogTransaction commit)
    {
        if (Remove(commit) is { } known)
        {
            return known;
        }

        var files = (await io.QueryAsync("SHOW BINARY LOGS")).Select(static row => row[0]!).Reverse()
            .SkipWhile(file => file != commit.File);
        foreach (var file in files)
        {
            if (await SearchAsync(file, commit) is { } found)
            {
                return found;
            }
        }

        throw new BinlogException(
            $"The XA transaction {commit.Xid} was committed, but the binlog with its rows is purged.") { IsPositionLost = true };
    }

    private async Task<BinlogTransaction?> SearchAsync(string file, BinlogTransaction commit)
    {
        using var connection = await BinlogConnection.OpenAsync(scope, new(file, 4), follows: false, io.Cancellation);
        var assembler = new TransactionAssembler(static () => 0);
        BinlogTransaction? latest = null;
        while (!connection.IsAtEnd)
        {
            while (connection.TryRead(out var next))
            {
                if (connection.Framer.File != file || (file == commit.File && next.End > commit.Start))
                {
                    return latest;
                }

                latest = assembler.Add(file, next) is { Outcome: BinlogOutcome.Prepared } prepared && prepared.Xid == commit.Xid
                    ? prepared
                    : latest;
            }

            await (connection.IsAtEnd ? Task.CompletedTask : connection.FillAsync());
        }

        return latest;
    }
}
