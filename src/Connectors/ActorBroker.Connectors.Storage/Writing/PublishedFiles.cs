using ActorBroker.Connect;

namespace ActorBroker.Connectors.Storage.Writing;

/// <summary>The files of one topic, which are listed at most once, and only after a failover or a restore.</summary>
internal sealed class PublishedFiles(string topic, FileLayout layout, IStagingStore store, bool hasTransforms)
{
    private const string Superseded = "_superseded";

    private List<(SinkPartition Partition, long First, string Path)>? files;

    public string SupersededDirectory(string topicId) => StoragePath.Join(layout.Root, Superseded, topicId);

    public async Task<List<(long First, string Path)>> OfAsync(SinkPartition partition, CancellationToken cancellationToken)
    {
        if (files is null)
        {
            // A transform can change the directory. The root comes second, since it may contain another connector's topics.dir.
            var own = await ListAsync(StoragePath.Join(layout.Root, StoragePath.Escape(topic)), cancellationToken);
            files = own.Count > 0 || !hasTransforms ? own : await ListAsync(layout.Root, cancellationToken);
        }

        return [.. files.Where(file => file.Partition == partition).Select(static file => (file.First, file.Path))];
    }

    private async Task<List<(SinkPartition, long, string)>> ListAsync(string directory, CancellationToken cancellationToken)
    {
        var found = new List<(SinkPartition, long, string)>();
        await foreach (var path in store.ListPublishedAsync(directory, cancellationToken))
        {
            if (layout.HasOwnExtension(path) && layout.TopicDirectoryOf(path) != Superseded
                && layout.ParseFirstOffset(StoragePath.FileName(path), topic) is var (partition, first))
            {
                found.Add((partition, first, path));
            }
        }

        return found;
    }
}
