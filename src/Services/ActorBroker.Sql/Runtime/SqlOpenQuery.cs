using ActorBroker.Sql.Engine.Scans;
using ActorBroker.Sql.Queries;

namespace ActorBroker.Sql.Runtime;

/// <summary>A transient query, which counts against the node's limit until it is disposed.</summary>
internal sealed class SqlOpenQuery(
    SqlTransientKind kind, SqlQueryStatus status, CancellationTokenSource closing, Action<SqlOpenQuery> release) : IAsyncDisposable
{
    private volatile SqlQueryResult? result;

    public string Id => status.Id;

    public SqlTransientKind Kind => kind;

    public SqlQueryResult Result => result!;

    /// <summary>Gets a token that is cancelled when the request ends, the query is terminated, or the service stops.</summary>
    public CancellationToken Closed { get; } = closing.Token;

    public SqlQueryStatus Status => status with { FailedRecords = result?.Progress.Skipped ?? 0, StateBytes = MemoryBytes };

    public long MemoryBytes { get; set; }

    public void Attach(SqlQueryResult opened) => result = opened;

    public void Close() => _ = closing.CancelAsync();

    public async ValueTask DisposeAsync()
    {
        release(this);
        using (closing)
        {
            await (result?.DisposeAsync() ?? ValueTask.CompletedTask);
        }
    }
}
