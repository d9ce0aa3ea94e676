using System.Net.Sockets;
using System.Runtime.CompilerServices;
using ActorBroker.Connect;
using ActorBroker.Connectors.Debezium.Integrity;
using ActorBroker.Connectors.MySql.Binlog;
using ActorBroker.Connectors.MySql.Capture;
using ActorBroker.Connectors.MySql.Settings;
using ActorBroker.Connectors.MySql.Wire;
using ActorBroker.Model;

namespace ActorBroker.Connectors.MySql;

/// <summary>Captures the changes of a MySQL server.</summary>
[Plugin("io.debezium.connector.mysql.MySqlConnector")]
internal sealed class MySqlCdcConnector() : BinlogCdcConnector("mysql");

/// <summary>Captures the changes of a MariaDB server.</summary>
[Plugin("io.debezium.connector.mariadb.MariaDbConnector")]
internal sealed class MariaDbCdcConnector() : BinlogCdcConnector("mariadb");

/// <summary>
/// Captures a binlog with Debezium's settings, records and offsets. The class only names the records; both work with both servers.
/// </summary>
internal abstract class BinlogCdcConnector(string name) : SourceConnector<MySqlCdcOptions>, IVerifiableSource
{
    private static readonly Backoff Reconnection = new(100, 2000);

    private MySqlCdcSettings settings = null!;
    private bool hasStarted;

    public override bool SupportsExactlyOnce => true;

    public override bool DefinesTransactions => true;

    public override bool DisconnectsWhilePaused => true;

    public override async Task ValidateAsync(CancellationToken cancellationToken)
    {
        try
        {
            using var session = await MySqlSession.OpenAsync(settings.CreateEndpoint(), cancellationToken);
            var server = await MySqlServerInfo.ReadAsync(session);
            server.CheckBinlog();
            await server.ReadPositionAsync(session);
        }
        catch (Exception error) when (IsTransient(error)
            || error is MySqlServerException or InvalidDataException or UnauthorizedAccessException)
        {
            throw new PluginSettingsException(
                error switch
                {
                    MySqlServerException { Number: MySqlErrorNumber.AccessDenied } => "database.password",
                    MySqlServerException { IsDenied: true } => "database.user",
                    _ => "database.hostname",
                },
                Describe(error));
        }
    }

    public override async IAsyncEnumerable<SourceBatch> ReadAsync(
        SourceTaskContext task, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var offset = await task.GetOffsetAsync(CaptureScope.PartitionOf(Options), cancellationToken);
        settings.Gaps.Load(task, offset);
        if (Options.SnapshotMode == "always" && !hasStarted && offset is not null && !BinlogOffset.Parse(offset).IsInSnapshot)
        {
            offset = null;
        }

        var (isPartial, hasConnected) = (false, false);
        for (var retries = 0; ; retries++)
        {
            var capture = new MySqlCapture(settings, task, cancellationToken);
            await using var batches = capture.ReadAsync(offset).GetAsyncEnumerator(cancellationToken);
            while (true)
            {
                try
                {
                    if (!await batches.MoveNextAsync())
                    {
                        yield break;
                    }
                }
                catch (BinlogException error)
                {
                    var mayStartAgain = Options.SnapshotMode == "when_needed" || (Options.SnapshotMode == "always" && !hasStarted);
                    offset = error.IsPositionLost && mayStartAgain ? null : throw Permanent(error);
                    settings.Gaps.Add(CaptureGaps.AllTables, CaptureGaps.PositionLost);
                    Context.Logger.SnapshotNeeded(error.Message);
                    await Task.Delay(TimeSpan.FromMilliseconds(Reconnection.DelayMs(retries + 1)), Context.Time, cancellationToken);
                    break;
                }
                catch (Exception error) when (IsTransient(error) && !cancellationToken.IsCancellationRequested)
                {
                    hasConnected |= capture.HasConnected;
                    await BackOffAsync(task, error, retries, reconnects: (hasConnected || hasStarted) && !isPartial, cancellationToken);
                    break;
                }

                if (retries > 0)
                {
                    task.SetProblem("connection", null);
                }

                (offset, isPartial, retries, hasStarted) = (batches.Current.Positions[0].Offset, batches.Current.IsPartial, 0, true);
                yield return batches.Current;
            }
        }
    }

    public override Task<bool> AlterOffsetsAsync(IReadOnlyList<SourcePosition> positions, CancellationToken cancellationToken)
    {
        foreach (var position in positions.Where(static position => position.Offset is not null))
        {
            _ = position.Partition.SequenceEqual(CaptureScope.PartitionOf(Options))
                ? BinlogOffset.Parse(position.Offset!)
                : throw new ArgumentException($"The partition must be {{\"server\": \"{Options.TopicPrefix}\"}}.");
        }

        return Task.FromResult(false);
    }

    public Task<ISourceTables> OpenTablesAsync(CancellationToken cancellationToken) =>
        Task.FromResult<ISourceTables>(new MySqlSourceTables(settings));

    public Task<long> CatchUpAsync(CancellationToken cancellationToken) => settings.Requests.CatchUpAsync(cancellationToken);

    public Task RecaptureAsync(string table, IReadOnlyList<string?[]> keys, CancellationToken cancellationToken) =>
        settings.Requests.RecaptureAsync(table, keys, cancellationToken);

    public void OnVerified(string? table, long mark) => settings.Requests.OnVerified(table, mark);

    protected override void Configure() => settings = new(Options, Context, name);

    private static bool IsTransient(Exception error) =>
        error is MySqlServerException { IsTransient: true } or IOException or SocketException or TimeoutException;

    private static PermanentConnectException Permanent(BinlogException error) => new(
        error.Message + (error.IsPositionLost ? " To take a new snapshot, set snapshot.mode=when_needed." : ""), error);

    private string Describe(Exception error) => $"Failed to use the database at {Options.Hostname}:{Options.Port}: {error.Message}";

    // Reconnecting in place repeats no record. Otherwise the worker restarts the task, and aborts the transaction of a partly read table.
    private Task BackOffAsync(SourceTaskContext task, Exception error, int retries, bool reconnects, CancellationToken cancellationToken)
    {
        if (!reconnects || retries == Options.MaxRetries)
        {
            throw retries == Options.MaxRetries
                ? new IOException(Describe(error), error)
                : new RetriableConnectException(Describe(error), error);
        }

        var delayMs = Reconnection.DelayMs(retries + 1);
        task.SetProblem("connection", Describe(error));
        Context.Logger.Reconnecting(error.Message.TrimEnd('.'), delayMs);
        return Task.Delay(TimeSpan.FromMilliseconds(delayMs), Context.Time, cancellationToken);
    }
}
