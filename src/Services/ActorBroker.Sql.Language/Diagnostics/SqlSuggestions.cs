namespace ActorBroker.Sql.Language.Diagnostics;

/// <summary>Finds the name that a user probably meant.</summary>
internal static class SqlSuggestions
{
    private const int MaxNameLength = 255;

    /// <summary>Returns " Did you mean X?" to append to a message, or an empty string if no candidate is close.</summary>
    public static string DidYouMean(string name, IEnumerable<string> candidates) => Closest(name, candidates) switch
    {
        null => "",
        var match when match.Equals(name, StringComparison.OrdinalIgnoreCase) => $" Did you mean `{match}`? Backticks preserve case.",
        var match => $" Did you mean {match}?",
    };

    /// <summary>Returns the most similar other name, ignoring case, or null if no candidate is close.</summary>
    public static string? Closest(string name, IEnumerable<string> candidates)
    {
        int maxDistance = name.Length < 2 ? 0 : Math.Clamp(name.Length / 3, 1, 3);
        string folded = name.ToUpperInvariant();
        return candidates
            .Where(other => other != name && other.Length <= MaxNameLength && Math.Abs(other.Length - name.Length) <= maxDistance)
            .Select(other => (Name: other, Distance: Distance(folded, other.ToUpperInvariant())))
            .Where(match => match.Distance <= maxDistance)
            .OrderBy(match => match.Distance)
            .ThenBy(match => match.Name, StringComparer.Ordinal)
            .FirstOrDefault().Name;
    }

    /// <summary>Returns the edit distance, in which swapping two adjacent letters is one edit.</summary>
    private static int Distance(string a, string b)
    {
        int[] older = new int[b.Length + 1], previous = [.. Enumerable.Range(0, b.Length + 1)], row = new int[b.Length + 1];
        for (int i = 1; i <= a.Length; i++)
        {
            row[0] = i;
            for (int j = 1; j <= b.Length; j++)
            {
                row[j] = Math.Min(Math.Min(previous[j], row[j - 1]) + 1, previous[j - 1] + (a[i - 1] == b[j - 1] ? 0 : 1));
                if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1])
                {
                    row[j] = Math.Min(row[j], older[j - 2] + 1);
                }
            }

            (older, previous, row) = (previous, row, older);
        }

        return previous[b.Length];
    }
}
