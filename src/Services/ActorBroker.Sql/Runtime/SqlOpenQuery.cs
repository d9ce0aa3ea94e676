using System.Runtime.CompilerServices;
using ActorBroker.Connect.Runtime;
using ActorBroker.Model.Budgets;
using ActorBroker.Sql.Engine.Scans;
using ActorBroker.Sql.Queries;

namespace ActorBroker.Sql.Runtime;

/// <summary>A transient query, which counts against the node's limit until it is disposed.</summary>
internal sealed class SqlOpenQuery(
    SqlTransientKind kind, SqlQueryStatus status, CancellationTokenSource closing, Action<SqlOpenQuery> release) : IAsyncDisposable
{
    private volatile SqlQueryResult? result;

    public string Id => status.Id;

    public SqlTransientKind Kind { get; set; } = kind;

    public SqlQueryResult Result => result!;

    /// <summary>Gets a token that is cancelled when the request ends, the query is terminated, or the service stops.</summary>
    public CancellationToken Closed { get; } = closing.Token;

    public SqlQueryStatus Status => status with { FailedRecords = result?.Progress.Skipped ?? 0, StateBytes = MemoryBytes };

    public required MemoryLease Memory { get; init; }

    public long MemoryBytes { get; set; }

    /// <summary>Gets the threads that compute the rows. On the shared pool, slow expressions would stall the broker.</summary>
    public required TaskThreads Threads { get; init; }

    /// <summary>Gets or sets whether ksqlDB has the query too, so that its clients may be reading the result.</summary>
    public bool IsKsqlDbPull { get; set; }

    /// <summary>Gets or sets whether the query reads one key of a table, which is too short to be worth a thread switch.</summary>
    public bool IsKeyLookup { get; set; }

    /// <summary>Gets or sets whether the query reads the current rows of a table.</summary>
    public bool IsTablePull { get; set; }

    public async IAsyncEnumerable<IReadOnlyList<SqlResultRow>> ReadAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        await using var batches = Result.ReadAsync(cancellation).GetAsyncEnumerator(cancellation);
        while (IsKeyLookup ? await batches.MoveNextAsync() : await Threads.RunAsync(() => batches.MoveNextAsync().AsTask()))
        {
            yield return batches.Current;
        }
    }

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
