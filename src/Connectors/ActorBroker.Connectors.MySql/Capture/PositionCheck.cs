using ActorBroker.Connectors.MySql.Binlog;
using ActorBroker.Connectors.MySql.History;

namespace ActorBroker.Connectors.MySql.Capture;

/// <summary>Checks that the offset is a point in the history of the server that has the address now.</summary>
internal sealed class PositionCheck(CaptureScope scope, CaptureIo io)
{
    private const int MaxVisibilityChecks = 15;

    private static readonly TimeSpan VisibilityDelay = TimeSpan.FromMilliseconds(200);

    private readonly BinlogOffset offset = scope.Offset;
    private readonly MySqlServerInfo server = scope.Server;

    /// <summary>Returns the value of <see cref="BinlogOffset.Created"/> for a file's format event.</summary>
    public static string StampOf(string file, in BinlogEvent format) => $"{file}@{format.Seconds}";

    /// <summary>Ties the offset to this server.</summary>
    public async Task StampAsync()
    {
        offset.Created = await ReadStampAsync();
        offset.Server = server.Identity;
    }

    /// <exception cref="BinlogException">The stream would skip changes, or the server lacks changes that were delivered.</exception>
    public async Task RunAsync()
    {
        var isOtherServer = offset.Server is not null && offset.Server != server.Identity;
        var hasGtids = server.HasGtids && offset.Gtids is not null;
        if (isOtherServer && !hasGtids)
        {
            throw Lost($"belongs to the server {offset.Server}, but after a failover the address leads to {server.Identity}. "
                + "Only a position with GTIDs (gtid_mode=ON) is valid on another server.");
        }

        if (offset.Server == server.Identity && offset.Created?.StartsWith(offset.File + "@", StringComparison.Ordinal) == true)
        {
            await CheckFileAsync();
        }

        // MariaDB itself rejects a GTID that it lacks, but ignores a domain that it does not know.
        if (hasGtids && (!server.IsMariaDb || isOtherServer))
        {
            await CheckExecutedAsync();
        }
    }

    private BinlogException Lost(string reason) => new($"The position {offset.Place} {reason}") { IsPositionLost = true };

    private async Task CheckFileAsync()
    {
        var files = (await io.QueryAsync("SHOW BINARY LOGS"))
            .ConvertAll(static row => new BinlogPosition(row[0]!, MySqlServerInfo.Number(row[1])));
        var isReplaced = files.Find(end => end.File == offset.File) is { } file
            ? file.Offset < offset.Position || await ReadStampAsync() != offset.Created
            : files[^1].BaseName == offset.Place.BaseName && files[^1].CompareByFile(offset.Place) < 0;
        if (isReplaced)
        {
            throw Lost("is no longer available on the server, whose binlog was reset, cut by a crash, or restored from a backup.");
        }
    }

    private async Task CheckExecutedAsync()
    {
        var delivered = GtidSet.Parse($"{offset.Gtids},{offset.PartialGtid}");
        for (var checks = 1; ; checks++)
        {
            var text = (await io.QueryAsync(server.IsMariaDb ? "SELECT @@gtid_current_pos" : "SELECT @@global.gtid_executed"))[0][0] ?? "";
            var executed = GtidSet.Parse(text);
            executed.Add(delivered, source => !scope.Settings.IncludesSource(source));
            if (executed.Contains(delivered) || (await server.ReadPositionAsync(await io.SharedAsync())).Set!.Contains(delivered))
            {
                return;
            }

            if (checks == MaxVisibilityChecks)
            {
                var lost = Lost($"has transactions that the server lacks, as after a failover to a lagging replica. It has {executed}.");
                var mayCatchUp = server.Variables.GetValueOrDefault("read_only") == "ON";
                throw mayCatchUp && scope.Settings.Options.SnapshotMode != "when_needed" ? new IOException(lost.Message) : lost;
            }

            // A transaction is sent to replicas shortly before it counts as executed.
            await Task.Delay(VisibilityDelay, scope.Settings.Context.Time, io.Cancellation);
        }
    }

    private async Task<string?> ReadStampAsync()
    {
        using var connection = await BinlogConnection.OpenAsync(scope, new(offset.File, 4), follows: false, io.Cancellation);
        while (await connection.ReadAsync() is { } next)
        {
            if (next.Type == BinlogEventType.Format)
            {
                return StampOf(offset.File, next);
            }
        }

        throw new EndOfStreamException("The server ended the binlog stream.");
    }
}
