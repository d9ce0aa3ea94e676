using System.Buffers;

namespace ActorBroker.Queues.Topology;

/// <summary>The names and prefixes that one of RabbitMQ's permission patterns matches, for those that match nothing else.</summary>
internal sealed record PermissionPattern(IReadOnlyList<(string Text, bool IsPrefix)> Parts)
{
    private const int MaxAlternatives = 256;
    private const int MaxDepth = 16;

    /// <summary>A resource name keeps at least this much of a long name.</summary>
    private const int MaxPrefixLength = 120;

    // An expanded alternative has these characters for ^, $ and .*
    private const char Start = '\u0001';
    private const char End = '\u0002';
    private const char Anything = '\u0003';

    private static readonly SearchValues<char> Plain =
        SearchValues.Create("-0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ_abcdefghijklmnopqrstuvwxyz");

    /// <summary>Returns null if ACLs cannot express the pattern exactly.</summary>
    /// <example><c>^(orders\..*|audit)$</c> is the prefix <c>orders.</c> and the name <c>audit</c>.</example>
    public static PermissionPattern? Parse(string pattern)
    {
        // RabbitMQ reads the empty pattern as ^$, and no name is empty.
        ReadOnlySpan<char> rest = pattern switch { "" => "^$", "." or ".+" or "^.+" or "^.+$" => ".*", _ => pattern };
        if (pattern.Any(char.IsControl) || Expand(ref rest, 0) is not { } alternatives || !rest.IsEmpty)
        {
            return null;
        }

        List<(string Text, bool IsPrefix)> parts = [];
        foreach (var alternative in alternatives)
        {
            if (Classify(alternative) is not { } part)
            {
                return null;
            }

            if (part is not ("", false) && !parts.Contains(part))
            {
                parts.Add(part);
            }
        }

        return new(parts);
    }

    public bool Matches(string name) =>
        Parts.Any(part => part.IsPrefix ? name.StartsWith(part.Text, StringComparison.Ordinal) : name == part.Text);

    private static (string Text, bool IsPrefix)? Classify(string alternative)
    {
        var body = alternative.TrimStart(Start).TrimEnd(End);
        var text = body.TrimEnd(Anything);
        if (!alternative.StartsWith(Start))
        {
            // Any other pattern without an anchor also matches in the middle of a name.
            return text is "" ? ("", true) : null;
        }

        var isPrefix = text != body || !alternative.EndsWith(End);
        return text.Any(char.IsControl) || (isPrefix && (text.Length > MaxPrefixLength || ResourceNames.Hyphenate(text) != text))
            ? null
            : (text, isPrefix);
    }

    /// <summary>Reads up to the end of a group, and returns its alternatives without nested groups.</summary>
    private static List<string>? Expand(ref ReadOnlySpan<char> rest, int depth)
    {
        List<string> finished = [];
        List<string> current = [""];
        while (rest is not ([] or [')', ..]))
        {
            if (Skip(ref rest, "|"))
            {
                finished.AddRange(current);
                current = [""];
                continue;
            }

            if (ReadItem(ref rest, depth) is not { } item || finished.Count + (current.Count * item.Count) > MaxAlternatives)
            {
                return null;
            }

            if (Skip(ref rest, "?"))
            {
                item.Add("");
            }

            current = Combine(current, item);
        }

        return [.. finished, .. current];
    }

    private static List<string> Combine(List<string> heads, List<string> tails) => heads.Count == 1 && tails.Count == 1
        ? [heads[0] + tails[0]]
        : [.. heads.SelectMany(_ => tails, static (head, tail) => head + tail)];

    private static List<string>? ReadItem(ref ReadOnlySpan<char> rest, int depth)
    {
        if (Skip(ref rest, "(?:") || Skip(ref rest, "("))
        {
            return depth < MaxDepth && Expand(ref rest, depth + 1) is { } group && Skip(ref rest, ")") ? group : null;
        }

        // A run of plain characters is one item, except for its last, which a ? may follow.
        if (rest.IndexOfAnyExcept(Plain) is > 1 and var end)
        {
            var run = rest[..(end - 1)].ToString();
            rest = rest[(end - 1)..];
            return [run];
        }

        var (symbol, length) = rest switch
        {
            ['^' or '$', '?', ..] => default,
            ['^', ..] => (Start, 1),
            ['$', ..] => (End, 1),
            ['.', '*', ..] => (Anything, 2),
            ['\\', var escaped, ..] when !char.IsLetterOrDigit(escaped) => (escaped, 2),
            ['[', '.', ']', ..] => ('.', 3),
            [> '\u007F', '?', ..] or ['.' or '*' or '+' or '?' or '[' or '{' or '\\', ..] => default,
            _ => (rest[0], 1),
        };
        rest = rest[length..];
        return length == 0 ? null : [$"{symbol}"];
    }

    private static bool Skip(ref ReadOnlySpan<char> rest, string token)
    {
        var isNext = rest.StartsWith(token, StringComparison.Ordinal);
        rest = isNext ? rest[token.Length..] : rest;
        return isNext;
    }
}
