using ActorBroker.Sql.Language.Diagnostics;

namespace ActorBroker.Sql.Analytics.Wire;

/// <summary>The directory of one query's temporary files. They hold its data, so only the owner can read them.</summary>
internal static class DuckDbSpillDirectory
{
    public static string Create(string parent)
    {
        var path = Path.Combine(Path.GetFullPath(parent is "" ? Path.GetTempPath() : parent), $"actorbroker-sql-{Guid.NewGuid():N}");
        try
        {
            return OperatingSystem.IsWindows()
                ? Directory.CreateDirectory(path).FullName
                : Directory.CreateDirectory(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute).FullName;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new SqlException($"Failed to create the query's temporary directory. Check sql.spill-directory. {error.Message}");
        }
    }

    public static void TryDelete(string? path)
    {
        try
        {
            if (path is not null)
            {
                Directory.Delete(path, recursive: true);
            }
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // Both processes try, so that either can be killed.
        }
    }
}
