using System.Text.RegularExpressions;

namespace Architecture.Tests;

/// <summary>The folders of a room are namespaces: one that another one uses does not use that one, not even by way of third ones.</summary>
public sealed partial class FolderCircleTests
{
    /// <summary>What closed a circle already. None may come to them.</summary>
    private static readonly (string From, string To)[] Known =
    [
        ("ActorBroker.Storage", "ActorBroker.Storage.Compaction"), // a log compacts itself, and the job works on the log
    ];

    private static readonly List<Use> Uses = [.. SourceFile.Rooms.GroupBy(static file => file.Project).SelectMany(static room => UsesWithin([.. room]))];

    [Fact]
    public void Folders_of_a_room_do_not_use_each_other_in_a_circle() => Assert.Empty(InCircles(Uses.Where(static use => !Known.Contains((use.From, use.To)))));

    [Fact]
    public void What_closes_no_circle_any_more_is_no_exception() =>
        Assert.All(Known, static known => Assert.NotEmpty(InCircles(Uses.Where(use => (use.From, use.To) == known || !Known.Contains((use.From, use.To))))));

    /// <summary>What is left when everything is taken away that leads to no end or comes from none.</summary>
    private static List<Use> InCircles(IEnumerable<Use> uses)
    {
        var left = uses.ToList();
        while (true)
        {
            var next = left.Where(use => left.Exists(other => other.From == use.To) && left.Exists(other => other.To == use.From)).ToList();
            if (next.Count == left.Count)
            {
                return left;
            }

            left = next;
        }
    }

    private static IEnumerable<Use> UsesWithin(IReadOnlyList<SourceFile> room)
    {
        var declared = room.SelectMany(static file => file.Types.Select(type => (type.Name, file.Namespace))).Distinct().ToLookup(static type => type.Name, static type => type.Namespace);
        return room
            .SelectMany(file => TypeName().Matches(file.Code).Select(static name => name.Value).Distinct()
                .Where(name => !declared[name].Contains(file.Namespace))
                .SelectMany(name => declared[name].Where(file.Sees).Select(used => (From: file.Namespace, To: used, Name: name))))
            .GroupBy(static use => (use.From, use.To), static use => use.Name)
            .Select(static use => new Use(use.Key.From, use.Key.To, string.Join(", ", use.Distinct().Order().Take(5))));
    }

    /// <summary>Not behind a dot, where it is a member's name; behind two it is spread.</summary>
    [GeneratedRegex(@"(?<!\w|(?<!\.)\.)[A-Z]\w+")]
    private static partial Regex TypeName();

    /// <param name="Names">Some of the types that are used.</param>
    private sealed record Use(string From, string To, string Names);
}
