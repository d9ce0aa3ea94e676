using ActorBroker.Connectors.Postgres.Settings;
using Npgsql;
using NpgsqlTypes;

namespace ActorBroker.Connectors.Postgres.Catalog;

/// <summary>An ordinary SQL connection. Parameters are sent as text, and the server infers their types.</summary>
internal sealed class PgSession(NpgsqlConnection connection, CancellationToken cancellationToken) : IAsyncDisposable
{
    public static async Task<PgSession> OpenAsync(CdcSettings settings, CancellationToken cancellationToken)
    {
        var connection = new NpgsqlConnection(PgConnectionString.Build(settings));
        var session = new PgSession(connection, cancellationToken);
        try
        {
            await connection.OpenAsync(cancellationToken);
            if (settings.Options.InitialStatements is { Length: > 0 } statements)
            {
                await session.ExecuteAsync(statements.Replace(";;", ";"));
                await session.ExecuteAsync(string.Concat(PgConnectionString.TextFormat.Select(static setting => $"SET {setting};")));
            }

            return session;
        }
        catch
        {
            await session.DisposeAsync();
            throw;
        }
    }

    public static string Quote(string identifier) => $"\"{identifier.Replace("\"", "\"\"")}\"";

    public async Task ExecuteAsync(string sql, params object?[] parameters)
    {
        await using var command = Command(sql, parameters);
        await command.ExecuteNonQueryAsync(cancellationToken);
    }

    /// <summary>Returns the first value, or the default if it is null or there is no row.</summary>
    public async Task<T?> ScalarAsync<T>(string sql, params object?[] parameters)
    {
        await using var command = Command(sql, parameters);
        return await command.ExecuteScalarAsync(cancellationToken) is not (null or DBNull) and var value ? (T)value : default;
    }

    public async Task<List<T>> QueryAsync<T>(string sql, Func<NpgsqlDataReader, T> read, params object?[] parameters)
    {
        await using var command = Command(sql, parameters);
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        var rows = new List<T>();
        while (await reader.ReadAsync(cancellationToken))
        {
            rows.Add(read(reader));
        }

        return rows;
    }

    /// <summary>Yields the reader at each row, with every column in its text form.</summary>
    public async IAsyncEnumerable<NpgsqlDataReader> ReadTextAsync(string sql, params object?[] parameters)
    {
        await using var command = Command(sql, parameters);
        command.AllResultTypesAreUnknown = true;
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        while (await reader.ReadAsync(cancellationToken))
        {
            yield return reader;
        }
    }

    /// <summary>Returns the end of the WAL that can be decoded.</summary>
    public Task<long> CurrentLsnAsync() => ScalarAsync<long>(
        "SELECT (CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_flush_lsn() END - '0/0')::int8");

    /// <summary>Returns an LSN after all visible commits. An asynchronous commit is flushed within three WAL writer cycles.</summary>
    public async Task<long> VisibleLsnAsync(TimeProvider time)
    {
        var inserted = await ScalarAsync<long>("SELECT (pg_current_wal_insert_lsn() - '0/0')::int8 WHERE NOT pg_is_in_recovery()");
        var maxWaitMs = await ScalarAsync<int>("SELECT 3 * setting::int FROM pg_settings WHERE name = 'wal_writer_delay'");
        var started = time.GetTimestamp();
        while (await CurrentLsnAsync() < inserted && time.GetElapsedTime(started).TotalMilliseconds < maxWaitMs)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(20), time, cancellationToken);
        }

        return await CurrentLsnAsync();
    }

    public async Task<PgVisibility> VisibilityAsync() => new((await ScalarAsync<string>("SELECT pg_current_snapshot()::text"))!);

    public ValueTask DisposeAsync() => connection.DisposeAsync();

    private NpgsqlCommand Command(string sql, object?[] parameters)
    {
        var command = new NpgsqlCommand(sql, connection);
        foreach (var value in parameters)
        {
            command.Parameters.Add(new() { NpgsqlDbType = NpgsqlDbType.Unknown, Value = (object?)value?.ToString() ?? DBNull.Value });
        }

        return command;
    }
}
