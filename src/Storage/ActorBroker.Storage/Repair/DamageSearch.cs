using ActorBroker.Model;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Reading;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Storage.Repair;

/// <summary>Makes of known damage the spans that another replica's bytes could be put in the place of: from one batch boundary that is known to be right to
/// the next.</summary>
internal readonly struct DamageSearch(LogContent content, KnownDamage damage)
{
    /// <summary>Damage whose neighbours cannot be read is left out. Throws <see cref="IOException"/> when a file cannot be read.</summary>
    public List<DamagedSpan> Run()
    {
        var spans = new List<DamagedSpan>();
        for (var i = 0; i < content.Segments.Length; i++)
        {
            var ranges = damage.RangesOf(content.Segments[i].Log);
            for (var first = 0; first < ranges.Count;)
            {
                var next = first + 1;
                var end = ranges[first].Position + ranges[first].Length;
                // What follows a wrong length is damaged only in the eyes of who believes the length.
                for (; next < ranges.Count && ranges[next].Position <= end; next++)
                {
                    end = Math.Max(end, ranges[next].Position + ranges[next].Length);
                }

                if (SpanOf(i, ranges[first], end) is { } span)
                {
                    spans.Add(span);
                }

                first = next;
            }
        }
        return spans;
    }

    private DamagedSpan? SpanOf(int index, CorruptRange first, long end)
    {
        var segment = content.Segments[index];
        var size = content.SizeOf(index);
        if (first.Position >= size)
        {
            return null;
        }

        end = Math.Min(end, size);
        var until = content.EndOf(index);
        if (end < size)
        {
            Span<byte> bytes = stackalloc byte[BatchHeader.MaxSize];
            if (!BatchHeader.TryRead(bytes[..segment.Log.Read(bytes, end)], out var following))
            {
                return null;
            }

            until = following.BaseOffset;
        }
        var from = OffsetAt(index, first.Position) ?? first.Offset;
        return from < until ? new DamagedSpan(segment.Log, first.Position, (int)(end - first.Position), from, until) : null;
    }

    /// <summary>The offset behind the batch that ends at the position; null when that cannot be read.</summary>
    private Offset? OffsetAt(int index, long position)
    {
        var segment = content.Segments[index];
        if (position == 0)
        {
            return segment.BaseOffset;
        }

        var start = segment.FindStartBefore(content.OffsetIndexOf(index), (int)position);
        Span<byte> window = stackalloc byte[HeaderScanner.WindowSize];
        var scanner = new HeaderScanner(segment.Log, start, position, window);
        Offset? next = null;
        while (scanner.MoveNext())
        {
            next = scanner.Header.NextOffset;
        }

        return scanner.IsBroken ? null : next;
    }
}
