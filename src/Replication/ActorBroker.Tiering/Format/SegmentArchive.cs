using System.Collections.Concurrent;
using ActorBroker.Model;
using ActorBroker.ObjectStorage;
using ActorBroker.Records;
using ActorBroker.Tiering.Metrics;
using ActorBroker.Tiering.Stores;

namespace ActorBroker.Tiering.Format;

/// <summary>Reads and writes the object layout. Thread-safe. Every method can throw an <see cref="ObjectStoreException"/>.</summary>
internal sealed class SegmentArchive(IObjectStore store, int chunkBytes, TieringMetrics metrics, RemoteStoreHealth health)
{
    private const int MaxConcurrentDeletes = 8;

    private readonly ConcurrentDictionary<TopicId, byte[]> writtenTopics = new();

    public required TransferQuota CopyQuota { private get; init; }

    public required TransferQuota FetchQuota { private get; init; }

    /// <summary>Verifies, indexes and uploads a segment. Returns once both objects are stored and checked.</summary>
    /// <exception cref="InvalidDataException">The local segment is damaged.</exception>
    public async Task<SegmentManifest> UploadAsync(SegmentKey key, SegmentSource source, CancellationToken cancellation)
    {
        await CopyQuota.AcquireAsync(source.Size, cancellation).ConfigureAwait(false);
        using var request = metrics.Begin(RemoteOperation.Copy, key.Topic.Name, cancellation);
        var manifest = await Task.Factory.StartNew(
            () => new SegmentIndexer(key, source, chunkBytes).Build(cancellation),
            cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default).ConfigureAwait(false);
        var encoded = SegmentManifestCodec.Encode(key, manifest);
        if (encoded.Length > IObjectStore.MaxDocumentBytes)
        {
            // The copy could never be read, so it must not replace the local segment.
            throw new ObjectStoreException($"The segment {key.Log} has too many aborted transactions to be tiered. Lower segment.bytes.");
        }

        await store.PutAsync(key.Log, new ObjectContent(source.Size, manifest.Crc, source.Read), cancellation).ConfigureAwait(false);
        await PutAsync(key.Manifest, encoded, cancellation).ConfigureAwait(false);
        request.Complete(source.Size);
        return manifest;
    }

    public async Task<SegmentManifest> ReadManifestAsync(SegmentKey key, CancellationToken cancellation)
    {
        using var request = metrics.Begin(RemoteOperation.Fetch, key.Topic.Name, cancellation);
        try
        {
            var bytes = await store.GetAsync(key.Manifest, cancellation).ConfigureAwait(false);
            var manifest = SegmentManifestCodec.Decode(key, bytes);
            health.OnIntact(key.Manifest, 0, bytes.Length);
            request.Complete(bytes.Length);
            return manifest;
        }
        catch (ObjectStoreException error) when (error.IsDamage)
        {
            health.OnDamaged(key.Manifest, 0, error.Message);
            throw;
        }
    }

    /// <summary>Reads consecutive chunks to the start of the destination with one request, and verifies them.</summary>
    public async Task ReadChunksAsync(
        SegmentKey key, SegmentManifest manifest, int first, int count, Memory<byte> destination, CancellationToken cancellation)
    {
        using var request = metrics.Begin(RemoteOperation.Fetch, key.Topic.Name, cancellation);
        var (start, last) = (manifest.Chunks[first].Position, manifest.Chunks[first + count - 1]);
        var bytes = destination[..(int)(last.Position + last.Size - start)];
        var suspect = last.Position;
        await FetchQuota.AcquireAsync(bytes.Length, cancellation).ConfigureAwait(false);
        try
        {
            await store.ReadAsync(key.Log, start, bytes, cancellation).ConfigureAwait(false);
            foreach (var chunk in manifest.Chunks.Skip(first).Take(count))
            {
                if (Crc32C.Compute(bytes.Span.Slice((int)(chunk.Position - start), chunk.Size)) != chunk.Crc)
                {
                    suspect = chunk.Position;
                    throw new CorruptObjectException(key.Log, $"the chunk that ends before offset {chunk.NextOffset} has a wrong checksum");
                }
            }
        }
        catch (ObjectStoreException error) when (error.IsDamage)
        {
            health.OnDamaged(key.Log, suspect, error.Message);
            throw;
        }

        health.OnIntact(key.Log, start, bytes.Length);
        request.Complete(bytes.Length);
    }

    /// <summary>Copies a segment to another topic within the store, and returns its manifest.</summary>
    public async Task<SegmentManifest> CopyAsync(SegmentKey key, TopicKey topic, CancellationToken cancellation)
    {
        var (manifest, target) = (await ReadManifestAsync(key, cancellation).ConfigureAwait(false), key with { Topic = topic });
        await store.CopyAsync(key.Log, target.Log, manifest.Size, manifest.Crc, cancellation).ConfigureAwait(false);
        await PutAsync(target.Manifest, SegmentManifestCodec.Encode(target, manifest), cancellation).ConfigureAwait(false);
        return manifest;
    }

    /// <summary>Deletes whatever exists of a segment. The manifest goes first, so that it never outlives its batches.</summary>
    public async Task DeleteAsync(SegmentKey key, CancellationToken cancellation)
    {
        using var request = metrics.Begin(RemoteOperation.Delete, key.Topic.Name, cancellation);
        await store.DeleteAsync(key.Manifest, cancellation).ConfigureAwait(false);
        await store.DeleteAsync(key.Log, cancellation).ConfigureAwait(false);
        request.Complete(0);
    }

    /// <summary>Returns the segments of a topic or a partition that have any object.</summary>
    public async Task<List<SegmentKey>> ListAsync(TopicKey topic, int? partition, CancellationToken cancellation)
    {
        var keys = await ListTreeAsync(partition is { } index ? topic.FolderOf(index) : topic.Folder, cancellation).ConfigureAwait(false);
        return [.. keys.Select(SegmentKey.Parse).OfType<SegmentKey>().Select(key => key with { Topic = topic }).Distinct()];
    }

    /// <summary>Deletes all objects of a topic. Its manifest goes first, so that a partly deleted topic cannot be restored.</summary>
    public async Task DeleteTopicAsync(TopicKey topic, CancellationToken cancellation)
    {
        writtenTopics.TryRemove(topic.Id, out _);
        await store.DeleteAsync(topic.Manifest, cancellation).ConfigureAwait(false);
        await Parallel.ForEachAsync(
            await ListTreeAsync(topic.Folder, cancellation).ConfigureAwait(false),
            new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentDeletes, CancellationToken = cancellation },
            (key, token) => new ValueTask(store.DeleteAsync(key, token))).ConfigureAwait(false);
    }

    /// <summary>Writes a topic's manifest, unless this node has already written the same.</summary>
    public async Task WriteTopicAsync(TopicKey topic, TopicManifest manifest, CancellationToken cancellation)
    {
        var bytes = DocumentEnvelope.Encode(manifest, ArchiveJson.Default.TopicManifest);
        if (!writtenTopics.TryGetValue(topic.Id, out var written) || !written.AsSpan().SequenceEqual(bytes))
        {
            await PutAsync(topic.Manifest, bytes, cancellation).ConfigureAwait(false);
            writtenTopics[topic.Id] = bytes;
        }
    }

    /// <summary>Forgets the written manifests that are no longer current, because other nodes may have replaced them.</summary>
    public void ForgetOutdatedTopics(Func<TopicId, TopicManifest?> current)
    {
        foreach (var (id, written) in writtenTopics)
        {
            if (current(id) is not { } manifest
                || !written.AsSpan().SequenceEqual(DocumentEnvelope.Encode(manifest, ArchiveJson.Default.TopicManifest)))
            {
                writtenTopics.TryRemove(id, out _);
            }
        }
    }

    /// <summary>Returns the folders of all topics, or of those with a name. Long names that start alike also match.</summary>
    public async Task<List<TopicKey>> ListTopicsAsync(string? name, CancellationToken cancellation)
    {
        var prefix = name is null ? "" : TopicKey.PrefixOf(name);
        var folders = await ListLevelAsync(prefix, cancellation).ConfigureAwait(false);
        return [.. folders.Select(TopicKey.Parse).OfType<TopicKey>().Where(key => name is null || TopicKey.PrefixOf(key.Name) == prefix)];
    }

    public async Task<TopicManifest> ReadTopicAsync(TopicKey topic, CancellationToken cancellation) => DocumentEnvelope.Decode(
        topic.Manifest, await store.GetAsync(topic.Manifest, cancellation).ConfigureAwait(false), ArchiveJson.Default.TopicManifest);

    /// <summary>Returns the recorded offsets of a partition, or zeros.</summary>
    public async Task<OffsetsDocument> ReadOffsetsAsync(TopicKey topic, int partition, CancellationToken cancellation)
    {
        var key = topic.OffsetsOf(partition);
        try
        {
            var bytes = await store.GetAsync(key, cancellation).ConfigureAwait(false);
            return DocumentEnvelope.Decode(key, bytes, ArchiveJson.Default.OffsetsDocument);
        }
        catch (ObjectNotFoundException)
        {
            return new(0, 0);
        }
    }

    public Task WriteOffsetsAsync(TopicKey topic, int partition, OffsetsDocument offsets, CancellationToken cancellation) => PutAsync(
        topic.OffsetsOf(partition), DocumentEnvelope.Encode(offsets, ArchiveJson.Default.OffsetsDocument), cancellation);

    /// <summary>Returns the offset below which a partition has been checked for lost transaction markers, or zero.</summary>
    public async Task<Offset> ReadMarkedEndAsync(TopicKey topic, int partition, CancellationToken cancellation)
    {
        var key = topic.MarkersOf(partition);
        try
        {
            var bytes = await store.GetAsync(key, cancellation).ConfigureAwait(false);
            return new(DocumentEnvelope.Decode(key, bytes, ArchiveJson.Default.MarkersDocument).EndOffset);
        }
        catch (ObjectStoreException error) when (error.IsDamage)
        {
            return Offset.Zero;
        }
    }

    public Task WriteMarkedEndAsync(TopicKey topic, int partition, Offset end, CancellationToken cancellation) => PutAsync(
        topic.MarkersOf(partition), DocumentEnvelope.Encode(new(end.Value), ArchiveJson.Default.MarkersDocument), cancellation);

    private Task PutAsync(string key, byte[] bytes, CancellationToken cancellation) =>
        store.PutAsync(key, ObjectContent.Of(bytes), cancellation);

    private async Task<List<string>> ListLevelAsync(string prefix, CancellationToken cancellation)
    {
        List<string> keys = [];
        string? continuation = null;
        do
        {
            (var page, continuation) = await store.ListAsync(prefix, continuation, cancellation).ConfigureAwait(false);
            keys.AddRange(page);
        }
        while (continuation is not null);
        return keys;
    }

    private async Task<List<string>> ListTreeAsync(string folder, CancellationToken cancellation)
    {
        List<string> keys = [];
        foreach (var key in await ListLevelAsync(folder, cancellation).ConfigureAwait(false))
        {
            keys.AddRange(key.EndsWith('/') && key != folder ? await ListTreeAsync(key, cancellation).ConfigureAwait(false) : [key]);
        }

        return keys;
    }
}
