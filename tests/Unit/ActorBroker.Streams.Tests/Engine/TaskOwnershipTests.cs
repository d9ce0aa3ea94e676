namespace ActorBroker.Streams.Tests;

public sealed class TaskOwnershipTests : IDisposable
{
    private static readonly StreamTaskId Id = new(0, 0);

    private readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("streams-ownership");

    public void Dispose() => directory.Delete(recursive: true);

    /// <summary>KAFKA-16025.</summary>
    [Fact]
    public void The_cleaner_deletes_only_state_without_an_owner()
    {
        using var registry = OpenRegistry();
        var task = registry.TryAcquire(Id)!;
        task.Open().Commit(new Dictionary<string, long> { ["counts"] = 5 });
        registry.Release(task);
        Assert.Same(task, registry.TryAcquire(Id));

        registry.DeleteExpired();
        Assert.Null(registry.TryAcquire(Id));
        Assert.Equal(5, task.Open().OffsetOf("counts"));

        registry.Release(task);
        registry.DeleteExpired();
        Assert.Null(registry.TryAcquire(Id)!.Open().OffsetOf("counts"));
    }

    [Theory]
    [InlineData(0, 9, 5)]
    [InlineData(6, 9, 6)]
    [InlineData(0, 4, 0)]
    public void State_outside_the_range_of_its_changelog_starts_over(long start, long end, long expected)
    {
        using var registry = OpenRegistry();
        var task = registry.TryAcquire(Id)!;
        task.Open().Commit(new Dictionary<string, long> { ["counts"] = 5 });

        Assert.Equal(expected, task.Align(new() { ["counts"] = new ChangelogRange(Guid.NewGuid(), start, end) })["counts"]);
    }

    [Fact]
    public void Instances_that_share_a_directory_have_distinct_and_stable_process_ids()
    {
        var first = OpenRegistry();
        using var second = OpenRegistry();
        first.Dispose();
        using var restarted = OpenRegistry();

        Assert.NotEqual(first.ProcessId, second.ProcessId);
        Assert.Equal(first.ProcessId, restarted.ProcessId);
    }

    [Fact]
    public void A_task_that_is_revoked_while_the_thread_opens_it_is_still_reported()
    {
        var ownership = new ThreadOwnership();
        ownership.Assign(new ThreadAssignment([Id], [], []));
        var opening = ownership.Poll();

        ownership.Assign(new ThreadAssignment([], [Id], []));
        ownership.Acknowledge(opening);
        Assert.Equal([Id], ownership.Owned.Active);

        ownership.Acknowledge(ownership.Poll());
        Assert.Empty(ownership.Owned.Active);
    }

    private LocalTaskRegistry OpenRegistry()
    {
        var builder = new StreamBuilder();
        builder.Stream<string, string>("in").GroupByKey().Count("counts");
        return new LocalTaskRegistry(builder.Build(), new StreamsOptions
        {
            ApplicationId = "app",
            Stores = new RocksDbStoreEngine(),
            StateDirectory = directory.FullName,
            StateCleanupDelay = TimeSpan.Zero,
        });
    }
}
