using ActorBroker.Model;
using ActorBroker.Model.Budgets;
using ActorBroker.Model.Inventories;
using ActorBroker.Sql.Commands;
using ActorBroker.Streams;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Sql.Queries;

/// <summary>
/// The RocksDB stores of this node's persistent queries, with a directory for each query. The files are only a copy of the
/// changelogs, so deleting them costs a restore and loses nothing. This class is thread-safe.
/// </summary>
internal sealed class SqlStateStores(ServiceContext context, SqlCommandLog log, ILogger logger)
{
    /// <summary>Only the program references this assembly, so that ActorBroker.Testing does not depend on native libraries.</summary>
    private const string EngineType = "ActorBroker.Streams.RocksDbStoreEngine, ActorBroker.Streams.RocksDb";
    private const string DeletedSuffix = ".deleted";

    private static readonly TimeSpan SweepInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan TouchInterval = TimeSpan.FromMinutes(1);

    /// <summary>How long the files of a query that has moved away remain, in case it returns.</summary>
    private static readonly TimeSpan UnusedRetention = TimeSpan.FromMinutes(10);

    /// <summary>Changelogs retain tombstones for a day, so older files could miss a deletion.</summary>
    private static readonly TimeSpan MaxAge = TimeSpan.FromHours(12);

    private readonly Lock gate = new();
    private readonly Lazy<IDiskStoreEngine?> engine = new(() => context.Options.Sql.StateInMemory ? null : Load(logger));
    private readonly string prefix = Inventory.QueryPrefixOf(context.Options.Sql);
    private readonly MemoryLease memory = context.Memory.Lease(null, MemoryUse.State);
    private readonly HashSet<string> inUse = [];
    private readonly Dictionary<string, long> unusedSinceMs = [];

    /// <summary>Gets the directory that has a subdirectory for each application id. Nodes on one machine may share the setting.</summary>
    public string Root { get; } = context.Options.Sql.StateDir is { } chosen
        ? Path.GetFullPath(Path.Combine(chosen, $"node-{context.NodeId}"))
        : Path.Combine(context.Options.Storage.DataDirs[0], "sql-state");

    private DateTime Now => context.Time.GetUtcNow().UtcDateTime;

    /// <summary>Returns the engine for a query until <see cref="Release"/>, or null if the query must hold its state in memory.</summary>
    /// <param name="resized">Receives the changes in the size of the query's stores, in bytes.</param>
    public StoreEngine? Acquire(string queryId, Action<long> resized)
    {
        if (engine.Value is not { } disk)
        {
            return null;
        }

        lock (gate)
        {
            var directory = DirectoryOf(queryId);
            Prepare(directory);
            inUse.Add(queryId);
            unusedSinceMs.Remove(queryId);
            LimitMemory();
        }

        return disk.Observe(resized);
    }

    public void Release(string queryId)
    {
        lock (gate)
        {
            if (inUse.Remove(queryId))
            {
                LimitMemory();
            }
        }
    }

    /// <summary>Deletes the files of the queries that have ended or moved, also while this node was down.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        await log.Topic.WhenLoadedAsync(stopping);
        for (string? lastError = null; ; await Task.Delay(SweepInterval, context.Time, stopping))
        {
            try
            {
                Sweep();
                lastError = null;
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                if (lastError != error.Message)
                {
                    SqlServiceTrace.OperationFailed(logger, $"clean up {Root}", lastError = error.Message);
                }
            }
        }
    }

    private static IDiskStoreEngine? Load(ILogger logger)
    {
        try
        {
            var loaded = (IDiskStoreEngine)Activator.CreateInstance(Type.GetType(EngineType, throwOnError: true)!)!;

            // The first call loads the native library.
            loaded.LimitMemory(0);
            return loaded;
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            SqlServiceTrace.RocksDbUnavailable(logger, error.GetBaseException().Message.Split('\n')[0].Trim());
            return null;
        }
    }

    private string DirectoryOf(string queryId) => Path.Combine(Root, prefix + queryId);

    /// <summary>Discards outdated files, and checks that new ones can be written.</summary>
    private void Prepare(string directory)
    {
        try
        {
            if (Directory.Exists(directory) && Now - Directory.GetLastWriteTimeUtc(directory) > MaxAge)
            {
                Discard(directory);
            }

            // Unlike a file in the query's directory, this does not make outdated state look recent.
            Directory.CreateDirectory(Path.Combine(Root, $"{Guid.NewGuid():N}")).Delete();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new IOException($"Failed to use {Root} for state: {error.Message} Set sql.state-dir to a writable directory.", error);
        }
    }

    private void LimitMemory()
    {
        var options = context.Options.Sql;
        var shares = Math.Min(options.MaxQueryMemoryBytes, options.StateBudgetBytes) * (Int128)inUse.Count;
        var bytes = (long)Int128.Min(shares, options.StateBudgetBytes);
        memory.Set(bytes / MemoryPlan.BytesPerLeasedByte);
        engine.Value!.LimitMemory(bytes);
    }

    /// <summary>The rename is atomic and fast, so a crash leaves no part of a database, and no query waits for the deletion.</summary>
    private void Discard(string directory) => Directory.Move(directory, Path.Combine(Root, $"{Guid.NewGuid():N}{DeletedSuffix}"));

    private void Sweep()
    {
        if (!Directory.Exists(Root))
        {
            return;
        }

        foreach (var directory in Directory.GetDirectories(Root, $"{prefix}*"))
        {
            lock (gate)
            {
                Inspect(Path.GetFileName(directory)[prefix.Length..], directory);
            }
        }

        Array.ForEach(Directory.GetDirectories(Root, $"*{DeletedSuffix}"), static path => Directory.Delete(path, recursive: true));
    }

    private void Inspect(string queryId, string directory)
    {
        if (inUse.Contains(queryId))
        {
            if ((Now - Directory.GetLastWriteTimeUtc(directory)).Duration() > TouchInterval)
            {
                Directory.SetLastWriteTimeUtc(directory, Now);
            }

            return;
        }

        var nowMs = context.Time.NowMs();
        unusedSinceMs.TryAdd(queryId, nowMs);
        if (log.State.Terminated.ContainsKey(queryId) || nowMs - unusedSinceMs[queryId] > UnusedRetention.TotalMilliseconds)
        {
            Discard(directory);
            unusedSinceMs.Remove(queryId);
        }
    }
}
