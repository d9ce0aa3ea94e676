using System.Buffers;
using System.Collections.Concurrent;
using System.Text;
using ActorBroker.Connect;
using ActorBroker.Connect.Data;

namespace ActorBroker.Connectors.Files;

internal sealed class FileSinkOptions
{
    [Setting(FileSetting.Name, "The file to append to. Without it, a standalone worker writes to standard output.",
        Importance = SettingImportance.High)]
    public string? File { get; init; }
}

/// <summary>Appends each value to a file as a line. It opens the file for every batch, so it follows a rotation.</summary>
[Plugin("org.apache.kafka.connect.file.FileStreamSinkConnector")]
internal sealed class FileStreamSink : SinkConnector<FileSinkOptions>
{
    private const int LockAttempts = 1000;

    /// <summary>.NET does not open files with O_APPEND, so the tasks that share a file take turns.</summary>
    private static readonly ConcurrentDictionary<string, Lock> Gates = [];

    private readonly ArrayBufferWriter<byte> buffer = new();

    /// <summary>The last record of each partition that was appended since the last flush.</summary>
    private readonly Dictionary<SinkPartition, SinkRecord> unsynced = [];

    /// <summary>Standard output or a pipe, which stay open.</summary>
    private Stream? stream;
    private SinkTaskContext task = null!;
    private bool isDirty;

    public override Task ValidateAsync(CancellationToken cancellationToken)
    {
        FileSetting.RequireUnlessStandalone(Context, Options.File);
        return Task.CompletedTask;
    }

    public override ValueTask StartAsync(SinkTaskContext task, CancellationToken cancellationToken)
    {
        FileSetting.RequireUnlessStandalone(Context, Options.File);
        this.task = task;
        stream = string.IsNullOrEmpty(Options.File) ? Console.OpenStandardOutput() : Open(ResolvePath());
        if (stream.CanSeek)
        {
            stream.Dispose();
            stream = null;
        }

        return default;
    }

    public override ValueTask WriteAsync(IReadOnlyList<SinkRecord> records, CancellationToken cancellationToken)
    {
        buffer.ResetWrittenCount();
        for (var i = 0; i < records.Count; i++)
        {
            var text = JavaText.Of(records[i].Record.Value.Value);
            var space = buffer.GetSpan(Encoding.UTF8.GetMaxByteCount(text.Length) + 1);
            var length = Encoding.UTF8.GetBytes(text, space);
            space[length] = (byte)'\n';
            buffer.Advance(length + 1);
        }

        if (stream is not null)
        {
            stream.Write(buffer.WrittenSpan);
        }
        else if (records.Count > 0)
        {
            AppendOrCommit();
            isDirty = true;
        }

        for (var i = 0; i < records.Count; i++)
        {
            if (i + 1 == records.Count || records[i + 1].Origin != records[i].Origin)
            {
                unsynced[records[i].Origin] = records[i];
            }
        }

        if (stream is not null)
        {
            Sync();
        }

        return default;
    }

    public override ValueTask FlushAsync(IDictionary<SinkPartition, long> offsets, CancellationToken cancellationToken)
    {
        Sync();
        return default;
    }

    public override ValueTask CloseAsync(IReadOnlyList<SinkPartition> partitions, CancellationToken cancellationToken)
    {
        foreach (var partition in partitions)
        {
            unsynced.Remove(partition);
        }

        return default;
    }

    public override Task<bool> AlterOffsetsAsync(IReadOnlyDictionary<SinkPartition, long?> offsets, CancellationToken cancellationToken) =>
        Task.FromResult(true);

    public override ValueTask DisposeAsync()
    {
        stream?.Dispose();
        return base.DisposeAsync();
    }

    protected override void Configure() => FileSetting.Check(Context, Options.File);

    private static FileStream Open(string path) => new(path, FileMode.OpenOrCreate, FileAccess.Write, FileSetting.Sharing, bufferSize: 0);

    /// <summary>Excludes other workers until the file is closed. The locked byte is beyond the end, so readers are not affected.</summary>
    private static void ExcludeOtherWorkers(FileStream file)
    {
        for (var attempt = 1; OperatingSystem.IsLinux() || OperatingSystem.IsWindows(); attempt++)
        {
            try
            {
                file.Lock(long.MaxValue - 1, 1);
                return;
            }
            catch (IOException) when (attempt < LockAttempts)
            {
                Thread.Sleep(5);
            }
        }
    }

    private string ResolvePath() => Context.ResolvePath(FileSetting.Name, Options.File!);

    private void UseFile(Action<FileStream> use)
    {
        var path = ResolvePath();
        lock (Gates.GetOrAdd(path, static _ => new Lock()))
        {
            using var file = Open(path);
            use(file);
        }
    }

    private void Sync()
    {
        if (isDirty)
        {
            UseFile(static file => file.Flush(flushToDisk: true));
            isDirty = false;
        }

        foreach (var record in unsynced.Values)
        {
            task.MarkWritten(record);
        }

        unsynced.Clear();
    }

    /// <summary>Appends the buffer. If that fails, the earlier batches are synced, so that a restart does not repeat them.</summary>
    private void AppendOrCommit()
    {
        try
        {
            UseFile(Append);
        }
        catch (IOException)
        {
            Sync();
            throw;
        }
    }

    private void Append(FileStream file)
    {
        ExcludeOtherWorkers(file);
        var end = file.Seek(0, SeekOrigin.End);
        try
        {
            file.Write(buffer.WrittenSpan);
        }
        catch (IOException) when (file.Length > end)
        {
            // A full disk must not leave half a line in front of the repeated batch.
            file.SetLength(end);
            throw;
        }
    }
}
