using System.Text.Json;
using ActorBroker.Connect;
using ActorBroker.Connectors.MySql.Binlog;
using ActorBroker.Connectors.MySql.Settings;

namespace ActorBroker.Connectors.MySql.Capture;

/// <summary>One connected run: recovers the schema history, takes the snapshot if one is due, and then streams.</summary>
internal sealed class MySqlCapture(MySqlCdcSettings settings, SourceTaskContext task, CancellationToken cancellation)
{
    private readonly MySqlCdcOptions options = settings.Options;

    /// <summary>Gets whether the run has reached the server.</summary>
    public bool HasConnected { get; private set; }

    /// <param name="stored">The offset to resume at; null starts with a snapshot.</param>
    public async IAsyncEnumerable<SourceBatch> ReadAsync(IReadOnlyDictionary<string, object?>? stored)
    {
        await using var io = new CaptureIo(settings, task, cancellation);
        var scope = new CaptureScope(settings, await MySqlServerInfo.ReadAsync(await io.SharedAsync()));
        scope.Server.CheckBinlog();
        HasConnected = true;
        settings.Requests.Rewind();

        // Debezium's unfinished snapshot has no cursor, and may not have a complete history.
        var offset = stored is null ? null : BinlogOffset.Parse(stored);
        offset = offset is { IsInSnapshot: true, Cursor: null } ? null : offset;
        if (offset is not null)
        {
            scope.Offset = offset;
            await (options.SnapshotMode == "initial_only" ? Task.CompletedTask : new PositionCheck(scope, io).RunAsync());
            await RecoverAsync(scope, io);
        }
        else if (options.SnapshotMode is "recovery" or "schema_only_recovery")
        {
            throw new PermanentConnectException(
                "The connector has no offset to recover the schema history for. Set snapshot.mode=initial.");
        }

        if (offset is null or { IsInSnapshot: true })
        {
            await Task.Delay(offset is null ? options.SnapshotDelay : TimeSpan.Zero, settings.Context.Time, cancellation);
            await foreach (var batch in new MySqlSnapshot(scope, io).ReadAsync(resumes: offset is not null))
            {
                yield return batch;
            }

            await Task.Delay(options.StreamingDelay, settings.Context.Time, cancellation);
        }

        if (options.SnapshotMode != "initial_only")
        {
            await AdaptGtidsAsync(scope, io);
            using var stream = new BinlogStream(scope, io);
            await foreach (var batch in stream.ReadAsync())
            {
                yield return batch;
            }
        }
    }

    private async Task RecoverAsync(CaptureScope scope, CaptureIo io)
    {
        var (place, number) = (scope.Offset.Place, 0);
        await foreach (var entry in io.Journal.ReadAsync(cancellation))
        {
            try
            {
                scope.History.Recover(entry, place);
                number++;
            }
            catch (Exception error) when (error is JsonException or InvalidOperationException or FormatException)
            {
                throw new PermanentConnectException(
                    $"Record {number} of {options.HistoryTopic} is not a schema history entry: {error.Message} Use a dedicated topic.",
                        error);
            }
        }

        if (scope.History.IsRecovered)
        {
            return;
        }

        if (options.SnapshotMode is not ("recovery" or "schema_only_recovery"))
        {
            throw new PermanentConnectException(
                $"The schema history topic {options.HistoryTopic} is missing, or has nothing for {place}. If no captured table has been "
                + "altered since then, set snapshot.mode=recovery. Otherwise, delete the connector's offsets to take a new snapshot.");
        }

        await new MySqlSnapshot(scope, io).RecoverHistoryAsync();
        await io.Journal.AppendAsync(scope.History.TakeUnwritten(), cancellation);
    }

    private async Task AdaptGtidsAsync(CaptureScope scope, CaptureIo io)
    {
        if (!scope.Server.HasGtids)
        {
            scope.Offset.Gtids = null;
        }
        else if (!scope.Server.IsMariaDb && scope.Offset.Gtids is { } gtids)
        {
            var purged = GtidSet.Parse((await io.QueryAsync("SELECT @@global.gtid_purged"))[0][0] ?? "");
            gtids.Add(purged, source => !settings.IncludesSource(source));
            if (!gtids.Contains(purged))
            {
                throw new BinlogException(
                    $"The position {scope.Offset.Place} is no longer available on the server, which has purged {purged}.")
                {
                    IsPositionLost = true,
                };
            }
        }
    }
}
