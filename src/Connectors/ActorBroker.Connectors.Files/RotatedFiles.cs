using System.Text.RegularExpressions;

namespace ActorBroker.Connectors.Files;

/// <summary>Finds where log rotation has put a file: app.log becomes app.log.1, app.log-20240506 or app-2024-05-06.log.</summary>
internal static partial class RotatedFiles
{
    /// <summary>Returns the newest rotated file that passes a test, and then those that were rotated after it; or none.</summary>
    public static List<string> FindFrom(string path, Func<string, bool> isWanted)
    {
        var (name, directory) = (Path.GetFileName(path), new DirectoryInfo(Path.GetDirectoryName(path)!));
        var candidates = (directory.Exists ? directory.EnumerateFiles("*", new EnumerationOptions()) : [])
            .Where(file => IsRotated(file.Name, name) && file is { LinkTarget: null, Length: > 0 })
            .OrderBy(static file => file.LastWriteTimeUtc).ThenByDescending(static file => file.Name, StringComparer.Ordinal)
            .Select(static file => file.FullName).ToList();
        return candidates.FindLastIndex(isWanted.Invoke) is >= 0 and var first
            ? [.. candidates.Skip(first).Where(other => Number().Replace(other, "0") == Number().Replace(candidates[first], "0"))]
            : [];
    }

    private static bool IsRotated(string other, string name) => other.Length - name.Length is > 0 and var added
        && new[] { name.Length, Path.GetFileNameWithoutExtension(name).Length }
            .Any(at => other.Remove(at, added) == name && Suffix().IsMatch(other.AsSpan(at, added)));

    [GeneratedRegex("[0-9]+")]
    private static partial Regex Number();

    [GeneratedRegex(@"^[-._]([0-9][-._0-9T]*|old)\z")]
    private static partial Regex Suffix();
}
