using System.Text.RegularExpressions;

namespace ActorBroker.Connect;

/// <summary>Finds the setting that a misspelled name stands for.</summary>
internal static partial class SettingNames
{
    private const int MaxLength = 200;

    /// <summary>Returns the closest known name that differs only in case, separators and one or two typing errors.</summary>
    /// <param name="known">Names, and prefixes that end with an asterisk.</param>
    public static string? FindSimilar(string name, IEnumerable<string> known)
    {
        // A prefix such as _ or # is how people comment a setting out in JSON.
        if (name.Length is 0 or > MaxLength || name[0] is '_' or '#' or '/')
        {
            return null;
        }

        var words = name.Split('.', '_', '-');
        return (
            from candidate in known
            let wanted = Normalize(candidate)
            let head = candidate.EndsWith('*') ? string.Concat(words.Take(candidate.TrimEnd('*', '.').Split('.').Length)) : name
            let distance = Distance(Normalize(head), wanted)
            where wanted.Length > 0 && distance <= (wanted.Length < 5 ? 0 : wanted.Length < 10 ? 1 : 2)
            orderby distance
            select candidate).FirstOrDefault();
    }

    /// <summary>Returns whether a name is that of a filter, a mask or a security setting.</summary>
    public static bool IsProtective(string name) => ProtectiveName().IsMatch(name);

    [GeneratedRegex(
        "include|exclude|whitelist|blacklist|filter|where|mask|truncate|redact|drop|pipeline|^fields?$"
        + @"|ssl|sasl|tls|secur|encrypt|kerberos|auth|passw|secret|credential|verif|disallow|\b(acl|sse|ssea|kms|role)\b")]
    private static partial Regex ProtectiveName();

    private static string Normalize(string name) => string.Concat(name.Where(char.IsLetterOrDigit)).ToLowerInvariant();

    /// <summary>Counts insertions, deletions, substitutions and swaps of neighbours.</summary>
    private static int Distance(string left, string right)
    {
        if (Math.Abs(left.Length - right.Length) > 2)
        {
            return int.MaxValue;
        }

        int[] before = new int[right.Length + 1], previous = new int[right.Length + 1], row = [.. Enumerable.Range(0, right.Length + 1)];
        for (var i = 1; i <= left.Length; i++)
        {
            (before, previous, row) = (previous, row, before);
            row[0] = i;
            for (var j = 1; j <= right.Length; j++)
            {
                row[j] = Math.Min(Math.Min(previous[j], row[j - 1]) + 1, previous[j - 1] + (left[i - 1] == right[j - 1] ? 0 : 1));
                if (i > 1 && j > 1 && left[i - 1] == right[j - 2] && left[i - 2] == right[j - 1])
                {
                    row[j] = Math.Min(row[j], before[j - 2] + 1);
                }
            }
        }

        return row[^1];
    }
}
