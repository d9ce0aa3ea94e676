namespace ActorBroker.Streams;

/// <summary>The options of a <see cref="TopologyTestDriver"/>.</summary>
public sealed class TestDriverOptions : StreamTaskOptions
{
    /// <summary>Creates options with the application id <c>test</c>.</summary>
    public TestDriverOptions() => ApplicationId = "test";

    /// <summary>Gets or sets the partition count of every topic, including internal topics. The default is 1.</summary>
    public int Partitions { get; set; } = 1;

    /// <summary>Gets or sets the initial time of the virtual wall clock. The default is the Unix epoch.</summary>
    public DateTimeOffset StartTime { get; set; } = DateTimeOffset.UnixEpoch;

    /// <summary>Gets or sets whether the driver commits after each record and clock change. The default is true.</summary>
    public bool AutoCommit { get; set; } = true;

    /// <summary>
    /// Creates options that cache as an application does by default: a key's updates are merged until the test calls
    /// <see cref="TopologyTestDriver.Commit"/>.
    /// </summary>
    public static TestDriverOptions WithProductionCache() => new() { CacheBytes = DefaultCacheBytes, AutoCommit = false };

    internal override TestDriverOptions Freeze()
    {
        Require(Partitions >= 1, Partitions, "at least 1");
        Require(StartTime >= DateTimeOffset.UnixEpoch, StartTime, "in 1970 or later");
        return (TestDriverOptions)base.Freeze();
    }
}
