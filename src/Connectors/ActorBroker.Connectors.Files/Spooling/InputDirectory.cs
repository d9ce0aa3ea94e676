using ActorBroker.Connect;
using ActorBroker.Connect.Data;

namespace ActorBroker.Connectors.Files;

/// <summary>Finds the files that are ready to be read, and removes finished ones. Every path is checked before each use.</summary>
internal sealed class InputDirectory(DirectoryOptions options, PluginContext context, ConnectorTaskContext task)
{
    private static readonly string[] TemporarySuffixes = [".tmp", ".temp", ".part", ".partial", ".filepart", ".crdownload", ".swp", "~"];

    private readonly JavaRegex? pattern = options.Pattern is { } text ? JavaRegex.FromSetting(DirectoryOptions.PatternName, text) : null;
    private Dictionary<string, Entry> entries = [];

    /// <summary>Lists the directory, and returns the files that have stopped changing and are not settled, by name.</summary>
    public List<(string Name, FileStamp Stamp)> FindReady()
    {
        var directory = new DirectoryInfo(context.ResolvePath(DirectoryOptions.InputPathName, options.InputPath));
        task.SetProblem(DirectoryOptions.InputPathName, directory.Exists ? null : $"The directory {options.InputPath} does not exist.");
        var (earlier, ready) = (entries, new List<(string Name, FileStamp Stamp)>());
        entries = [];

        // Empty files are usually about to be written. Pipes and devices, which would block a read, are also empty.
        foreach (var file in (directory.Exists ? directory.EnumerateFiles() : []).Where(IsInput))
        {
            var stamp = FileStamp.Of(file);
            var isUnchanged = earlier.Remove(file.Name, out var entry) && entry.Stamp == stamp;
            entries[file.Name] = entry = isUnchanged ? entry! : new(stamp, context.Time.GetTimestamp());
            if (entry.IsSettled || !isUnchanged || !IsOldEnough(entry))
            {
                continue;
            }

            if (file.LinkTarget is null)
            {
                ready.Add((file.Name, stamp));
            }
            else
            {
                Settle(file.Name, "It is a symbolic link, which is not followed. Put the file itself into the directory.");
            }
        }

        foreach (var name in earlier.Keys)
        {
            task.SetProblem($"file {name}", null);
        }

        ready.Sort(static (left, right) => string.CompareOrdinal(left.Name, right.Name));
        return ready;
    }

    /// <summary>Leaves a file out until it changes.</summary>
    /// <param name="problem">Why it was not read, for the task's status; null if it was.</param>
    public void Settle(string name, string? problem = null)
    {
        entries.GetValueOrDefault(name)?.IsSettled = true;
        task.SetProblem($"file {name}", problem);
    }

    /// <summary>Returns null if the file is gone.</summary>
    public FileStream? Open(string name)
    {
        try
        {
            var path = context.ResolvePath(DirectoryOptions.InputPathName, Path.Combine(options.InputPath, name));
            return new FileStream(path, FileMode.Open, FileAccess.Read, FileSetting.Sharing);
        }
        catch (Exception error) when (error is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    }

    /// <summary>Applies the cleanup policy to a finished file, or moves a bad one, unless it has changed.</summary>
    /// <returns>Whether the file is gone.</returns>
    public bool Remove(string name, FileStamp stamp, bool isBad)
    {
        var file = new FileInfo(Path.Combine(context.ResolvePath(DirectoryOptions.InputPathName, options.InputPath), name));
        if (file.Exists && FileStamp.Of(file) != stamp)
        {
            return false;
        }

        if (file.Exists && (isBad || options.Cleanup == FileCleanup.Move))
        {
            file.MoveTo(isBad
                ? FindFreePath(DirectoryOptions.ErrorPathName, options.ErrorPath!, name)
                : FindFreePath(DirectoryOptions.FinishedPathName, options.FinishedPath!, name));
        }
        else
        {
            file.Delete();
        }

        entries.Remove(name);
        task.SetProblem($"file {name}", null);
        return true;
    }

    private string FindFreePath(string setting, string directory, string name)
    {
        var path = Path.Combine(Directory.CreateDirectory(context.ResolvePath(setting, directory)).FullName, name);
        return Enumerable.Range(0, int.MaxValue).Select(copy => copy == 0 ? path : $"{path}.{copy}").First(static one => !Path.Exists(one));
    }

    private bool IsInput(FileInfo file) => file is { Exists: true, Length: > 0 }
        && (pattern?.IsMatch(file.Name) ?? !(file.Name is ['.' or '~' or '_', ..]
            || Array.Exists(TemporarySuffixes, suffix => file.Name.EndsWith(suffix, StringComparison.OrdinalIgnoreCase))));

    /// <summary>The time since the first listing also counts, because a file server's clock can be ahead.</summary>
    private bool IsOldEnough(Entry entry) => context.Time.GetElapsedTime(entry.ListedAt) >= options.MinAge
        || context.Time.GetUtcNow().ToUnixTimeMilliseconds() - entry.Stamp.ModifiedMs >= options.MinAge.TotalMilliseconds;

    private sealed record Entry(FileStamp Stamp, long ListedAt)
    {
        public bool IsSettled { get; set; }
    }
}
