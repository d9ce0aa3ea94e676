using ActorBroker.Connect;
using ActorBroker.Connectors.Iceberg.DataFiles;
using ActorBroker.Connectors.Iceberg.Format;
using ActorBroker.Connectors.Iceberg.Mirrors;
using ActorBroker.Connectors.Iceberg.Settings;
using ActorBroker.Connectors.Iceberg.Tables;

namespace ActorBroker.Connectors.Iceberg.Sink;

/// <summary>The tables of one commit of a task, within its memory budget. The next commit loads them again.</summary>
internal sealed class TableSet(Lakehouse lake)
{
    private const int MaxTables = 1000;

    private readonly Dictionary<TableName, TableWriter> writers = [];
    private TableWriter? last;
    private long uncountedBytes;
    private long checkAtBytes;

    /// <summary>Gets whether a commit is needed to free memory.</summary>
    public bool IsFull { get; private set; }

    public CommitAudit Audit { get; } = new(lake);

    /// <summary>Gets the tables whose last upload or commit has failed.</summary>
    public HashSet<TableName> Failed { get; } = [];

    /// <summary>Gets or sets whether other topics can continue if a table fails.</summary>
    public bool IsolatesFailures { get; set; }

    public TableWriter? Find(TableName name) => last?.Name == name ? last : last = writers.GetValueOrDefault(name);

    public async Task<TableWriter> OpenAsync(TableName name, CancellationToken cancellationToken)
    {
        var writer = Find(name) ?? (writers[name] = new(lake, name, await lake.OpenAsync(name, cancellationToken)));
        IsFull |= writers.Count >= MaxTables;
        return writer;
    }

    /// <summary>Counts a row's memory, and frees some when it exceeds the budget.</summary>
    public Task ChargeAsync(int bytes, CancellationToken cancellationToken) =>
        (uncountedBytes += bytes) < checkAtBytes ? Task.CompletedTask : FreeMemoryAsync(cancellationToken);

    /// <summary>Commits each table that has rows, and returns the writers.</summary>
    /// <exception cref="StaleTableException">Another writer has committed records of one of the partitions.</exception>
    public async Task<List<TableWriter>> CommitAsync(IReadOnlyCollection<PartitionCursor> cursors, CancellationToken cancellationToken)
    {
        // Dead letters go first: a table whose offset has passed a bad record does not reject it again.
        var all = writers.Values.OrderBy(writer => writer.Name.Text != lake.Options.DeadLetterTable).ToList();
        var followsDeadLetters = false;
        foreach (var writer in all.Where(static writer => writer.HasRows))
        {
            await (followsDeadLetters ? Audit.RunAsync(cancellationToken) : Task.CompletedTask);
            followsDeadLetters = writer.Name.Text == lake.Options.DeadLetterTable;

            // From here on, only the commit knows whether the writer's files may be deleted.
            writers.Remove(writer.Name);
            last = null;
            var commit = writer.CommitAsync(cursors, cancellationToken);
            await IsolateAsync(writer, commit);
            if (!await commit)
            {
                throw new StaleTableException(writer.Name);
            }

            Audit.Add(writer, cursors);
        }

        Clear();
        return all;
    }

    /// <summary>Drops the rows, and deletes the files that no commit has named.</summary>
    public async Task DiscardAsync(CancellationToken cancellationToken)
    {
        var discarded = writers.Values.Where(static writer => writer.Session is not null).ToList();
        Clear();
        foreach (var writer in discarded)
        {
            await writer.Session!.Files.TryDeleteAsync(writer.UploadedPaths, cancellationToken);
        }
    }

    /// <summary>Runs after a commit, when the task has no rows in memory. A failure does not affect the records.</summary>
    public async Task MaintainAsync(TableSession session, CancellationToken cancellationToken)
    {
        string? problem = null;
        try
        {
            await (lake.Options.Mirrors ? new MirrorCompactor(session).RunAsync(cancellationToken) : Task.CompletedTask);
            await new TableCompactor(session).RunAsync(cancellationToken);
            await new SnapshotExpiry(session).RunAsync(cancellationToken);
        }
        catch (Exception error) when (error is RetriableConnectException || TableFailedException.IsCause(error))
        {
            problem = error.Message;
            IcebergTrace.MaintenanceFailed(lake.Context.Logger, session.Name.Text, problem);
        }

        lake.Task!.SetProblem($"maintenance of {session.Name}", problem);
    }

    private async Task IsolateAsync(TableWriter writer, Task request)
    {
        try
        {
            await request;
        }
        catch (Exception error) when (IsolatesFailures && TableFailedException.IsCause(error))
        {
            Failed.Add(writer.Name);
            throw new TableFailedException(writer.Name, error);
        }
    }

    private void Clear()
    {
        writers.Clear();
        (IsFull, last, uncountedBytes, lake.Scratch) = (false, null, 0, new());
    }

    private async Task FreeMemoryAsync(CancellationToken cancellationToken)
    {
        // Until the next check, the buffers can grow by twice the counted bytes.
        var limit = lake.Context.BufferLimitBytes;
        (uncountedBytes, checkAtBytes) = (0, limit / 16);
        IsFull |= writers.Values.Sum(static writer => writer.PendingBytes) > limit / 4;
        var files = writers.Values.SelectMany(static writer => writer.OpenFiles).ToList();
        if (files.Sum(static file => file.MemoryBytes) <= limit * 5 / 8)
        {
            return;
        }

        files.ForEach(static file => file.Shrink());
        var (excess, largest) = (files.Sum(static file => file.MemoryBytes) - (limit * 3 / 8), new HashSet<DataFileWriter>());
        foreach (var file in files.OrderByDescending(static file => file.MemoryBytes).TakeWhile(_ => excess > 0))
        {
            largest.Add(file);
            excess -= file.MemoryBytes;
        }

        foreach (var writer in writers.Values)
        {
            await IsolateAsync(writer, writer.UploadAsync(largest, cancellationToken));
        }
    }
}
