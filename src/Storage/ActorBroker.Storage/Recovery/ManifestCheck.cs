using ActorBroker.Model;
using ActorBroker.Storage.Epochs;
using ActorBroker.Storage.Files;
using ActorBroker.Storage.Producers;
using ActorBroker.Storage.Reading;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Storage.Recovery;

/// <summary>Compares the files of a log that is being opened with its <see cref="LogManifest"/>.</summary>
/// <param name="manifest">Null if the log has none.</param>
internal sealed class ManifestCheck(
    DirectoryState state, PartitionDirectory directory, OpenState saved, LogManifest? manifest, OpeningFindings findings)
{
    /// <summary>Returns whether the manifest knows every older segment that exists. If not, it is an outdated file.</summary>
    public static bool Describes(LogManifest manifest, SegmentFiles files)
    {
        var listed = manifest.Segments.Select(static segment => segment.BaseOffset).ToHashSet();
        return files.Segments.TrueForAll(offset => offset > manifest.Segments[^1].BaseOffset || listed.Contains(offset));
    }

    /// <summary>Recreates a lost remote prefix. Without it, the log would start at its first local segment.</summary>
    public void RestorePrefix(RemotePrefixFile file)
    {
        if (manifest is { HasRemotePrefix: true, Segments: [var first, ..] } && !file.Exists && manifest.LogStart < first.BaseOffset)
        {
            file.Write(new RemotePrefix(manifest.LogStart, first.BaseOffset, manifest.Epochs.TruncateFromEnd(first.BaseOffset), []));
            findings.Warnings.Add($"{directory.Combine(RemotePrefixFile.Name)} was missing, and was restored from the manifest");
        }
    }

    /// <summary>
    /// Gives missing and truncated closed segments their size back, filled with zeros. The lost records are then ordinary
    /// damage: reads fail instead of skipping them, the log start stays, and another replica can supply them.
    /// </summary>
    /// <param name="start">The offset below which segments are no longer needed.</param>
    public void RestoreSegments(SegmentFiles files, Offset start)
    {
        var records = manifest?.Segments ?? [];
        foreach (var (segment, next) in records.Zip(records.Skip(1)))
        {
            var found = files.Find(segment.BaseOffset, LogFileNames.LogSuffix);
            var wasDurable = !saved.LostPower || saved.WasCleanShutdown
                || next.BaseOffset <= Offset.Max(saved.RecoveryPoint, manifest!.RecoveryPoint);
            if ((found?.Length ?? 0) >= segment.Size || !wasDurable || next.BaseOffset <= start)
            {
                continue;
            }

            var name = LogFileNames.Segment(segment.BaseOffset, LogFileNames.LogSuffix);
            using (var file = state.FileSystem.Open(directory.Combine(name), FileOpenMode.OpenOrCreate))
            {
                file.SetLength(segment.Size);
                file.Sync();
            }

            files.Add(segment.BaseOffset, [new FileEntry(name, IsDirectory: false, segment.Size, found?.LastWriteMs ?? state.WallClockMs)]);
            findings.DamagedSegments.Add(segment.BaseOffset);
            var problem = found is { } cut ? $"has {cut.Length} of {segment.Size} bytes" : "is missing";
            findings.NoteLoss($"{directory.Combine(name)} {problem}");
        }
    }

    /// <summary>Reports a log that ends earlier than it did, unless a power failure explains it.</summary>
    public void CheckEnd(Offset end, ManifestFile file)
    {
        if (manifest is null || end >= manifest.LogEnd)
        {
            return;
        }

        file.Drop(sync: true);
        if (!saved.LostPower || saved.WasCleanShutdown || end < manifest.RecoveryPoint)
        {
            findings.NoteLoss($"the log in {directory.Path} ends at offset {end} instead of {manifest.LogEnd}");
        }
    }

    /// <summary>Takes over the verified timestamps, and rebuilds the transaction indexes that the manifest does not confirm.</summary>
    public void CheckIndexes(LogSegments segments, ProducerState producers)
    {
        var records = (manifest?.Segments ?? []).ToDictionary(static record => record.BaseOffset);
        var hasTransactions = producers.Table.Entries.Any(static producer => producer.Value.CoordinatorEpoch >= 0);
        foreach (var segment in segments.All)
        {
            var index = segment.Aborted;
            index.AdoptChecksum();
            var isListed = records.TryGetValue(segment.BaseOffset, out var record) && record.Size == segment.Size;
            if (isListed && record.MaxTimestamp is { } timestamp)
            {
                segment.SetMaxTimestamp(timestamp, record.MaxTimestampOffset);
                segment.IsTimestampVerified = true;
            }

            index.IsDamaged = isListed ? (index.Count, index.Checksum) != (record.AbortedCount, record.AbortedChecksum)
                : !IsPlausible(index);

            // Recovery has derived the entries from the recovery point on.
            var isNewer = segment == segments.Active || (manifest?.Segments is [.., var last] && segment.BaseOffset >= last.BaseOffset);
            var isUnconfirmed = !isListed && isNewer && segment.BaseOffset < saved.RecoveryPoint
                && (hasTransactions || index.Count > 0);
            if ((index.IsDamaged || isUnconfirmed) && producers.RebuildAborted(segment))
            {
                findings.Warnings.Add($"{index.File.Path} did not match its segment, and was rebuilt");
            }
        }
    }

    private static bool IsPlausible(AbortedTransactionIndex index)
    {
        var entries = index.ReadAll();
        return entries.Count == index.Count
            && entries.TrueForAll(static entry => entry.FirstOffset < entry.LastOffset && entry.LastStableOffset <= entry.LastOffset + 1)
            && entries.Zip(entries.Skip(1)).All(static pair => pair.First.LastOffset < pair.Second.LastOffset);
    }
}
