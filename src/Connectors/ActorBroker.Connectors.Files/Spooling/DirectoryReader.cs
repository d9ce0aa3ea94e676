using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using ActorBroker.Connect;
using ActorBroker.DataFiles;

namespace ActorBroker.Connectors.Files;

/// <summary>The task of a directory source. It checks the whole of a file before it sends a row.</summary>
/// <remarks>A bad file can therefore be corrected without repeating rows.</remarks>
internal sealed class DirectoryReader(DirectoryOptions options, IFileFormat format, PluginContext context, SourceTaskContext task)
{
    private const int RecordOverheadBytes = 256;

    private readonly InputDirectory directory = new(options, context, task);
    private readonly bool skipsBadRows =
        "all".Equals(context.ConnectorSettings.GetValueOrDefault("errors.tolerance")?.Trim(), StringComparison.OrdinalIgnoreCase);

    /// <summary>The positions that are newer than the stored ones, by file name.</summary>
    private readonly ConcurrentDictionary<string, SourcePosition> uncommitted = [];

    /// <summary>The files that may be removed, because their records are delivered.</summary>
    private readonly ConcurrentQueue<(string Name, FileStamp Stamp, bool IsBad)> delivered = [];

    public async IAsyncEnumerable<SourceBatch> ReadAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        for (var ready = new Queue<(string Name, FileStamp Stamp)>(); ;)
        {
            // Without its offset, a later file of the same name is read from its start.
            while (delivered.TryDequeue(out var finished))
            {
                if (directory.Remove(finished.Name, finished.Stamp, finished.IsBad))
                {
                    yield return new([], uncommitted[finished.Name] = new(FileOffset.PartitionOf(finished.Name), null));
                }
            }

            if (ready.TryDequeue(out var next))
            {
                await foreach (var batch in ReadFileAsync(next.Name, next.Stamp, cancellation))
                {
                    yield return batch;
                }
            }
            else
            {
                await Task.Delay(options.PollInterval, context.Time, cancellation);
                ready = new(directory.FindReady());
            }
        }
    }

    public void OnCommitted(IReadOnlyList<SourcePosition> positions)
    {
        foreach (var position in positions)
        {
            uncommitted.TryRemove(new((string)position.Partition[FileOffset.FileKey]!, position));
        }
    }

    private async IAsyncEnumerable<SourceBatch> ReadFileAsync(
        string name, FileStamp stamp, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var position = uncommitted.TryGetValue(name, out var newer)
            ? newer.Offset
            : await task.GetOffsetAsync(FileOffset.PartitionOf(name), cancellation);
        var stored = position is null ? null : FileOffset.Parse(position);
        if (stored is { IsDone: true } && stored.Stamp == stamp)
        {
            directory.Settle(name);
            if (options.Cleanup != FileCleanup.None)
            {
                yield return Finish(name, [], stored);
            }

            yield break;
        }

        // Checking a large file takes minutes without an await, which would block a thread of the pool.
        using var file = new CheckedFile(name, stamp, format, context.Logger);
        await Task.Factory.StartNew(
            () => file.OpenAsync(directory, stored, skipsBadRows, cancellation), cancellation, TaskCreationOptions.LongRunning,
            TaskScheduler.Default).Unwrap();
        if (!file.IsUnchanged)
        {
            yield break;
        }

        if (file.Problem is { } problem)
        {
            yield return Skip(name, stamp, problem);
            yield break;
        }

        await foreach (var batch in ReadRowsAsync(name, file, cancellation))
        {
            yield return batch;
        }
    }

    /// <summary>Stops if the file changes. It is then listed again, and continues after the last batch if it has only grown.</summary>
    private async IAsyncEnumerable<SourceBatch> ReadRowsAsync(
        string name, CheckedFile file, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var (records, bytes, rows) = (new List<ConnectRecord>(), 0L, 0L);
        await foreach (var row in file.ReadAsync(cancellation))
        {
            if (++rows <= file.Start.Rows)
            {
                continue;
            }

            if (row.Problem is { } problem)
            {
                if (!file.IsUnchanged)
                {
                    yield break;
                }

                task.Report($"{file.PlaceOf(row)} of {name}", new FormatException(problem));
                continue;
            }

            records.Add(file.Convert(row, rows));
            bytes += RecordOverheadBytes + (2L * row.Json.Length);
            if (records.Count >= options.BatchSize || bytes >= context.BufferLimitBytes / 4)
            {
                if (!file.IsUnchanged)
                {
                    yield break;
                }

                yield return new(records, uncommitted[name] = (file.Start with { Rows = rows }).ToPosition(name));
                (records, bytes) = ([], 0);
            }
        }

        if (file.IsUnchanged)
        {
            FileTrace.Finished(context.Logger, name, rows);
            directory.Settle(name);
            yield return Finish(name, records, file.Start with { Rows = rows, IsDone = true });
        }
    }

    private SourceBatch Finish(string name, List<ConnectRecord> records, FileOffset end) =>
        new(records, uncommitted[name] = end.ToPosition(name))
        {
            OnDelivered = options.Cleanup == FileCleanup.None ? null : RemoveLater(name, end.Stamp, isBad: false),
        };

    /// <exception cref="PermanentConnectException">The settings do not let the task skip the file.</exception>
    private SourceBatch Skip(string name, FileStamp stamp, string problem)
    {
        if (options.HaltsOnError)
        {
            task.Report($"the file {name}", new FormatException(problem));
        }

        FileTrace.Skipped(context.Logger, name, problem);
        directory.Settle(name, $"The file is skipped until it changes. {problem}");
        return new([]) { OnDelivered = string.IsNullOrEmpty(options.ErrorPath) ? null : RemoveLater(name, stamp, isBad: true) };
    }

    private Func<CancellationToken, ValueTask> RemoveLater(string name, FileStamp stamp, bool isBad) => _ =>
    {
        delivered.Enqueue((name, stamp, isBad));
        return default;
    };
}
