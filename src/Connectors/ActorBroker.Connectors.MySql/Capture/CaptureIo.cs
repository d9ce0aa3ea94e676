using ActorBroker.Connect;
using ActorBroker.Connectors.MySql.Settings;
using ActorBroker.Connectors.MySql.Wire;

namespace ActorBroker.Connectors.MySql.Capture;

/// <summary>The task, its journal and its connection for queries. They last until the next reconnection.</summary>
internal sealed class CaptureIo(MySqlCdcSettings settings, SourceTaskContext task, CancellationToken cancellation) : IAsyncDisposable
{
    // A table's query lasts as long as its rows are delivered. Each server runs only its own comment.
    private const string NoQueryTimeout = " /*!50708 , max_execution_time = 0 */ /*M!100101 , max_statement_time = 0 */";

    private const string ShowsGeneratedKeys = " /*!80030 , show_gipk_in_create_table_and_information_schema = ON */";

    private static readonly TimeSpan MaxIdleTime = TimeSpan.FromSeconds(5);

    private MySqlSession? shared;
    private long lastUsed;

    public SourceTaskContext Task { get; } = task;

    public CancellationToken Cancellation { get; } = cancellation;

    public SourceJournal Journal { get; } = task.OpenJournal!(settings.Options.HistoryTopic);

    /// <summary>Opens a connection whose results do not depend on the server's defaults.</summary>
    public static async Task<MySqlSession> OpenAsync(MySqlCdcSettings settings, CancellationToken cancellation)
    {
        var session = await MySqlSession.OpenAsync(settings.CreateEndpoint(), cancellation);
        try
        {
            await session.QueryAsync("SET NAMES utf8mb4, time_zone = '+00:00', sql_mode = '', sql_quote_show_create = 1, autocommit = 1, "
                + "sql_select_limit = 18446744073709551615, net_write_timeout = 600, "
                + $"lock_wait_timeout = {Math.Max(1, settings.Options.LockTimeoutMs / 1000)}{NoQueryTimeout}{ShowsGeneratedKeys}");
            var statements = (settings.Options.InitialStatements ?? "").Replace(";;", "\0").Split(';', StringSplitOptions.TrimEntries);
            foreach (var statement in statements.Where(static text => text != ""))
            {
                await session.QueryAsync(statement.Replace('\0', ';'));
            }

            return session;
        }
        catch
        {
            session.Dispose();
            throw;
        }
    }

    public Task<MySqlSession> OpenAsync() => OpenAsync(settings, Cancellation);

    /// <summary>Returns the shared connection. An idle one is replaced, because the server may have closed it.</summary>
    public async Task<MySqlSession> SharedAsync()
    {
        var time = settings.Context.Time;
        if (shared is null || time.GetElapsedTime(lastUsed) > MaxIdleTime)
        {
            CloseShared();
            shared = await OpenAsync();
        }

        lastUsed = time.GetTimestamp();
        return shared;
    }

    public async Task<List<string?[]>> QueryAsync(string sql) => await (await SharedAsync()).QueryAsync(sql);

    public void CloseShared()
    {
        shared?.Dispose();
        shared = null;
    }

    /// <summary>Stores the new entries of the history, and then returns the batch that depends on them.</summary>
    public async ValueTask<SourceBatch> FlushAsync(CaptureScope scope, bool isPartial = false)
    {
        if (scope.History.TakeUnwritten() is [_, ..] entries)
        {
            await Journal.AppendAsync(entries, Cancellation);
        }

        return scope.TakeBatch(isPartial);
    }

    public ValueTask DisposeAsync()
    {
        CloseShared();
        return Journal.DisposeAsync();
    }
}
