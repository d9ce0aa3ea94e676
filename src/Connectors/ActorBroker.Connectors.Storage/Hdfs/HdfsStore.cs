using System.Runtime.CompilerServices;
using ActorBroker.Connect;
using ActorBroker.Connectors.Storage.Writing;

namespace ActorBroker.Connectors.Storage.Hdfs;

/// <summary>
/// Stages a file under a random name in <c>+tmp</c>, and publishes it by renaming. No task ever opens another's file, so
/// a lease cannot stall a partition.
/// </summary>
internal sealed class HdfsStore(WebHdfsClient hdfs, FileLayout layout, string logsDirectory, string connector) : IStagingStore
{
    public Task<StagedFile> BeginAsync(SinkPartition partition, string path, CancellationToken cancellationToken) =>
        Task.FromResult(new StagedFile(path, $"{StagingDirectory(partition)}/{Guid.NewGuid():N}", 0, []));

    public async Task<StagedFile> UploadAsync(StagedFile file, ArraySegment<byte> part, CancellationToken cancellationToken)
    {
        // Each attempt to create the file uses a new name, since an earlier request may still be running.
        var (method, path, operation) = file.Length == 0
            ? (HttpMethod.Put, $"{Parent(file.Id)}/{Guid.NewGuid():N}", "CREATE")
            : (HttpMethod.Post, file.Id, "APPEND");
        await hdfs.TransferAsync(method, path, operation, part, cancellationToken);
        return file with { Id = path, Length = file.Length + part.Count };
    }

    public async Task<bool> PublishAsync(StagedFile file, CancellationToken cancellationToken)
    {
        // The paths come from offset metadata, which any client with access to the group can write.
        if (!IsBelow(file.Id, StoragePath.Join(layout.Root, "+tmp")) || !IsBelow(file.Path, layout.Root))
        {
            throw new IOException("An unfinished commit has files outside topics.dir. Restore that setting, or set the offsets.");
        }

        await hdfs.CallAsync(HttpMethod.Put, Parent(file.Path), "MKDIRS", cancellationToken);
        var renamed = await hdfs.CallAsync(HttpMethod.Put, file.Id, $"RENAME&destination={hdfs.Escape(file.Path)}", cancellationToken);
        if ((bool?)renamed?["boolean"] == true)
        {
            return true;
        }

        // A failed rename has the status 200 and gives no reason.
        return await LengthAsync(file.Id, cancellationToken) is null
            ? await LengthAsync(file.Path, cancellationToken) == file.Length
            : throw new IOException($"Failed to rename {file.Id} to {file.Path}. If that file exists, move it away.");
    }

    public Task DiscardAsync(StagedFile file, CancellationToken cancellationToken) =>
        hdfs.CallAsync(HttpMethod.Delete, file.Id, "DELETE", cancellationToken);

    public async Task<List<StagedFile>> ListStagedAsync(SinkPartition partition, CancellationToken cancellationToken) =>
        await ListFilesAsync(StagingDirectory(partition), cancellationToken)
            .Select(static path => new StagedFile("", path, 0, [])).ToListAsync(cancellationToken);

    public async Task<Dictionary<SinkPartition, long>> FindEndOffsetsAsync(string topic, CancellationToken cancellationToken)
    {
        var ends = new Dictionary<SinkPartition, long>();
        await foreach (var path in ListFilesAsync(StoragePath.Join(layout.Root, StoragePath.Escape(topic)), cancellationToken))
        {
            if (layout.ParseName(StoragePath.FileName(path), topic) is var (partition, last))
            {
                ends[partition] = Math.Max(ends.GetValueOrDefault(partition), last + 1);
            }
        }

        return ends;
    }

    public async Task<bool> RegisterLogAsync(string topic, string log, CancellationToken cancellationToken)
    {
        var directory = StoragePath.Join(layout.Root, "+tmp", "+logs", StoragePath.Escape(topic));
        await hdfs.CallAsync(HttpMethod.Put, $"{directory}/{log}", "MKDIRS", cancellationToken);
        var response = await hdfs.CallAsync(HttpMethod.Get, directory, "LISTSTATUS_BATCH", cancellationToken);
        return response?["DirectoryListing"]?["partialListing"]?["FileStatuses"]?["FileStatus"]?.AsArray().Count is not > 1;
    }

    public IAsyncEnumerable<string> ListPublishedAsync(string directory, CancellationToken cancellationToken) =>
        ListFilesAsync(directory, cancellationToken).Select(static path => path.TrimStart('/'));

    public async Task MoveAsync(string path, string destination, CancellationToken cancellationToken)
    {
        await hdfs.CallAsync(HttpMethod.Put, Parent(destination), "MKDIRS", cancellationToken);
        await hdfs.CallAsync(HttpMethod.Put, path, $"RENAME&destination={hdfs.Escape(destination)}", cancellationToken);
        if (await LengthAsync(path, cancellationToken) is not null)
        {
            throw new IOException($"Failed to rename {path} to {destination}. If that file exists, move it away.");
        }
    }

    public Task WriteManifestAsync(string name, byte[] content, CancellationToken cancellationToken) =>
        hdfs.TransferAsync(HttpMethod.Put, ManifestPath(name), "CREATE", content, cancellationToken);

    public Task<byte[]> ReadManifestAsync(string name, CancellationToken cancellationToken) =>
        hdfs.TransferAsync(HttpMethod.Get, ManifestPath(name), "OPEN", default, cancellationToken);

    public Task DeleteManifestAsync(string name, CancellationToken cancellationToken) =>
        hdfs.CallAsync(HttpMethod.Delete, ManifestPath(name), "DELETE", cancellationToken);

    public void Dispose() => hdfs.Dispose();

    private static string Parent(string path) => path[..path.LastIndexOf('/')];

    private static bool IsBelow(string path, string directory) =>
        (directory == "" || path.StartsWith(directory + "/", StringComparison.Ordinal)) && !path.Split('/').Contains("..");

    private string ManifestPath(string name) => StoragePath.Join(logsDirectory, "_commits", name);

    private string StagingDirectory(SinkPartition partition) =>
        StoragePath.Join(layout.Root, "+tmp", StoragePath.Escape(connector), StoragePath.Escape(partition.Topic), $"{partition.Partition}");

    private async Task<long?> LengthAsync(string path, CancellationToken cancellationToken) =>
        (long?)(await hdfs.CallAsync(HttpMethod.Get, path, "GETFILESTATUS", cancellationToken))?["FileStatus"]?["length"];

    private async IAsyncEnumerable<string> ListFilesAsync(string root, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var pages = new Stack<(string Directory, string Query)>([(root, "")]);
        while (pages.TryPop(out var page))
        {
            var response = await hdfs.CallAsync(HttpMethod.Get, page.Directory, "LISTSTATUS_BATCH" + page.Query, cancellationToken);
            var listing = response?["DirectoryListing"];
            var name = "";
            foreach (var entry in listing?["partialListing"]?["FileStatuses"]?["FileStatus"]?.AsArray() ?? [])
            {
                name = (string)entry!["pathSuffix"]!;
                if ((string?)entry["type"] == "DIRECTORY")
                {
                    pages.Push(($"{page.Directory}/{name}", ""));
                }
                else
                {
                    yield return $"{page.Directory}/{name}";
                }
            }

            if ((int?)listing?["remainingEntries"] > 0)
            {
                pages.Push((page.Directory, $"&startAfter={Uri.EscapeDataString(name)}"));
            }
        }
    }
}
