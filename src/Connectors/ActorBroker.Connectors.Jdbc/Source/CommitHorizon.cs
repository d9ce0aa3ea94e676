using ActorBroker.Connect;
using ActorBroker.Connectors.Jdbc.Databases;

namespace ActorBroker.Connectors.Jdbc.Source;

/// <summary>Finds the time before which all writes are committed, so that a poll does not pass a row that is still invisible.</summary>
internal sealed class CommitHorizon(JdbcSourceOptions options, SqlDatabase database, PluginContext context, SourceTaskContext task)
{
    private const long WarningSeconds = 60;

    private bool warnedOfHiddenSessions;
    private long warnedOfTransaction;

    /// <summary>Gets whether the horizon can be in the past.</summary>
    public bool CanLag => options.DelayMs > 0 || (options.WaitsForTransactions && database is PostgresSqlDatabase);

    /// <summary>Returns microseconds since 1970 UTC. Call it before the query takes its snapshot.</summary>
    public async Task<(long Now, long Horizon)> ReadAsync(TableQuery query, CancellationToken cancellationToken)
    {
        var clock = await (options.UsesTimestamp
            ? database.ReadClockAsync(cancellationToken)
            : database.ReadWriterClockAsync(query.Table, cancellationToken));
        var delayed = clock.Now - (options.DelayMs * 1000);
        if (!options.WaitsForTransactions)
        {
            return (clock.Now, delayed);
        }

        if (clock.HasHiddenSessions && options.DelayMs == 0 && !warnedOfHiddenSessions)
        {
            warnedOfHiddenSessions = true;
            context.Logger.TransactionsHidden();
        }

        var isHeldBack = delayed - clock.OldestTransaction > WarningSeconds * SqlTime.Second;
        task.SetProblem(options.UsesTimestamp ? "new rows" : $"new rows of {query}", !isHeldBack ? null
            : $"A database transaction has been open since {SqlTime.FormatTimestamp(clock.OldestTransaction!.Value)} UTC, and holds them "
                + "back. End it, or set wait.for.open.transactions=false.");
        if (isHeldBack && clock.OldestTransaction is { } start && start != warnedOfTransaction)
        {
            warnedOfTransaction = start;
            context.Logger.HeldBack((clock.Now - start) / SqlTime.Second);
        }

        return (clock.Now, Math.Min(delayed, clock.OldestTransaction ?? long.MaxValue));
    }
}
