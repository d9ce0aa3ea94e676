using System.Text.RegularExpressions;

namespace ActorBroker.Connect.Plugins;

/// <summary>Orders plug-in versions, and matches them against the Maven ranges of <c>plugin.version</c> (KIP-891).</summary>
internal static partial class PluginVersions
{
    public static Comparer<string> Order { get; } = Comparer<string>.Create(static (left, right) => KeyOf(left).CompareTo(KeyOf(right)));

    public static bool Matches(string version, string? wanted)
    {
        wanted = wanted?.Replace(" ", "", StringComparison.Ordinal);
        if (wanted is null or "" or "latest")
        {
            return true;
        }

        return wanted.Contains(',', StringComparison.Ordinal)
            ? Range().Matches(wanted).Any(range => IsWithin(version, range.Groups))
            : Order.Compare(version, wanted.Trim('[', ']')) == 0;
    }

    private static bool IsWithin(string version, GroupCollection range) =>
        (range["low"].Length == 0 || Order.Compare(version, range["low"].Value) >= (range[0].Value[0] == '[' ? 0 : 1))
        && (range["high"].Length == 0 || Order.Compare(range["high"].Value, version) >= (range[0].Value[^1] == ']' ? 0 : 1));

    private static (int, int, int, int, bool IsRelease, string Label) KeyOf(string version)
    {
        var parts = version.Split('-', 2);
        var numbers = Array.ConvertAll($"{parts[0]}.0.0.0".Split('.'), static part => int.TryParse(part, out var number) ? number : -1);
        return (numbers[0], numbers[1], numbers[2], numbers[3], parts.Length == 1, parts.ElementAtOrDefault(1) ?? "");
    }

    [GeneratedRegex(@"[\[(](?<low>[\w.-]*),(?<high>[\w.-]*)[\])]")]
    private static partial Regex Range();
}
