using ActorBroker.Model;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Files;

namespace ActorBroker.Storage.Reading;

/// <summary>Damage that was found in a log's files, and is not served. Any thread.</summary>
internal sealed class KnownDamage
{
    /// <summary>Replaced whole, so that readers need no lock; null as long as all is well.</summary>
    private (LogFile File, CorruptRange Range)[]? entries;

    public bool IsEmpty => Volatile.Read(ref entries) is null;

    /// <summary>The damage of one file, by position.</summary>
    public List<CorruptRange> RangesOf(LogFile file) =>
        [.. (Volatile.Read(ref entries) ?? []).Where(entry => entry.File == file).Select(entry => entry.Range).OrderBy(range => range.Position)];

    /// <summary>Keeps a range from being served.</summary>
    public void Add(LogFile file, CorruptRange range)
    {
        while (true)
        {
            var known = Volatile.Read(ref entries);
            if (known is not null && Array.Exists(known, entry => entry.File == file && entry.Range.Position == range.Position))
            {
                return;
            }

            if (Interlocked.CompareExchange(ref entries, [.. known ?? [], (file, range)], known) == known)
            {
                return;
            }
        }
    }

    /// <summary>The bytes of [<paramref name="start"/>, <paramref name="end"/>) are whole again, or gone.</summary>
    public void Forget(LogFile file, long start, long end)
    {
        while (true)
        {
            var known = Volatile.Read(ref entries);
            var rest = known?.Where(entry => entry.File != file || entry.Range.Position < start || entry.Range.Position >= end).ToArray();
            if (rest is null || rest.Length == known!.Length)
            {
                return;
            }

            if (Interlocked.CompareExchange(ref entries, rest.Length == 0 ? null : rest, known) == known)
            {
                return;
            }
        }
    }

    /// <summary>Whether damage ends at a position of the file and begins at or before an offset: then the next batch from that offset on that can be found
    /// need not be the next one that was written.</summary>
    public bool EndsAt(LogFile file, long position, Offset offset)
    {
        var known = Volatile.Read(ref entries);
        return known is not null
            && Array.Exists(known, entry => entry.File == file && entry.Range.Position + entry.Range.Length == position && entry.Range.Offset <= offset);
    }

    /// <summary>Where the first damage in [<paramref name="start"/>, <paramref name="end"/>) of the file is; the end when there is none.</summary>
    public long FirstPosition(LogFile file, long start, long end)
    {
        var known = Volatile.Read(ref entries);
        if (known is null)
        {
            return end;
        }

        var first = end;
        foreach (var (damaged, range) in known)
        {
            if (damaged == file && range.Position < first && range.Position + range.Length > start)
            {
                first = Math.Max(start, range.Position);
            }
        }
        return first;
    }
}
