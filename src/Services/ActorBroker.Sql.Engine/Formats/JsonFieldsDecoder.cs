using System.Text;
using ActorBroker.Sql.Language.Types;
using static ActorBroker.Sql.Engine.Formats.SqlJsonScanner;

namespace ActorBroker.Sql.Engine.Formats;

/// <summary>Decodes the properties of a JSON object into columns or struct fields. An exact name wins over another letter case.</summary>
internal sealed class JsonFieldsDecoder
{
    private const int Buckets = 256;

    private readonly Target[] targets;
    private readonly Target[]?[] buckets = new Target[Buckets][];
    private readonly bool hasOnlyAsciiNames;

    public JsonFieldsDecoder(IReadOnlyList<SqlField> fields, int[] slots, bool isExact)
    {
        // An unwanted field still claims its property from a wanted field whose name differs only in case.
        var wanted = fields.Where((_, i) => slots[i] >= 0).Select(static one => one.Name).ToHashSet(StringComparer.OrdinalIgnoreCase);
        targets = [.. fields.Zip(slots).Where(one => wanted.Contains(one.First.Name))
            .Select(one => new Target(one.First.Name, Encoding.UTF8.GetBytes(one.First.Name), one.Second, new(one.First.Type, isExact)))];
        hasOnlyAsciiNames = targets.All(static target => Ascii.IsValid(target.Name));
        foreach (var bucket in targets.GroupBy(static target => BucketOf(target.Utf8Name)))
        {
            buckets[bucket.Key] = [.. bucket];
        }
    }

    /// <summary>Reads text that starts with a brace into a cleared row, and returns whether the text is valid JSON.</summary>
    public bool Read(ReadOnlySpan<byte> json, object?[] row)
    {
        var position = SkipSpace(json, 1);
        if (At(json, position) == '}')
        {
            return position + 1 == json.Length;
        }

        for (var exactSlots = 0UL; ; position = SkipSpace(json, position + 1))
        {
            var nameEnd = SkipString(json, position, out var isEscaped);
            var start = Expect(json, nameEnd, ':');
            var end = SkipValue(json, start, depth: 1);
            if (end == Invalid)
            {
                return false;
            }

            var name = json[(position + 1)..(nameEnd - 1)];
            if (isEscaped || !(hasOnlyAsciiNames || Ascii.IsValid(name)))
            {
                Set(Find(JsonValueDecoder.ReadString(json[position..nameEnd])), json[start..end], row, ref exactSlots);
            }
            else if (buckets[BucketOf(name)] is { } candidates)
            {
                Set(Find(candidates, name), json[start..end], row, ref exactSlots);
            }

            position = SkipSpace(json, end);
            if (At(json, position) != ',')
            {
                return json[position..] is [(byte)'}'];
            }
        }
    }

    private static int BucketOf(ReadOnlySpan<byte> name) =>
        name.IsEmpty ? 0 : ((name.Length * 31) + ((name[0] | 0x20) * 7) + (name[^1] | 0x20)) & (Buckets - 1);

    private static (Target?, bool) Find(Target[] candidates, ReadOnlySpan<byte> name)
    {
        Target? similar = null;
        foreach (var candidate in candidates)
        {
            if (name.SequenceEqual(candidate.Utf8Name))
            {
                return (candidate, true);
            }

            similar ??= Ascii.EqualsIgnoreCase(name, candidate.Utf8Name) ? candidate : null;
        }

        return (similar, false);
    }

    /// <param name="exactSlots">The slots, modulo 64, that a property with the exact name has set.</param>
    private static void Set((Target? Target, bool IsExact) match, ReadOnlySpan<byte> value, object?[] row, ref ulong exactSlots)
    {
        if (match.Target is not { Slot: >= 0 and var slot } target
            || (!match.IsExact && (exactSlots & (1UL << slot)) != 0 && row[slot] is not null))
        {
            return;
        }

        try
        {
            row[slot] = target.Decoder.Read(value);
            exactSlots |= match.IsExact ? 1UL << slot : 0;
        }
        catch (FormatException error)
        {
            throw new FormatException($"{target.Name}: {error.Message}", error);
        }
    }

    private (Target?, bool) Find(string name) => Array.Find(targets, target => target.Name == name) is { } exact
        ? (exact, true)
        : (Array.Find(targets, target => target.Name.Equals(name, StringComparison.OrdinalIgnoreCase)), false);

    private sealed record Target(string Name, byte[] Utf8Name, int Slot, JsonValueDecoder Decoder);
}
