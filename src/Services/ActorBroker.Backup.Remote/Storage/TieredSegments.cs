using System.Buffers;
using System.Runtime.CompilerServices;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.ObjectStorage;
using ActorBroker.Records;
using ActorBroker.Tiering.Format;
using ActorBroker.Tiering.Restoring;

namespace ActorBroker.Backup.Remote.Storage;

/// <summary>Creates and reads the files of a backup that only refer to segments in a cluster's tiered store.</summary>
internal sealed class TieredSegments(BackupStore store)
{
    private const int ReadBytes = 4 * 1024 * 1024;

    private HashSet<string>? topicFolders;

    public BackupStore Store => store;

    /// <summary>Returns whether the store has anything of a topic.</summary>
    public async Task<bool> HasAsync(SavedTopic topic, CancellationToken cancellation) =>
        (topicFolders ??= await store.ListAsync("", cancellation)).Contains(KeyOf(topic).Folder);

    /// <summary>Returns the partition's segments that have both of their objects, by the key of their batches.</summary>
    public async Task<Dictionary<string, SegmentKey>> ListAsync(SavedTopic topic, int index, CancellationToken cancellation)
    {
        var folder = KeyOf(topic).FolderOf(index);
        var names = await HasAsync(topic, cancellation) ? await store.ListAsync(folder, cancellation) : [];
        return names.Select(name => SegmentKey.Parse(folder + name)).OfType<SegmentKey>().CountBy(static segment => segment)
            .Where(static objects => objects.Value == 2).ToDictionary(static objects => objects.Key.Log, static objects => objects.Key);
    }

    /// <summary>Returns references to consecutive offsets from the partition's start offset, as far as the store has them.</summary>
    public async Task<List<SavedFile>> ReferAsync(BatchClient client, SavedTopic topic, int index, long end, CancellationToken cancellation)
    {
        var (saved, stored) = (topic.Partitions[index], await ListAsync(topic, index, cancellation));
        var (files, position) = (new List<SavedFile>(), saved.StartOffset);

        // Earlier references save reading each segment's manifest again. The last one may cover only part of its segment.
        var earlier = saved.Files.Where(file => file.Segment is not null && file.To > saved.StartOffset).SkipLast(1);
        foreach (var file in earlier.TakeWhile(file => file.From <= position && stored.ContainsKey(file.Segment!)))
        {
            files.Add(file);
            position = file.To;
        }

        var known = files is [.., var last] ? stored[last.Segment!].BaseOffset : new Offset(-1);
        var found = new Dictionary<Guid, (SegmentKey Key, RemoteSegment Segment)>();
        foreach (var key in stored.Values.Where(one => one.BaseOffset >= known))
        {
            if (await FindManifestAsync(key, cancellation) is { } manifest)
            {
                found[key.Id] = (key, new RemoteSegment(
                    key.Id, key.BaseOffset, manifest.NextOffset, manifest.Size, manifest.MaxTimestamp, manifest.LeaderEpoch,
                    [.. manifest.Epochs.Select(static entry => new RemoteEpoch(entry.Epoch, entry.StartOffset))]));
            }
        }

        foreach (var segment in RestoreRules.Rebuild(index, new Offset(position), found.Values.Select(static one => one.Segment)).Segments)
        {
            var (to, epoch) = (segment.EndOffset.Value, segment.EpochAt(segment.EndOffset - 1).Value);

            // After an unclean election, the store can briefly have records that the log has lost.
            if (segment.BaseOffset.Value > position || to > end
                || (epoch >= 0 && await client.EndOfEpochAsync(new(topic.Name, index), epoch, cancellation) is >= 0 and var at && at < to))
            {
                break;
            }

            files.Add(new(Guid.CreateVersion7(), position, to, epoch, segment.SizeBytes, "") { Segment = found[segment.Id].Key.Log });
            position = to;
        }

        return files;
    }

    /// <inheritdoc cref="IBackupReader.ReadAsync"/>
    public async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(SavedFile file, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var key = SegmentKey.Parse(file.Segment!) ?? throw BackupDirectory.Damaged(file.Segment!, "is not the name of a segment");
        var manifest = await FindManifestAsync(key, cancellation) ?? throw new BackupException(
            $"{store.NameOf(key.Log)} has just been deleted. Run the command again, which names the offsets that are gone.");
        var chunks = manifest.Chunks.Where((chunk, index) =>
            chunk.NextOffset.Value > file.From && (index == 0 || manifest.Chunks[index - 1].NextOffset.Value < file.To));
        foreach (var group in chunks.GroupBy(static chunk => chunk.Position / ReadBytes))
        {
            var (start, length) = (group.First().Position, group.Sum(static chunk => chunk.Size));
            var buffer = ArrayPool<byte>.Shared.Rent(length);
            try
            {
                await store.ReadAsync(key.Log, start, buffer.AsMemory(0, length), cancellation);
                if (group.Any(chunk => Crc32C.Compute(buffer.AsSpan((int)(chunk.Position - start), chunk.Size)) != chunk.Crc))
                {
                    throw BackupDirectory.Damaged(store.NameOf(key.Log), "does not match its checksum");
                }

                if (Trim(buffer.AsMemory(0, length), file) is { IsEmpty: false } block)
                {
                    yield return block;
                }
            }
            finally
            {
                ArrayPool<byte>.Shared.Return(buffer);
            }
        }
    }

    private static TopicKey KeyOf(SavedTopic topic) => new(topic.Name, new TopicId(topic.TopicId));

    /// <summary>Removes the batches outside a file's range. Segments overlap, because replicas roll at different offsets.</summary>
    private static ReadOnlyMemory<byte> Trim(ReadOnlyMemory<byte> batches, SavedFile file)
    {
        var (start, end) = (0, 0);
        while (BatchEntry.TryRead(batches.Span[end..], out var entry, out _) && entry.LastOffset < file.To)
        {
            end += entry.SizeInBytes;
            start = entry.LastOffset < file.From ? end : start;
        }

        return batches[start..end];
    }

    private async Task<SegmentManifest?> FindManifestAsync(SegmentKey key, CancellationToken cancellation)
    {
        try
        {
            return await store.FindAsync(key.Manifest, cancellation) is { } bytes ? SegmentManifestCodec.Decode(key, bytes) : null;
        }
        catch (ObjectStoreException error)
        {
            throw new BackupException(error.Message);
        }
    }
}
