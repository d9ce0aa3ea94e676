using ActorBroker.Backup;
using ActorBroker.Backup.Remote.Points;
using ActorBroker.Backup.Remote.Scheduling;
using ActorBroker.Model.Options;

namespace ActorBroker.Tiering.Tests.Backups;

public sealed class BackupRulesTests
{
    private static readonly DateTimeOffset Start = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData(0, "0-10 10-20", "", "0-10 10-20")]
    [InlineData(15, "0-10 10-20 20-30", "", "10-20 20-30")]
    [InlineData(0, "0-10 20-30", "", "0-10")]
    [InlineData(0, "0-10 10-20", "0-10", "t0-10 10-20")]
    [InlineData(0, "0-10 10-20", "0-5 5-15", "t0-5 t5-10 10-20")]
    [InlineData(0, "0-10", "0-5 5-15", "t0-5 t5-15")]
    [InlineData(3, "0-10", "0-5", "0-10")]
    public void A_point_reuses_consecutive_files_from_the_log_start(long start, string copies, string references, string expected)
    {
        var files = Files(copies);
        var tiered = Files(references).ConvertAll(static file => file with { Segment = "key" });

        var chosen = FileReuse.Choose(new(start, Start, files, []), false, tiered, files.Select(static file => file.Id).ToHashSet());

        Assert.Equal(expected, string.Join(' ', chosen.Select(static file => $"{(file.Segment is null ? "" : "t")}{file.From}-{file.To}")));
    }

    [Theory]
    [InlineData(false, FileReuse.MaxSmallFiles - 1, 0, FileReuse.MaxSmallFiles)]
    [InlineData(false, FileReuse.MaxSmallFiles, 0, 1)]
    [InlineData(true, FileReuse.MaxSmallFiles, 0, FileReuse.MaxSmallFiles + 1)]
    [InlineData(true, FileReuse.MaxCompactedIncrements, 0, 0)]
    [InlineData(false, 3, 1, 3)]
    [InlineData(true, 3, 1, 0)]
    public void Small_or_missing_files_are_copied_again_but_a_compacted_partition_only_as_a_whole(
        bool isCompacted, int small, int missing, int expected)
    {
        var files = Files(string.Join(' ', Enumerable.Range(0, small + 1).Select(static index => $"{index}-{index + 1}")));
        files[0] = files[0] with { Bytes = FileReuse.MaxFileBytes };
        var stored = files.SkipLast(missing).Select(static file => file.Id).ToHashSet();

        Assert.Equal(expected, FileReuse.Choose(new(0, Start, files, []), isCompacted, [], stored).Count);
    }

    [Theory]
    [InlineData(5, 5, 1, 2, 3)]
    [InlineData(5, 5, 4, 2, 1)]
    [InlineData(5, 2, 1, 0, 1)]
    [InlineData(1, 1, 1, 0, 0)]
    [InlineData(100, 100, 1, 95, 0)]
    [InlineData(100, 100, 1, 90, 10)]
    public void Retention_spares_the_latest_points_and_expires_in_batches(int count, int committed, int minPoints, int hours, int expected)
    {
        var points = Enumerable.Range(1, count).Select(static run => Point("a", run)).ToList();

        var expired = new PointRetention(minPoints, TimeSpan.FromHours(hours)).FindExpired(points, points[committed - 1]);

        Assert.Equal(points.Take(expected), expired);
    }

    [Fact]
    public void The_latest_point_is_that_of_the_last_cluster_unless_two_were_active_together()
    {
        RestorePoint[] points = [Point("old", 1), Point("old", 2), Point("new", 3), Point("new", 5)];

        Assert.Equal(points[3], RestorePoint.Choose(points, null, "here"));
        Assert.Equal(points[1], RestorePoint.Choose(points, "2030-01-01T02:30Z", "here"));
        Assert.Equal(points[0], RestorePoint.Choose(points, "20300101T010000000Z-1", "here"));
        Assert.Contains("The oldest is", Assert.Throws<BackupException>(() => RestorePoint.Choose(points, "2029-01-01", "here")).Message);
        RestorePoint[] overlapping = [.. points, Point("old", 4)];
        Assert.Contains("Several", Assert.Throws<BackupException>(() => RestorePoint.Choose(overlapping, null, "here")).Message);
    }

    [Fact]
    public void A_run_is_due_after_the_interval_or_soon_after_a_failure()
    {
        var (options, good) = (new BackupOptions(), new BackupStatus("here", Start) { LastGoodAt = Start, LastRunAt = Start });

        Assert.True(new BackupStatus("here", Start).IsDue(Start, options));
        Assert.False(good.IsDue(Start.AddMinutes(59), options));
        Assert.True(good.IsDue(Start.AddHours(1), options));
        Assert.True(good.IsDue(Start.AddYears(-1), options));
        Assert.False((good with { Failures = 500 }).IsDue(Start.AddSeconds(59), options));
        Assert.True((good with { Failures = 500 }).IsDue(Start.AddMinutes(1), options));
    }

    [Fact]
    public void The_runner_reports_problems_and_the_other_nodes_report_a_silent_runner()
    {
        var (options, good) = (new BackupOptions(), new BackupStatus("here", Start) { LastGoodAt = Start, LastRunAt = Start });
        var failing = good with { Failures = 2, Error = "Denied." };

        Assert.Null(good.FindProblem(Start.AddHours(3), options, isRunner: true));
        Assert.Null((failing with { Failures = 1 }).FindProblem(Start, options, isRunner: true));
        Assert.EndsWith("2 run(s) failed: Denied", failing.FindProblem(Start, options, isRunner: true));
        Assert.Null(failing.FindProblem(Start, options, isRunner: false));
        Assert.Contains("exceeds backup.max-age", good.FindProblem(Start.AddHours(4), options, isRunner: false));
        Assert.Equal("Incomplete", (good with { Error = "Incomplete." }).FindProblem(Start, options, isRunner: true));
    }

    private static RestorePoint Point(string series, int run) => new(series, Start.AddHours(run), run);

    private static List<SavedFile> Files(string ranges) =>
    [
        .. ranges.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(static range => Array.ConvertAll(range.Split('-'), long.Parse))
            .Select(static ends => new SavedFile(Guid.NewGuid(), ends[0], ends[1], 0, 100, "")),
    ];
}
