namespace ActorBroker.Streams.Tests;

public sealed class VersionedCompactionTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_compacted_changelog_restores_the_latest_versions(bool onDisk)
    {
        using var task = new StoreHarness(StoreHarness.Define(StateStoreKind.Versioned), onDisk);
        var store = task.As<IVersionedStore<string, string>>();
        store.Put("a", "latest", 200);
        store.Put("a", "superseded", 100);
        store.Put("b", "latest", 200);
        store.Delete("c", 200);
        store.Put("c", "superseded", 100);
        store.Put("d", "latest", 9000);
        store.Put("b", "rejected", 300);
        store.Put("e", "rejected", 300);
        task.Commit();

        using var successor = new StoreHarness(task.Definition, onDisk);
        var compacted = task.Changelog.GroupBy(record => record.Key!.Value.Span[0], (_, records) => records.Last());
        successor.State.Restore("s", compacted.OrderBy(record => record.Offset).ToArray());
        store = successor.As<IVersionedStore<string, string>>();
        Assert.Equal(
            ["latest", "latest", "none", "latest", "none"],
            "abcde".Select(key => store.TryGet($"{key}", out var value, out _) ? value : "none"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_changelog_that_ends_with_a_late_write_is_repaired(bool onDisk)
    {
        using var task = new StoreHarness(StoreHarness.Define(StateStoreKind.Versioned), onDisk);
        task.As<IVersionedStore<string, string>>().Put("a", "latest", 200);
        task.As<IVersionedStore<string, string>>().Put("a", "superseded", 100);
        task.Commit();

        using var successor = new StoreHarness(task.Definition, onDisk);
        successor.State.Restore("s", task.Changelog.Take(2).ToArray());
        successor.Punctuate();
        successor.Commit();
        Assert.Equal("latest"u8.ToArray(), Assert.Single(successor.Changelog).Value!.Value.ToArray());
    }

    [Fact]
    public void A_quiet_task_repeats_the_latest_version_once()
    {
        var builder = new StreamBuilder();
        builder.Table<string, string>("in", new("s") { HistoryRetention = TimeSpan.FromSeconds(1) });
        using var driver = new TopologyTestDriver(builder.Build());
        driver.AdvanceWallClock(TimeSpan.FromSeconds(1));
        driver.Write("in", "k", "new", 200);
        driver.Write("in", "k", "old", 100);
        driver.AdvanceWallClock(TimeSpan.FromSeconds(1));
        Assert.Equal(["new", "old", "new"], driver.Read<string, string>("test-s-changelog").Select(record => record.Value));
        driver.Restart();
        driver.AdvanceWallClock(TimeSpan.FromSeconds(1));
        Assert.Empty(driver.ReadRaw("test-s-changelog"));
    }
}
