using ActorBroker.Connect.Runtime;
using ActorBroker.Model.Budgets;
using ActorBroker.Model.Options;
using ActorBroker.Sql.Engine.Scans;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Queries;

namespace ActorBroker.Sql.Runtime;

/// <summary>The classes of transient queries. Each has its own limit, so that long queries cannot crowd out key lookups.</summary>
internal enum SqlTransientKind
{
    Push,
    Scan,
    Pull,
}

/// <summary>The queries that this node runs for connected clients. This class is thread-safe.</summary>
internal sealed class SqlTransientQueries(SqlOptions options, MemoryBudget? memory = null)
{
    public const string ClosePath = "/internal/close";
    public const string IdPrefix = "TRANSIENT_";

    private const int TooManyPushQueries = 40003;

    // The buffers with which a query reads a topic, or a table.
    private const int FetchBytes = 6 << 20;
    private const int LookupBytes = 64 << 10;

    /// <summary>A push query's client and the rows that it is sending. Its consumer pays for what it fetches ahead.</summary>
    private const int IdlePushBytes = 1 << 20;

    /// <summary>The state up to which a query does not fail because of its user's other queries.</summary>
    private const int SmallBytes = 256 << 10;

    private readonly HashSet<SqlOpenQuery> open = [];
    private readonly SqlLimit budget = new("sql.transient-budget", options.TransientBudgetBytes, "bytes");
    private readonly TaskThreads pullThreads = new("sql-pull");

    /// <summary>The threads of finished queries, which are reused so that short queries do not each start new ones.</summary>
    private readonly Stack<TaskThreads> spareThreads = [];

    private long usedBytes;

    /// <summary>Gets the status of the push queries and scans.</summary>
    public IEnumerable<SqlQueryStatus> Statuses =>
        Find(static query => query.Kind != SqlTransientKind.Pull).Select(static query => query.Status);

    public int Count(SqlTransientKind kind) => Find(query => query.Kind == kind).Count;

    /// <exception cref="ServiceException">The node is at its limit.</exception>
    public SqlOpenQuery Admit(SqlTransientKind kind, SqlQueryStatus status, params ReadOnlySpan<CancellationToken> cancellations)
    {
        lock (open)
        {
            DemandRoom(kind);
            var lease = (memory ?? MemoryBudget.Unlimited).Lease(status.Principal, MemoryUse.Queries);
            lease.Demand(kind switch
            {
                SqlTransientKind.Pull => LookupBytes,
                SqlTransientKind.Push => IdlePushBytes,
                _ => FetchBytes + (options.ReadAheadBytes / 4),
            });
            var query = new SqlOpenQuery(kind, status, CancellationTokenSource.CreateLinkedTokenSource(cancellations), Release)
            {
                Memory = lease,
                Threads = kind == SqlTransientKind.Pull ? pullThreads : spareThreads.TryPop(out var spare) ? spare : new("sql-query"),
            };
            open.Add(query);
            return query;
        }
    }

    /// <summary>Makes a query on a table count as a scan, because it is about to start a process.</summary>
    /// <exception cref="ServiceException">The node is at its limit.</exception>
    public void Promote(SqlOpenQuery query)
    {
        lock (open)
        {
            if (query.Kind == SqlTransientKind.Pull)
            {
                DemandRoom(SqlTransientKind.Scan);
                query.Kind = SqlTransientKind.Scan;
            }
        }
    }

    /// <exception cref="SqlLimitException">The budget is exhausted, and the query grows beyond an equal share of it.</exception>
    public void Resize(SqlOpenQuery query, long changeBytes)
    {
        lock (open)
        {
            query.MemoryBytes += changeBytes;
            usedBytes += open.Contains(query) ? changeBytes : 0;
            if (changeBytes > 0 && query.MemoryBytes * open.Count > budget.Value)
            {
                budget.Check(usedBytes, "The memory of all push, pull and ad-hoc queries on this node");
            }
        }
    }

    /// <summary>Counts rows or state on the node's heap.</summary>
    /// <exception cref="SqlLimitException">A limit is exceeded.</exception>
    public void ResizeHeap(SqlOpenQuery query, long changeBytes)
    {
        query.Memory.Add(changeBytes);
        Resize(query, changeBytes);
        if (changeBytes > 0 && query.MemoryBytes > SmallBytes && query.Memory.Holder.Room < 0)
        {
            throw SqlMemoryErrors.Denied(query.Memory);
        }
    }

    /// <summary>Cancels a query. Returns false if it has already ended.</summary>
    public bool Close(string id)
    {
        lock (open)
        {
            var query = open.FirstOrDefault(query => query.Id == id);
            query?.Close();
            return query is not null;
        }
    }

    private void DemandRoom(SqlTransientKind kind)
    {
        var (limit, setting) = kind switch
        {
            SqlTransientKind.Push => (options.MaxPushQueries, "sql.max-push-queries"),
            SqlTransientKind.Scan => (options.MaxScans, "sql.max-scans"),
            _ => (options.MaxPullQueries, "sql.max-pull-queries"),
        };
        if (Count(kind) >= limit)
        {
            var message = $"This node is at its limit of {limit} for such queries. Retry later, or raise {setting}.";
            throw kind == SqlTransientKind.Push
                ? new ServiceException(400, "TOO_MANY_QUERIES", message) { Code = TooManyPushQueries }
                : new ServiceException(429, "TOO_MANY_QUERIES", message);
        }
    }

    private List<SqlOpenQuery> Find(Func<SqlOpenQuery, bool> matches)
    {
        lock (open)
        {
            return [.. open.Where(matches)];
        }
    }

    private void Release(SqlOpenQuery query)
    {
        lock (open)
        {
            if (!open.Remove(query))
            {
                return;
            }

            usedBytes -= query.MemoryBytes;
            query.Memory.Dispose();
            if (query.Threads != pullThreads)
            {
                spareThreads.Push(query.Threads);
            }
        }
    }
}
