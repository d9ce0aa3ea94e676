using System.ComponentModel;
using System.Diagnostics;
using ActorBroker.Harness;

namespace ActorBroker.Compatibility;

/// <summary>A checked-in list of names that users' programs depend on. It may only grow.</summary>
internal sealed class ReleasedList(string name)
{
    public const string Folder = "tests/Compatibility/released";

    private readonly string relativePath = $"{Folder}/{name}.txt";

    /// <summary>Returns an error for each name that the product has lost, and for each one that is not listed yet.</summary>
    /// <param name="update">Whether to add unlisted names instead of reporting them.</param>
    public IEnumerable<string> Check(IEnumerable<string> names, bool update)
    {
        var path = Path.Combine(Checkout.Root, relativePath);
        var current = new SortedSet<string>(names, StringComparer.Ordinal);
        var listed = new SortedSet<string>(File.ReadLines(path), StringComparer.Ordinal);
        if (update)
        {
            listed.UnionWith(current);
            File.WriteAllText(path, string.Join('\n', listed) + "\n");
        }

        return
        [
            .. listed.Union(ReadHistory()).Except(current).Select(lost =>
                $"{path}: error AB0001: '{lost}' was removed or renamed. Released names must keep working: restore it."),
            .. current.Except(listed).Select(added =>
                $"{path}: error AB0002: '{added}' is not listed. Run: dotnet build tests/Compatibility -p:UpdateLists=true"),
        ];
    }

    /// <summary>Returns the list as of its first commit and of each release, so that deleting a line hides nothing.</summary>
    private IEnumerable<string> ReadHistory() => File.ReadLines(Path.Combine(Checkout.Root, "tests/Suites/Upgrade/versions"))
        .Where(static line => !line.StartsWith('#')).Select(static line => line.Split(' ')[1])
        .Concat(Git("log", "--diff-filter=A", "--format=%H", "--", relativePath))
        .SelectMany(commit => Git("show", $"{commit}:{relativePath}"));

    /// <summary>Returns the lines that git prints, or none where git or the history is missing, as in a source archive.</summary>
    private static string[] Git(params string[] arguments)
    {
        try
        {
            using var git = Process.Start(
                new ProcessStartInfo("git", ["-C", Checkout.Root, .. arguments]) { RedirectStandardOutput = true, RedirectStandardError = true })!;
            return git.StandardOutput.ReadToEnd().Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        }
        catch (Win32Exception)
        {
            return [];
        }
    }
}
