using ActorBroker.Connect;
using ActorBroker.Connectors.Postgres.Settings;
using Npgsql.Replication;
using Npgsql.Replication.Internal;
using Npgsql.Replication.PgOutput;
using NpgsqlTypes;

namespace ActorBroker.Connectors.Postgres.Catalog;

/// <summary>The state of the connector's replication slot.</summary>
/// <param name="Confirmed">The LSN before which the slot no longer has transactions.</param>
/// <param name="IsLost">Whether the server has removed WAL that the slot needs.</param>
internal sealed record PgSlot(long Confirmed, bool IsLost, int? ActiveProcess)
{
    private const string Query = """
        SELECT coalesce(confirmed_flush_lsn - '0/0', 0)::int8, (wal_status = 'lost') IS TRUE, active_pid,
               (database = current_database() AND plugin = 'pgoutput') IS TRUE
        FROM pg_replication_slots WHERE slot_name = $1
        """;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    public static string FormatLsn(long lsn) => new NpgsqlLogSequenceNumber((ulong)lsn).ToString();

    public static async Task<PgSlot?> FindAsync(PgSession session, CdcSettings settings) => (await session.QueryAsync(
        Query,
        static row => row.GetBoolean(3)
            ? new PgSlot(row.GetInt64(0), row.GetBoolean(1), row[2] as int?)
            : throw new PluginSettingsException(
                "slot.name", "The slot belongs to another database or does not use pgoutput. Choose another name."),
        settings.Options.SlotName)).SingleOrDefault();

    /// <summary>Waits until a previous task has released the slot. Returns null if the slot does not exist.</summary>
    public static async Task<PgSlot?> WaitUntilFreeAsync(PgSession session, CdcSettings settings, CancellationToken cancellationToken)
    {
        var (options, time) = (settings.Options, settings.Context.Time);
        var started = time.GetTimestamp();
        while (true)
        {
            var slot = await FindAsync(session, settings);
            if (slot?.ActiveProcess is null)
            {
                return slot;
            }

            if (time.GetElapsedTime(started) >= options.SlotRetryDelay * options.SlotRetries)
            {
                throw new PluginSettingsException(
                    "slot.name", $"The slot is in use by server process {slot.ActiveProcess}. Give each connector its own slot.");
            }

            await Task.Delay(PollInterval, time, cancellationToken);
        }
    }

    /// <summary>Creates a slot and returns the LSN at which it starts.</summary>
    /// <param name="reader">A session that starts a transaction in which it sees exactly the commits before that LSN.</param>
    /// <param name="isTemporary">Creates a separate slot only for that transaction, and drops it again.</param>
    public static async Task<long> CreateAsync(
        CdcSettings settings, PgSession? reader, bool isTemporary, CancellationToken cancellationToken)
    {
        var name = isTemporary ? $"snapshot_{Guid.NewGuid():N}" : settings.Options.SlotName;
        settings.Logger.CreatingSlot(name);
        await using var connection = new LogicalReplicationConnection(PgConnectionString.Build(settings));
        await connection.Open(cancellationToken);
        var slot = new PgOutputReplicationSlot(await connection.CreateLogicalReplicationSlot(
            PgSession.Quote(name), settings.Options.PluginName, isTemporary, cancellationToken: cancellationToken));
        if (reader is not null)
        {
            await reader.ExecuteAsync("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY");
            await reader.ExecuteAsync($"SET TRANSACTION SNAPSHOT '{slot.SnapshotName}'");
        }

        return (long)(ulong)slot.ConsistentPoint;
    }

    public static Task DropAsync(PgSession session, CdcSettings settings) =>
        session.ExecuteAsync("SELECT pg_drop_replication_slot($1)", settings.Options.SlotName);
}
