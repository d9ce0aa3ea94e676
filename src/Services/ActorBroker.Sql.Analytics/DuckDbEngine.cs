using ActorBroker.Sql.Engine.Scans;
using ActorBroker.Sql.Language.Diagnostics;

namespace ActorBroker.Sql.Analytics;

/// <summary>Standard SQL on DuckDB. <see cref="ISqlAnalytics.Default"/> loads it by name. See docs/internals/sql.md.</summary>
internal sealed class DuckDbEngine : ISqlAnalytics
{
    public async Task<SqlQueryResult> OpenAsync(
        SqlSpan query, SqlQueryContext context, SqlQueryProgress progress, CancellationToken cancellation)
    {
        var statement = new DuckDbStatement(query, context, progress);
        try
        {
            return await statement.OpenAsync(cancellation);
        }
        catch
        {
            await statement.DisposeAsync();
            throw;
        }
    }

    public async Task ParseAsync(SqlSpan query, SqlQueryContext context, CancellationToken cancellation)
    {
        await using var statement = new DuckDbStatement(query, context, new(null));
        await statement.ParseAsync(cancellation);
    }
}
