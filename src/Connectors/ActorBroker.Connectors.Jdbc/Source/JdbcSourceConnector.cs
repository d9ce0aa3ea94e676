using System.Data.Common;
using System.Runtime.CompilerServices;
using System.Text.Json;
using ActorBroker.Connect;
using ActorBroker.Connectors.Jdbc.Databases;

namespace ActorBroker.Connectors.Jdbc.Source;

/// <summary>Polls tables, or a query, for new and changed rows.</summary>
[Plugin("io.confluent.connect.jdbc.JdbcSourceConnector")]
internal sealed class JdbcSourceConnector : SourceConnector<JdbcSourceOptions>
{
    private const string TablesKey = "tables";

    private SqlDatabase database = null!;
    private SourceTableSelector selector = null!;

    public override bool SupportsExactlyOnce => Options.UsesIncrementing;

    public override async Task ValidateAsync(CancellationToken cancellationToken)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(Options.ValidationTimeout);
        var (setting, action) = (JdbcUrl.Setting, "connect to the database");
        try
        {
            await database.OpenAsync(deadline.Token, retry: false);
            (setting, action) = Options.Query is "" ? ("table.whitelist", "read the tables") : ("query", "run the query");
            await selector.ValidateNamesAsync(deadline.Token);
            SqlTableName?[] tables = Options.Query is "" ? [.. await selector.ListAsync(deadline.Token)] : [null];
            foreach (var table in tables)
            {
                await new TableQuery(Options, database, selector, table).DescribeAsync(deadline.Token);
            }
        }
        catch (Exception error) when (error is not PluginSettingsException && !cancellationToken.IsCancellationRequested)
        {
            var reason = deadline.IsCancellationRequested ? "timed out (table.monitoring.startup.polling.limit.ms)." : error.Message;
            throw new PluginSettingsException(setting, $"Failed to {action}: {reason}");
        }
        finally
        {
            await database.DisposeAsync();
        }
    }

    public override async IAsyncEnumerable<TaskPlan> PlanTasksAsync(
        int maxTasks, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        if (Options.Query is not "")
        {
            yield return TaskPlan.Of(1);
            yield break;
        }

        List<SqlTableName>? planned = null;
        while (true)
        {
            var tables = await ListTablesAsync(planned, cancellationToken);
            if (planned is null || !tables.SequenceEqual(planned))
            {
                planned = tables;
                if (tables.Count == 0)
                {
                    Context.Logger.NoTables();
                }

                var shares = tables.Index().GroupBy(table => table.Index % maxTasks, static table => table.Item);
                yield return new(
                    [.. shares.Select(static share => new Dictionary<string, string> { [TablesKey] = JsonSerializer.Serialize(share) })]);
            }

            await Task.Delay(Options.TablePollInterval, Context.Time, cancellationToken);
        }
    }

    public override async IAsyncEnumerable<SourceBatch> ReadAsync(
        SourceTaskContext task, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var clock = new CommitHorizon(Options, database, Context, task);
        var tables = Options.Query is "" ? JsonSerializer.Deserialize<List<SqlTableName?>>(task.Assignment[TablesKey])! : [null];
        var hasRounds = Options.Mode == "bulk" && tables.Count > 1;
        var pollers = tables.ConvertAll(table =>
            new TablePoller(Options, database, new(Options, database, selector, table), clock, Context) { IsPartOfRound = hasRounds });
        while (true)
        {
            foreach (var poller in pollers.Where(static poller => !poller.IsHalted))
            {
                await database.OpenAsync(cancellationToken);
                await using (var batches = poller.PollAsync(task, cancellationToken).GetAsyncEnumerator(cancellationToken))
                {
                    while (!poller.IsHalted && await TryMoveNextAsync(poller, batches, cancellationToken))
                    {
                        yield return batches.Current;
                    }
                }

                // A batch that the worker has rejected leaves its transaction open.
                await (poller.IsHalted ? database.DisposeAsync() : default);
                ThrowIfAllFailed(pollers);
                var next = poller.IsHalted ? "It is not polled again until the task restarts." : "Each poll retries it.";
                task.SetProblem($"{poller}", poller.Failure is { } failure ? $"{failure.Message.TrimEnd('.')}. {next}" : null);
            }

            if (hasRounds)
            {
                // Only a whole round is progress. Without the callback, an exactly-once worker would skip the empty batch.
                yield return new([]) { OnDelivered = static _ => default };
            }

            // SQLite completes synchronously, so a zero interval would otherwise never release the thread.
            await Task.Delay(Options.PollInterval, Context.Time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        }
    }

    public override Task<bool> AlterOffsetsAsync(IReadOnlyList<SourcePosition> positions, CancellationToken cancellationToken)
    {
        foreach (var (partition, offset) in positions.Where(static position => position.Offset is not null))
        {
            if (partition.GetValueOrDefault(Options.Query is "" ? "table" : "query") is not string)
            {
                throw new ArgumentException(
                    """A partition is {"protocol":"1","table":"schema.table"}, or {"query":"query"} for a query.""");
            }

            _ = TableCursor.FromOffset(offset!, database.Zone);
        }

        return Task.FromResult(true);
    }

    public override async ValueTask DisposeAsync()
    {
        await (database?.DisposeAsync() ?? default);
        await base.DisposeAsync();
    }

    protected override void Configure()
    {
        var tableSettings = Options.IncludedNames.Count + Options.ExcludedNames.Count + Options.IncludedPatterns.Count
            + Options.ExcludedPatterns.Count + Options.IncrementingMapping.Count + Options.TimestampMapping.Count;
        PluginSettingError? error = Options switch
        {
            { PlainQuery: not "", MaskedQuery: not "" } => new("query", "Set either query or query.masked."),
            { Query: not "" } when tableSettings > 0 => new("query", "A query cannot be combined with table lists or column mappings."),
            { Query: not "", TopicPrefix: "" } => new("topic.prefix", "A query needs this setting, which names its topic."),
            { UsesTimestamp: true, TimestampColumns: [], TimestampMapping: [] } =>
                new("timestamp.column.name", "This mode needs a timestamp column."),
            { TimestampColumns: not [], TimestampMapping: not [] } =>
                new("timestamp.column.name", "Set either this or timestamp.columns.mapping."),
            { IncrementingColumn: not "", IncrementingMapping: not [] } =>
                new("incrementing.column.name", "Set either this or incrementing.column.mapping."),
            _ => null,
        };
        database = error is null ? SqlDatabase.Create(Options, Context, isSource: true) : throw new PluginSettingsException([error]);
        selector = new(Options, database);
    }

    private async Task<List<SqlTableName>> ListTablesAsync(List<SqlTableName>? previous, CancellationToken cancellationToken)
    {
        try
        {
            await database.OpenAsync(cancellationToken);
            return await selector.ListAsync(cancellationToken);
        }
        catch (Exception error) when (previous is not null && database.IsTransient(error))
        {
            Context.Logger.QueryFailed("the list of tables", error.Message);
            return previous;
        }
        finally
        {
            await database.DisposeAsync();
        }
    }

    /// <summary>Returns false at the end of a poll, whether it has succeeded or failed.</summary>
    private async Task<bool> TryMoveNextAsync(
        TablePoller poller, IAsyncEnumerator<SourceBatch> batches, CancellationToken cancellationToken)
    {
        try
        {
            var hasBatch = await batches.MoveNextAsync();
            if (!hasBatch)
            {
                poller.EndPoll(null);
            }

            return hasBatch;
        }
        catch (Exception error) when (error is DbException or PluginSettingsException or PermanentConnectException
            || database.IsTransient(error))
        {
            await database.DisposeAsync();
            cancellationToken.ThrowIfCancellationRequested();
            if (database.IsTransient(error) && poller.Failures == Options.QueryRetries)
            {
                throw new IOException($"Failed to read {poller}: {error.Message}", error);
            }

            poller.EndPoll(error);
            return false;
        }
    }

    /// <summary>Fails the task if no table works. It continues if only some errors are permanent, which a restart forgets.</summary>
    private void ThrowIfAllFailed(List<TablePoller> pollers)
    {
        if (pollers.TrueForAll(static poller => poller.IsHalted))
        {
            throw pollers[0].Failure!;
        }

        if (pollers.TrueForAll(poller => poller is { IsHalted: false, Failure: { } error } && !database.IsTransient(error)))
        {
            var error = pollers[0].Failure!;
            throw error is PluginSettingsException ? error : new IOException($"Failed to read {pollers[0]}: {error.Message}", error);
        }
    }
}
