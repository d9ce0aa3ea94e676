using System.Text;
using ActorBroker.Sql.Language.Types;
using static ActorBroker.Sql.Engine.Formats.SqlJsonScanner;

namespace ActorBroker.Sql.Engine.Formats;

/// <summary>Decodes the properties of a JSON object into columns or struct fields. An exact name wins over another letter case.</summary>
internal sealed class JsonFieldsDecoder
{
    private const int Buckets = 256;
    private const int MaxLabels = 64;
    private const int MaxLabelBytes = 128;

    /// <summary>A prime, so that the replacements reach every property of a new layout.</summary>
    private const int MissesPerReplacement = 101;

    private readonly Target[] targets;
    private readonly Target[]?[] buckets = new Target[Buckets][];
    private readonly bool hasOnlyAsciiNames;

    // The records of a topic mostly have the same properties in the same order, so comparing the text between two
    // values replaces parsing and looking up a name. Entries are immutable, which makes races between threads harmless.
    private readonly Label?[] labels = new Label[MaxLabels];
    private int misses;

    public JsonFieldsDecoder(IReadOnlyList<SqlField> fields, int[] slots, JsonStrictness strictness)
    {
        // An unwanted field still claims its property from a wanted field whose name differs only in case.
        var wanted = fields.Where((_, i) => slots[i] >= 0).Select(static one => one.Name).ToHashSet(StringComparer.OrdinalIgnoreCase);
        targets =
        [
            .. fields.Zip(slots).Where(one => wanted.Contains(one.First.Name))
                .Select(one => new Target(
                    one.First.Name, Encoding.UTF8.GetBytes(one.First.Name), one.Second, new(one.First.Type, strictness))),
        ];
        hasOnlyAsciiNames = targets.All(static target => Ascii.IsValid(target.Name));
        foreach (var bucket in targets.GroupBy(static target => BucketOf(target.Utf8Name)))
        {
            buckets[bucket.Key] = [.. bucket];
        }
    }

    /// <summary>Reads text that starts with a brace into a cleared row, and returns whether the text is valid JSON.</summary>
    public bool Read(ReadOnlySpan<byte> json, object?[] row)
    {
        var (position, exactSlots) = (0, 0UL);
        for (var index = 0; json[position..] is not [(byte)'}']; index++)
        {
            (int Start, (Target? Target, bool) Match) next =
                index < MaxLabels && labels[index] is { } label && json[position..].StartsWith(label.Text)
                    ? (SkipSpace(json, position + label.Text.Length), label.Match)
                    : ReadLabel(json, position, index);
            if (next.Start == Invalid)
            {
                return Expect(json, index == 0 ? 1 : position, '}') == json.Length;
            }

            position = SkipValue(json, next.Start, depth: 1);
            if (position == Invalid)
            {
                return false;
            }

            if (next.Match.Target is not null)
            {
                Set(next.Match, json[next.Start..position], row, ref exactSlots);
            }
        }

        return true;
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

    /// <summary>Returns the start and the target of the next property's value.</summary>
    private (int, (Target?, bool)) ReadLabel(ReadOnlySpan<byte> json, int position, int index)
    {
        var nameStart = Expect(json, position, index == 0 ? '{' : ',');
        var nameEnd = SkipString(json, nameStart, out var isEscaped);
        var start = Expect(json, nameEnd, ':');
        if (start == Invalid)
        {
            return (Invalid, default);
        }

        var name = json[(nameStart + 1)..(nameEnd - 1)];
        var match = isEscaped || !(hasOnlyAsciiNames || Ascii.IsValid(name))
            ? Find(JsonValueDecoder.ReadString(json[nameStart..nameEnd]))
            : Find(buckets[BucketOf(name)] ?? [], name);
        if (index < MaxLabels && start - position <= MaxLabelBytes && (labels[index] is null || ++misses % MissesPerReplacement == 0))
        {
            labels[index] = new(json[position..start].ToArray(), match);
        }

        return (start, match);
    }

    private (Target?, bool) Find(string name) => Array.Find(targets, target => target.Name == name) is { } exact
        ? (exact, true)
        : (Array.Find(targets, target => target.Name.Equals(name, StringComparison.OrdinalIgnoreCase)), false);

    /// <param name="Text">The brace or comma, the name, the colon, and the white space around them.</param>
    private sealed record Label(byte[] Text, (Target?, bool) Match);

    private sealed record Target(string Name, byte[] Utf8Name, int Slot, JsonValueDecoder Decoder);
}
