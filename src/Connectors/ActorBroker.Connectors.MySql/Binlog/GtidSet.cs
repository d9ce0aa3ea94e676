using System.Globalization;
using System.Text;
using ActorBroker.Connectors.MySql.Wire;

namespace ActorBroker.Connectors.MySql.Binlog;

/// <summary>A transaction's global id.</summary>
/// <param name="Source">MySQL's server UUID, with a colon and the tag if there is one; or MariaDB's replication domain.</param>
/// <param name="ServerId">MariaDB's server id; null for MySQL.</param>
internal readonly record struct Gtid(string Source, long Number, uint? ServerId = null)
{
    public override string ToString() => ServerId is { } server ? $"{Source}-{server}-{Number}" : $"{Source}:{Number}";
}

/// <summary>The transactions up to a position: MySQL's <c>uuid:1-5:tag:1-1</c>, or MariaDB's <c>0-1-5,7-1-1</c>.</summary>
internal sealed class GtidSet
{
    private readonly SortedDictionary<string, List<(long First, long Last)>> ranges = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Gtid> domains = [];

    /// <exception cref="FormatException">The text is not a GTID set.</exception>
    public static GtidSet Parse(string text)
    {
        var set = new GtidSet();
        foreach (var entry in text.ToLowerInvariant().Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            var parts = entry.Split(':', StringSplitOptions.TrimEntries);
            if (parts.Length == 1 && entry.Split('-') is [var domain, var server, var number])
            {
                set.Add(new($"{Number(domain)}", Number(number), (uint)Number(server)));
                continue;
            }

            var uuid = Guid.ParseExact(parts[0], "D").ToString();
            var source = uuid;
            foreach (var part in parts[1..])
            {
                if (part is [>= '0' and <= '9', ..] && part.Split('-') is { Length: <= 2 } bounds)
                {
                    set.Add(source, Number(bounds[0]), Number(bounds[^1]));
                }
                else
                {
                    source = part.Length is > 0 and <= 32 ? $"{uuid}:{part}" : throw new FormatException("A tag has 1 to 32 characters.");
                }
            }
        }

        return set;

        static long Number(string digits) => long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var value)
            ? value
            : throw new FormatException($"\"{digits}\" is not a transaction number.");
    }

    public void Add(Gtid gtid)
    {
        if (gtid.ServerId is null)
        {
            Add(gtid.Source, gtid.Number, gtid.Number);
        }
        else
        {
            domains[gtid.Source] = gtid;
        }
    }

    /// <summary>Adds MySQL's transactions of the servers whose UUIDs match.</summary>
    public void Add(GtidSet other, Func<string, bool> matches)
    {
        foreach (var (source, intervals) in other.ranges.Where(entry => matches(entry.Key.Split(':')[0])))
        {
            intervals.ForEach(range => Add(source, range.First, range.Last));
        }
    }

    /// <summary>MariaDB's GTIDs compare by domain, because the server changes in a failover.</summary>
    public bool Contains(GtidSet other) =>
        other.domains.All(entry => domains.TryGetValue(entry.Key, out var own) && own.Number >= entry.Value.Number)
        && other.ranges.All(entry => ranges.TryGetValue(entry.Key, out var own)
            && entry.Value.TrueForAll(range => own.Exists(outer => outer.First <= range.First && range.Last <= outer.Last)));

    /// <summary>Encodes MySQL's set for <c>COM_BINLOG_DUMP_GTID</c>. Only a set with tags uses the format of 8.3.</summary>
    public byte[] Encode()
    {
        const int UuidLength = 36;
        var hasTags = ranges.Keys.Any(static source => source.Length > UuidLength);
        List<byte> bytes = [.. PacketChannel.Bytes(hasTags ? (1L << 56) | ((long)ranges.Count << 8) | 1 : ranges.Count, 8)];
        foreach (var (source, intervals) in ranges)
        {
            bytes.AddRange(Guid.Parse(source.AsSpan(0, UuidLength)).ToByteArray(bigEndian: true));
            if (hasTags)
            {
                var tag = Encoding.ASCII.GetBytes(source[UuidLength..].TrimStart(':'));
                bytes.AddRange([(byte)(tag.Length << 1), .. tag]);
            }

            bytes.AddRange(PacketChannel.Bytes(intervals.Count, 8));
            intervals.ForEach(range => bytes.AddRange([.. PacketChannel.Bytes(range.First, 8), .. PacketChannel.Bytes(range.Last + 1, 8)]));
        }

        return [.. bytes];
    }

    public override string ToString()
    {
        var text = new StringBuilder()
            .AppendJoin(',', domains.Values.OrderBy(static gtid => gtid.Source.PadLeft(10), StringComparer.Ordinal));
        string? previous = null;
        foreach (var (source, intervals) in ranges)
        {
            var uuid = source.Split(':')[0];
            text.Append(uuid == previous ? source[uuid.Length..] : text.Length > 0 ? "," + source : source);
            intervals.ForEach(range => text.Append(CultureInfo.InvariantCulture, $":{range.First}-{range.Last}"));
            previous = uuid;
        }

        return text.ToString();
    }

    private void Add(string source, long first, long last)
    {
        if (!ranges.TryGetValue(source, out var intervals))
        {
            ranges[source] = intervals = [];
        }

        var index = intervals.Count;
        for (; index > 0 && intervals[index - 1].Last >= first - 1; index--)
        {
            if (intervals[index - 1] is var other && other.First - 1 <= last)
            {
                (first, last) = (Math.Min(first, other.First), Math.Max(last, other.Last));
                intervals.RemoveAt(index - 1);
            }
        }

        intervals.Insert(index, (first, last));
    }
}
