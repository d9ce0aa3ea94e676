using System.Globalization;
using System.Text.RegularExpressions;

namespace Architecture.Tests;

/// <summary>Every line of the log has an event id of its own, in the range of its room. The ranges stand in docs/reference/logging.md.</summary>
public sealed partial class LogEventTests
{
    private static readonly List<(string Room, string File, int Id)> Events = [.. Sources().SelectMany(
        static source => Declaration().Matches(source.Text).Select(match => (source.Room, source.File, int.Parse(match.Groups[1].ValueSpan, CultureInfo.InvariantCulture))))];

    [Fact]
    public void No_two_lines_have_one_id()
    {
        Assert.NotEmpty(Events);
        Assert.Empty(Events.GroupBy(entry => entry.Id).Where(static group => group.Count() > 1).Select(static group => $"{group.Key}: {string.Join(", ", group.Select(entry => entry.File))}"));
    }

    [Fact]
    public void Each_id_is_in_the_range_of_its_room()
    {
        var ranges = Range().Matches(File.ReadAllText(Path.Combine(Checkout.Root, "docs", "reference", "logging.md")))
            .ToDictionary(static match => match.Groups[3].Value, static match => (First: int.Parse(match.Groups[1].ValueSpan), Last: int.Parse(match.Groups[2].ValueSpan)));

        Assert.All(Events, entry =>
        {
            Assert.True(ranges.TryGetValue(entry.Room, out var range), $"docs/reference/logging.md has no event ids for {entry.Room}");
            Assert.InRange(entry.Id, range.First, range.Last);
        });
    }

    [Fact]
    public void No_line_goes_without_an_id() =>
        Assert.Empty(Sources().SelectMany(static source => Bare().Matches(source.Text).Select(match => $"{source.File}: {match.Value}")));

    private static IEnumerable<(string Room, string File, string Text)> Sources() =>
        from room in SourceFile.ProjectFolders.Values
        from file in Directory.EnumerateFiles(room, "*.cs", SearchOption.AllDirectories)
        where !file.Contains($"{Path.DirectorySeparatorChar}obj{Path.DirectorySeparatorChar}")
        select (Path.GetFileName(room), Path.GetRelativePath(Checkout.Root, file), File.ReadAllText(file));

    [GeneratedRegex(@"\[LoggerMessage\((?:EventId = )?(\d+)")]
    private static partial Regex Declaration();

    /// <summary>Akka.NET's way, and the extensions of <c>ILogger</c>.</summary>
    [GeneratedRegex(@"\b(?:log|[lL]ogger|GetLogger\(\))\.(?:Debug|Info|Warning|Error|Log(?:Trace|Debug|Information|Warning|Error|Critical))\(")]
    private static partial Regex Bare();

    [GeneratedRegex(@"^\| (\d+) to (\d+) \| `([A-Za-z.]+)`", RegexOptions.Multiline)]
    private static partial Regex Range();
}
