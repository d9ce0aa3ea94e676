using ActorBroker.Sql.Language.Diagnostics;

namespace ActorBroker.Sql.Engine.Scans;

/// <summary>The engine for standard SQL.</summary>
internal interface ISqlAnalytics
{
    /// <summary>Gets the engine on DuckDB. Only the program has its assembly, which is loaded at the first use.</summary>
    static ISqlAnalytics Default { get; } = new LazyEngine();

    /// <summary>Validates a query that ends, and fixes the offsets that it reads.</summary>
    /// <exception cref="SqlStandardException">The engine is unavailable, or does not understand the query.</exception>
    Task<SqlQueryResult> OpenAsync(SqlSpan query, SqlQueryContext context, SqlQueryProgress progress, CancellationToken cancellation);

    /// <summary>Checks only the syntax, so the query's relations need not exist yet.</summary>
    /// <exception cref="SqlStandardException">The engine is unavailable, or does not understand the query.</exception>
    Task ParseAsync(SqlSpan query, SqlQueryContext context, CancellationToken cancellation);

    private sealed class LazyEngine : ISqlAnalytics
    {
        private static ISqlAnalytics Engine => Type.GetType("ActorBroker.Sql.Analytics.DuckDbEngine, ActorBroker.Sql.Analytics") is { } type
            ? (ISqlAnalytics)Activator.CreateInstance(type)!
            : throw SqlStandardException.Unavailable("only the actorbroker program includes it");

        public Task<SqlQueryResult> OpenAsync(
            SqlSpan query, SqlQueryContext context, SqlQueryProgress progress, CancellationToken cancellation) =>
            Engine.OpenAsync(query, context, progress, cancellation);

        public Task ParseAsync(SqlSpan query, SqlQueryContext context, CancellationToken cancellation) =>
            Engine.ParseAsync(query, context, cancellation);
    }
}

internal enum SqlStandardFailure
{
    Unavailable,
    Syntax,
    UnknownFunction,

    /// <summary>A column does not exist, or an expression has the wrong types.</summary>
    Binding,

    /// <summary>The query calls a plug-in's function, which only the built-in engine has.</summary>
    UserFunction,
}

/// <summary>A query cannot run as standard SQL. The streaming dialect may have the more useful error.</summary>
internal sealed class SqlStandardException(SqlStandardFailure failure, string message, SqlSpan span = default) : SqlException(message, span)
{
    public SqlStandardFailure Failure => failure;

    public static SqlStandardException Unavailable(string reason) =>
        new(SqlStandardFailure.Unavailable, $"Standard SQL needs DuckDB, which is unavailable here: {reason}.");
}
