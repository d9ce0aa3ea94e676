namespace ActorBroker.Streams.Tests;

/// <summary>Caching, restarts and partitioning must not change what a topology computes from random input.</summary>
public sealed class ResultInvarianceTests
{
    private static readonly int[] Seeds = [1, 2];

    // These aggregates spell out the updates that they received, which a cache combines by design.
    public static TheoryData<string> Cacheable => Except("table-reduce", "table-aggregate");

    // A stream-time punctuation fires on the first record after each start.
    public static TheoryData<string> Restartable => Except("punctuate");

    // These report their task's whole store.
    public static TheoryData<string> Partitionable => Except("punctuate", "range");

    [Theory]
    [MemberData(nameof(Restartable))]
    public void Restarts_do_not_change_the_output(string name) => Assert.All(Seeds, seed =>
        Assert.Equal(Run(name, seed, new()), Run(name, seed, new(), driver => driver.Restart())));

    [Theory]
    [MemberData(nameof(Cacheable))]
    public void The_cache_does_not_change_final_results(string name) => Assert.All(Seeds, seed =>
    {
        var options = new TestDriverOptions { CacheBytes = seed == 1 ? 600 : 1 << 20, AutoCommit = false };
        Assert.Equal(Final(name, Run(name, seed, new())), Final(name, Run(name, seed, options, driver => driver.Commit())));
    });

    [Theory]
    [MemberData(nameof(Partitionable))]
    public void Partitions_do_not_change_final_results_if_no_record_is_late(string name) => Assert.All(Seeds, seed =>
    {
        var options = new TestDriverOptions { Partitions = 3, CacheBytes = 1 << 20 };
        var partitioned = Run(name, seed, options, driver => driver.Restart(), inOrder: true);
        Assert.Equal(Final(name, Run(name, seed, new(), inOrder: true)), Final(name, partitioned));
    });

    private static TheoryData<string> Except(params string[] names) => [.. CaseTopologies.Names.Except(names)];

    /// <summary>Returns all records of a stream or of final results, or the rows that remain in a table.</summary>
    private static string[] Final(string name, List<(string Key, string? Value, long TimestampMs)> output)
    {
        var isTable = CaseTopologies.Build(name).Describe().Contains("TOSTREAM")
            && !name.Contains("final") && name is not ("suppress-tumbling" or "suppress-session");
        return isTable
            ? [.. output.GroupBy(row => row.Key, (_, rows) => rows.Last()).Where(row => row.Value is not (null or "0"))
                .Select(row => $"{row.Key}={row.Value}").Order()]
            : [.. output.Select(row => $"{row}").Order()];
    }

    private static List<(string Key, string? Value, long TimestampMs)> Run(
        string name, int seed, TestDriverOptions options, Action<TopologyTestDriver>? interrupt = null, bool inOrder = false)
    {
        // A record waits longer in the grace buffer of a quiet partition, and the table's history must cover that wait.
        var topology = CaseTopologies.Build(name, historyMs: inOrder ? 10_000 : 30);
        var topics = topology.Subtopologies.Concat(topology.GlobalSubtopologies).SelectMany(part => part.SourceTopics)
            .Where(topic => !topic.IsInternal).ToArray();
        string?[] keys = ["p", "q", "r", "A", "AB", "p", "q", null];
        options.IdleTimeout = TimeSpan.FromMinutes(1);
        using var driver = new TopologyTestDriver(topology, options);
        var random = new Random(seed);
        for (var (step, time) = (0, 0L); step < 120; step++)
        {
            time += random.Next(25) == 0 ? 40 : random.Next(1, 3);
            var value = random.Next(6) == 0 ? null : $"{"pqrz"[random.Next(4)]}{step}";
            var lateMs = inOrder || random.Next(3) > 0 ? 0 : random.Next(35);
            driver.Write(topics[random.Next(topics.Length)].Name, keys[random.Next(keys.Length)], value, Math.Max(0, time - lateMs));
            if (random.Next(15) == 0)
            {
                interrupt?.Invoke(driver);
            }
        }

        driver.Commit();
        driver.AdvanceWallClock(TimeSpan.FromHours(1));
        driver.Commit();
        var output = driver.Read<string, string?>("out");
        Assert.NotEmpty(output);
        return [.. output.Select(record => (record.Key, record.Value, record.TimestampMs))];
    }
}
