using System.Globalization;

namespace ActorBroker.Diagnosis;

/// <summary>Formats the values that several findings contain.</summary>
internal static class Wording
{
    /// <summary>Returns "node 1" or "nodes 1, 2".</summary>
    public static string Nodes(IEnumerable<int> ids, string noun = "node")
    {
        var all = ids.Distinct().Order().ToList();
        return $"{noun}{(all is [_] ? "" : "s")} {string.Join(", ", all)}";
    }

    public static string Time(DateTimeOffset time) => time.ToString("yyyy-MM-dd HH:mm'Z'", CultureInfo.InvariantCulture);

    public static string Megabytes(double bytes) => (bytes / 1_000_000).ToString("F0", CultureInfo.InvariantCulture);
}
