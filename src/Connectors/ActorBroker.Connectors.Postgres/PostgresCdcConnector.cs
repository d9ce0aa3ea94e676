using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using ActorBroker.Connect;
using ActorBroker.Connectors.Postgres.Capture;
using ActorBroker.Connectors.Postgres.Catalog;
using ActorBroker.Connectors.Postgres.Settings;
using ActorBroker.Model;
using Npgsql;
using Npgsql.Replication;

namespace ActorBroker.Connectors.Postgres;

/// <summary>Captures the changes of a PostgreSQL database, with Debezium's settings, records and offsets.</summary>
[Plugin("io.debezium.connector.postgresql.PostgresConnector")]
internal sealed class PostgresCdcConnector : SourceConnector<CdcOptions>, IVerifiableSource
{
    private const int MinServerVersion = 13;
    private const int FirstBackoffMs = 100;

    private static readonly TimeSpan DropTimeout = TimeSpan.FromSeconds(30);

    private CdcSettings settings = null!;
    private CaptureState? state;
    private bool hasFailed;

    public override bool SupportsExactlyOnce => true;

    public override bool DefinesTransactions => true;

    /// <summary>A WAL sender whose reader does not read keeps the server from shutting down.</summary>
    public override bool DisconnectsWhilePaused => true;

    /// <summary>The slot has the changes, but not the rows of a snapshot.</summary>
    internal override Func<IReadOnlyDictionary<string, object?>, bool>? Replays => Options.FlushDelay > TimeSpan.Zero
        ? static stored => CaptureOffset.Parse(stored) is { Snapshot: null, Incremental: { Active: null, IsPaused: false } }
        : null;

    public override async Task ValidateAsync(CancellationToken cancellationToken)
    {
        try
        {
            await using var session = await PgSession.OpenAsync(settings, cancellationToken);
            if (await session.ScalarAsync<int>("SELECT current_setting('server_version_num')::int / 10000") < MinServerVersion)
            {
                throw new PluginSettingsException("database.hostname", $"The connector needs PostgreSQL {MinServerVersion} or later.");
            }

            if (settings.Streams)
            {
                await ValidateReplicationAsync(session, cancellationToken);
            }
        }
        catch (Exception error) when (error is NpgsqlException or SocketException or TimeoutException or CryptographicException)
        {
            var setting = error switch
            {
                PostgresException { SqlState: PostgresErrorCodes.InvalidPassword } => "database.password",
                PostgresException { SqlState: PostgresErrorCodes.InvalidCatalogName } => "database.dbname",
                PostgresException { SqlState: PostgresErrorCodes.InvalidAuthorizationSpecification } => "database.user",
                PostgresException { SqlState: PostgresErrorCodes.InsufficientPrivilege } => "database.user",
                CryptographicException => "database.sslkey",
                _ => "database.hostname",
            };
            throw new PluginSettingsException(setting, Describe(error));
        }
    }

    public override async IAsyncEnumerable<SourceBatch> ReadAsync(
        SourceTaskContext task, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        state ??= new(settings, task);
        for (var retries = 0; ; retries++)
        {
            await using var batches = new CaptureAttempt(state, task, cancellationToken).ReadAsync().GetAsyncEnumerator(cancellationToken);
            while (true)
            {
                try
                {
                    if (!await batches.MoveNextAsync())
                    {
                        yield break;
                    }
                }
                catch (Exception error) when (!cancellationToken.IsCancellationRequested)
                {
                    hasFailed = true;
                    if (!IsTransient(error))
                    {
                        throw;
                    }

                    await BackOffAsync(error, retries, cancellationToken);
                    break;
                }

                (retries, hasFailed) = (0, false);
                yield return batches.Current;
            }
        }
    }

    public override ValueTask OnCommittedAsync(IReadOnlyList<SourcePosition> positions, CancellationToken cancellationToken)
    {
        if (positions is [{ Offset: { } offset }])
        {
            state?.Confirm(CaptureOffset.Parse(offset).Commit);
        }

        return default;
    }

    public override Task<bool> AlterOffsetsAsync(IReadOnlyList<SourcePosition> positions, CancellationToken cancellationToken)
    {
        foreach (var (partition, offset) in positions.Where(static position => position.Offset is not null))
        {
            if (partition.Count != 1 || !Options.TopicPrefix.Equals(partition.GetValueOrDefault("server")))
            {
                throw new ArgumentException("The partition must have one member, \"server\", with the value of topic.prefix.");
            }

            CaptureOffset.Parse(offset!);
        }

        return Task.FromResult(false);
    }

    public override async ValueTask DisposeAsync()
    {
        if (state?.Yielded is not null && !hasFailed && Options.DropSlotOnStop)
        {
            await DropSlotAsync();
        }

        await base.DisposeAsync();
    }

    public Task<ISourceTables> OpenTablesAsync(CancellationToken cancellationToken) =>
        Task.FromResult<ISourceTables>(new PgSourceTables(settings));

    public Task<long> CatchUpAsync(CancellationToken cancellationToken) => settings.Requests.CatchUpAsync(cancellationToken);

    public Task RecaptureAsync(string table, IReadOnlyList<string?[]> keys, CancellationToken cancellationToken) =>
        settings.Requests.RecaptureAsync(table, keys, cancellationToken);

    public void OnVerified(string? table, long mark) => settings.Requests.OnVerified(table, mark);

    protected override void Configure() => settings = new(Options, Context);

    private static bool IsTransient(Exception error) =>
        error is NpgsqlException { IsTransient: true } or IOException or SocketException or TimeoutException;

    private string Describe(Exception error) => $"Failed to use PostgreSQL at {Options.Hostname}:{Options.Port}: {error.Message}"
        + (error.InnerException is { } cause ? $" ({cause.Message})" : "");

    private async Task ValidateReplicationAsync(PgSession session, CancellationToken cancellationToken)
    {
        if (await session.ScalarAsync<string>("SHOW wal_level") != "logical")
        {
            throw new PluginSettingsException(
                "database.hostname", "Logical decoding is disabled. Run ALTER SYSTEM SET wal_level = logical and restart PostgreSQL.");
        }

        await using var replication = new LogicalReplicationConnection(PgConnectionString.Build(settings));
        await replication.Open(cancellationToken);
        await PgSlot.FindAsync(session, settings);
        await new PgPublication(session, settings).CheckAsync();
    }

    // A stream reconnects in place, which repeats no record. Before that, the worker restarts the task, which shows the
    // error in its status and aborts the transaction of a partly read table.
    private async Task BackOffAsync(Exception error, int retries, CancellationToken cancellationToken)
    {
        if (retries == Options.MaxRetries)
        {
            throw new IOException(Describe(error), error);
        }

        if (state!.Yielded is null || state.Offset.Snapshot is not null)
        {
            throw new RetriableConnectException(Describe(error), error);
        }

        var delayMs = new Backoff(FirstBackoffMs, (long)Options.MaxBackoff.TotalMilliseconds).DelayMs(retries + 1);
        Context.Logger.Reconnecting(error.Message.TrimEnd('.'), delayMs);
        await Task.Delay(TimeSpan.FromMilliseconds(delayMs), Context.Time, cancellationToken);
    }

    private async Task DropSlotAsync()
    {
        using var timeout = new CancellationTokenSource(DropTimeout, Context.Time);
        try
        {
            await using var session = await PgSession.OpenAsync(settings, timeout.Token);
            if (settings.Streams && await PgSlot.WaitUntilFreeAsync(session, settings, timeout.Token) is not null)
            {
                await PgSlot.DropAsync(session, settings);
            }
        }
        catch (Exception error) when (error is NpgsqlException or OperationCanceledException or PluginSettingsException or SocketException)
        {
            Context.Logger.SlotNotDropped(Options.SlotName, error.Message);
        }
    }
}
