namespace ActorBroker.Backup.Remote.Points;

/// <summary>Chooses the files that a new point shares with the previous one, without I/O. The run copies whatever follows.</summary>
internal static class FileReuse
{
    public const long MaxFileBytes = 32 * 1024 * 1024;

    /// <summary>Each run adds a file to each changed partition. This many small ones in a row are replaced by a new copy.</summary>
    public const int MaxSmallFiles = 32;

    /// <summary>The increments of a compacted partition keep superseded records, so it is copied afresh after this many.</summary>
    public const int MaxCompactedIncrements = 100;

    private const long SmallFileBytes = MaxFileBytes / 4;

    /// <summary>Returns files with consecutive offsets from the partition's start offset.</summary>
    /// <param name="references">Tiered segments with consecutive offsets from the start offset. They replace the copies.</param>
    /// <param name="stored">The ids of the data files that exist.</param>
    public static List<SavedFile> Choose(
        SavedPartition saved, bool isCompacted, IReadOnlyList<SavedFile> references, IReadOnlySet<Guid> stored)
    {
        var live = saved.Files.Where(file => file.To > saved.StartOffset).ToList();
        var copies = live.FindAll(file => file.Segment is null && stored.Contains(file.Id));
        var referredEnd = references is [.., var last] ? last.To : saved.StartOffset;
        var straddling = copies.Find(file => file.From < referredEnd && referredEnd < file.To);
        var position = Math.Max(saved.StartOffset, straddling?.From ?? referredEnd);
        List<SavedFile> files =
            [.. references.Where(file => Math.Max(file.From, saved.StartOffset) < position)
                .Select(file => file with { To = Math.Min(file.To, position) })];
        foreach (var file in copies.Where(file => file.To > position).TakeWhile(file => file.From <= position))
        {
            files.Add(file);
            position = file.To;
        }

        if (isCompacted)
        {
            // Copying only some offsets again could miss a tombstone for a key in an earlier file.
            return files.Count < live.Count || files.Count(static file => file.Bytes < MaxFileBytes) >= MaxCompactedIncrements ? [] : files;
        }

        var small = Enumerable.Reverse(files).TakeWhile(static file => file is { Segment: null, Bytes: < SmallFileBytes }).Count();
        return small >= MaxSmallFiles ? files[..^small] : files;
    }
}
