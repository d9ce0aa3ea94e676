using ActorBroker.Connect.Runtime;

namespace ActorBroker.Connect.Tests.Runtime;

public sealed class RowComparisonTests
{
    private static readonly string[] Columns = ["a", "b"];

    private readonly DirectoryInfo directory = Scratch.Create("verify-");

    [Fact]
    public void Buckets_that_exceed_the_memory_limit_are_divided_and_leave_no_file()
    {
        using var rows = new RowComparison(new(directory.FullName, 0), new HashSet<string>()) { MaxBucketBytes = 1000 };
        for (var id = 0; id < 40_000; id++)
        {
            rows.Add(RowRole.Expected, new([$"{id}", null], Columns, ["x", ""]));
            rows.Add(RowRole.Found, new([$"{id}", null], Columns, ["x", id == 777 ? null : ""]));
        }

        var difference = Assert.Single(rows.FindDifferences(default));
        Assert.Equal<IEnumerable<string?>>(["777", null], difference.Key);
        Assert.Equal(["b"], difference.Columns);
        Assert.Empty(directory.GetFiles());
    }

    [Fact]
    public void A_nearly_full_disk_stops_the_comparison()
    {
        using var rows = new RowComparison(new(directory.FullName, long.MaxValue / 2), new HashSet<string>());

        Assert.Throws<IOException>(() => rows.Add(RowRole.Expected, new([new('k', 10_000)], Columns, ["x", "y"])));
    }

    [Theory]
    [InlineData(1, "Duplicate")]
    [InlineData(0, "")]
    [InlineData(2, "Changed")]
    public void The_highest_version_of_a_key_counts_and_must_be_unique(int otherVersion, string expected)
    {
        using var rows = new RowComparison(new(directory.FullName, 0), new HashSet<string>());
        rows.Add(RowRole.Expected, new(["k"], Columns, ["x", "y"]));
        rows.Add(RowRole.Found, new(["k"], Columns, ["x", "y"]) { Version = 1 });
        rows.Add(RowRole.Found, new(["k"], Columns, ["x", "z"]) { Version = otherVersion });

        Assert.Equal(expected, $"{rows.FindDifferences(default).SingleOrDefault()?.Kind}");
    }
}
