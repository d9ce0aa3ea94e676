using ActorBroker.Connect;
using ActorBroker.Connectors.Jdbc.Databases;

namespace ActorBroker.Connectors.Jdbc.Source;

/// <summary>
/// Counts the ranges of recent polls again, and reports rows that have appeared in them since. No wait prevents that when the
/// application sets the timestamps, or when the server hides its transactions.
/// </summary>
internal sealed class LateRowAudit(JdbcSourceOptions options, SqlDatabase database, TableQuery query, TimeProvider time)
{
    private const int PollsPerCheck = 6;
    private const int MaxRanges = 60;
    private const int MaxRows = 100_000;

    private static readonly TimeSpan MaxAge = TimeSpan.FromMinutes(10);

    private readonly List<(long? After, long Last, long Rows, long ReadAt)> ranges = [];
    private long polls;
    private long missed;
    private long? resumeAfter = long.MaxValue;

    public void Add(TableCursor from, TableCursor to, long rows)
    {
        // A limit can end among the rows of one timestamp, and a query's filter can admit old rows at any time.
        if (rows > 0 && query.MajorOf(to) is { } last && query.Table is not null && options.QuerySuffix is "")
        {
            ranges.Add((query.MajorOf(from), last, rows, time.GetTimestamp()));
        }

        while (ranges.Count > MaxRanges || ranges.Sum(static range => range.Rows) > MaxRows)
        {
            ranges.RemoveAt(0);
        }
    }

    public async Task CheckAsync(SourceTaskContext task, CancellationToken cancellationToken)
    {
        if (++polls % PollsPerCheck != 0 || ranges is [])
        {
            return;
        }

        List<object?> values = [];
        var sums = string.Join(", ", ranges.Select(range => $"COUNT(CASE WHEN {Between(range.After, range.Last)} THEN 1 END)"));
        var sql = $"SELECT {sums} FROM {query.Source} WHERE {Between(ranges[0].After, ranges[^1].Last)}";
        var counts = await database.QueryAsync(sql, values, cancellationToken);
        foreach (var (index, rows) in counts[0].Select(SqlDatabase.ParseInteger).Index())
        {
            if (rows > ranges[index].Rows)
            {
                Report(task, rows - ranges[index].Rows, ranges[index].After);
            }

            ranges[index] = ranges[index] with { Rows = rows };
        }

        ranges.RemoveAll(range => time.GetElapsedTime(range.ReadAt) > MaxAge);

        string Between(long? after, long last) =>
            (after is { } low ? $"{query.Major} > {Bind(low)} AND " : "") + $"{query.Major} <= {Bind(last)}";

        string Bind(long value)
        {
            values.Add(query.MajorParameter(value));
            return database.Parameter(values.Count - 1);
        }
    }

    private void Report(SourceTaskContext task, long rows, long? after)
    {
        missed += rows;
        resumeAfter = after is null || after < resumeAfter ? after : resumeAfter;
        var remedy = resumeAfter is not { } position ? "reset the offset"
            : options.UsesTimestamp ? $"set the offset's timestamp to {SqlTime.FloorDivide(SqlTime.ToUtc(position, query.Zone), 1000)}"
            : $"set the offset to {position}";
        task.SetProblem(
            $"late rows of {query}",
            $"{missed} row(s) appeared after the connector had passed their position, and are missing from the topic. Raise "
            + $"timestamp.delay.interval.ms. To read them, stop the connector and {remedy}.");
    }
}
