namespace ActorBroker.Platform;

/// <summary>Resolves paths for checks against a list of allowed directories.</summary>
internal static class RealPath
{
    /// <summary>Returns the absolute path without symbolic links. The file need not exist.</summary>
    public static string Of(string path) => ResolveLinks(Path.GetFullPath(path));

    /// <summary>Resolves the symbolic links in every part of an absolute path, in the order that the OS does.</summary>
    private static string ResolveLinks(string path, int depth = 0)
    {
        const int MaxDepth = 40;
        var resolved = Path.GetPathRoot(path)!;
        foreach (var part in path[resolved.Length..].Split(Path.DirectorySeparatorChar, StringSplitOptions.RemoveEmptyEntries))
        {
            var next = Path.GetFullPath(Path.Combine(resolved, part));
            resolved = new FileInfo(next).LinkTarget is not { } target ? next
                : depth < MaxDepth ? ResolveLinks(Path.Combine(resolved, target), depth + 1)
                : throw new IOException($"{next} has too many levels of symbolic links.");
        }

        return resolved;
    }
}
