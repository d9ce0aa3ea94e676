using System.Globalization;

namespace ActorBroker.Backup.Remote.Points;

/// <summary>The name of an immutable manifest in a series. See docs/formats/backup-store.md.</summary>
/// <param name="StartedAt">The start of the run, to the millisecond.</param>
internal sealed record RestorePoint(string Series, DateTimeOffset StartedAt, int Run)
{
    private const string TimeFormat = "yyyyMMdd'T'HHmmssfff'Z'";

    public string Id => $"{StartedAt.UtcDateTime.ToString(TimeFormat, CultureInfo.InvariantCulture)}-{Run}";

    public string Key => $"{Series}/points/{Id}.json";

    public static RestorePoint Of(string series, BackupManifest manifest) =>
        new(series, DateTimeOffset.FromUnixTimeMilliseconds(manifest.StartedAt.ToUnixTimeMilliseconds()), manifest.Run);

    /// <summary>Returns the point with an object name; null for any other object.</summary>
    public static RestorePoint? Parse(string series, string name) => name.Split('-', '.') is [var time, var number, "json"]
        && DateTimeOffset.TryParseExact(time, TimeFormat, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var startedAt)
        && int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var run)
            ? new(series, startedAt, run)
            : null;

    /// <summary>Returns the point with an id, or the latest one, optionally at a time.</summary>
    /// <param name="points">The points of all series, each series in its own order.</param>
    /// <param name="wanted">An id, a time, or null.</param>
    /// <exception cref="BackupException">No point matches, or the latest could be that of either of two clusters.</exception>
    public static RestorePoint Choose(IReadOnlyList<RestorePoint> points, string? wanted, string location)
    {
        if (points.FirstOrDefault(point => point.Id == wanted) is { } named)
        {
            return named;
        }

        var limit = DateTimeOffset.MaxValue;
        if (wanted is not null && !DateTimeOffset.TryParse(wanted, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out limit))
        {
            throw new BackupException($"{location} has no point {wanted}. List the points with 'actorbroker backup --list'.");
        }

        var series = points.Where(point => point.StartedAt <= limit).GroupBy(static point => point.Series)
            .OrderByDescending(static one => one.Last().StartedAt).ToList();
        return series switch
        {
            [] when points.Count == 0 => throw new BackupException(
                $"{location} has no restore points. Check the bucket and the prefix. For a backup directory, use --dir."),
            [] => throw new BackupException($"{location} has no point from {limit:u} or earlier. The oldest is {points[0].Id}."),
            [var latest, var other, ..] when other.Last().StartedAt > latest.First().StartedAt => throw new BackupException(
                $"Several clusters have backed up to {location} at the same time. Choose with --point. Their latest points are "
                + $"{string.Join(", ", series.Select(static one => $"{one.Last().Id} ({one.Key})"))}."),
            [var latest, ..] => latest.Last(),
        };
    }
}
