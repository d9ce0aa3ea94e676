using ActorBroker.Harness.Servers;
using ActorBroker.Model;
using ActorBroker.Testing;
using ActorBroker.Tiering.Tests.Stores;
using static ActorBroker.Tiering.Tests.Backups.BackupCommands;

namespace ActorBroker.Tiering.Tests.Backups;

/// <summary>What backups do in every kind of object store.</summary>
public abstract class BackupStoreContract
{
    private protected abstract BackupCommands Backups { get; }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Points_share_their_files_and_each_can_be_restored()
    {
        await using var source = await TestKafka.StartAsync();
        await using var target = await TestKafka.StartAsync();
        string[] early = [.. Enumerable.Range(0, 60).Select(TieredCluster.ValueOf)];
        await ProduceAsync(source, "orders", early);
        await ProduceAsync(source, "dropped", "x");
        var first = await Backups.BackUpAsync(source);
        await ProduceAsync(source, "orders", "late");
        await source.Admin.DeleteTopicsAsync(["dropped"]);
        await Eventually.Holds(async () => await source.Admin.ListTopicsAsync() is [_]);

        var second = await Backups.SucceedAsync("backup", source);

        Assert.InRange(Assert.Single(second.GetProperty("topics").EnumerateArray()).GetProperty("newBytes").GetInt64(), 1, 1000);
        Assert.Contains("topic dropped was deleted", $"{second.GetProperty("warnings")}");
        Assert.Equal([first, second.GetProperty("point").GetString()!], (await Backups.ListAsync()).Select(static point => point.Id));
        Assert.Equal(first, (await Backups.SucceedAsync($"backup --verify --point {first}")).GetProperty("point").GetString());
        await Backups.SucceedAsync($"restore --point {first} --topic orders --as earlier", target);
        await Backups.SucceedAsync("restore", target);
        Assert.Equal(early, await ValuesAsync(target, "earlier"));
        Assert.Equal(early.Append("late"), await ValuesAsync(target, "orders"));

        var third = await Backups.BackUpAsync(source, "--keep-points 1");
        Assert.Equal(third, Assert.Single(await Backups.ListAsync()).Id);
        await Backups.SucceedAsync("backup --verify");
        Assert.Contains("has no point", await Backups.FailAsync($"backup --verify --point {first}"));
    }

    [Fact]
    public async Task A_new_cluster_with_the_same_settings_waits_until_it_is_rebuilt_and_then_continues()
    {
        var clusterId = $"{TopicId.NewRandom()}";
        void Configure(TestKafkaOptions options) =>
            Backups.Schedule(options).Config("node.cluster-id", clusterId).Config("backup.retention", "0").Config("backup.min-points", "3");
        await using (var lost = await TestKafka.StartAsync(Configure))
        {
            await ProduceAsync(lost, "orders", "a", "b");
            await Backups.WhenBackedUpAsync();
        }

        await using var rebuilt = await TestKafka.StartAsync(Configure);
        await ProduceAsync(rebuilt, "created-by-a-client", "x");
        await Eventually.Holds(async () => (await DoctorAsync(rebuilt)).Contains("has the backups of another cluster"));
        var before = await Backups.ListAsync();
        Assert.Single(before.DistinctBy(static point => point.Series));

        await Backups.SucceedAsync("restore", rebuilt);
        await ProduceAsync(rebuilt, "orders", "c");
        await Backups.WhenBackedUpAsync();

        Assert.Equal(before, (await Backups.ListAsync()).Where(point => point.Series == before[0].Series));
        await Eventually.Holds(async () => !(await DoctorAsync(rebuilt)).Contains("backup service"));
        await using var third = await TestKafka.StartAsync();
        await Backups.SucceedAsync("restore", third);
        Assert.Equal(["a", "b", "c"], await ValuesAsync(third, "orders"));
    }
}

public sealed class DirectoryStoreBackupTests : BackupStoreContract, IAsyncLifetime
{
    private protected override BackupCommands Backups { get; } = new(Scratch.Create("backups-").FullName);

    public Task InitializeAsync() => Task.CompletedTask;

    /// <summary>A canceled upload may still be removing its file.</summary>
    public Task DisposeAsync() => Eventually.Holds(() => Record.Exception(() => Directory.Delete(Backups.Store, recursive: true)) is null);
}

[Trait("Category", "Server")]
public sealed class S3BackupTests(BucketFixture fixture) : BackupStoreContract, IClassFixture<BucketFixture>
{
    private protected override BackupCommands Backups { get; } = new(
        $"s3://{S3Server.Bucket}/backups/{Guid.NewGuid():N}", ("endpoint", fixture.Server.Url), ("region", S3Server.Region),
        ("access-key", S3Server.AccessKey), ("secret-key", S3Server.SecretKey));

    [Fact]
    public async Task A_wrong_secret_is_reported_without_the_secret()
    {
        var wrong = new BackupCommands(
            Backups.Store, ("endpoint", fixture.Server.Url), ("access-key", S3Server.AccessKey), ("secret-key", "hunter2"));

        var error = await wrong.FailAsync("backup --list");

        Assert.Contains(Backups.Store, error);
        Assert.DoesNotContain("hunter2", error);
    }
}

[Trait("Category", "Server")]
public sealed class AzureBackupTests(AzuriteFixture fixture) : BackupStoreContract, IClassFixture<AzuriteFixture>
{
    private protected override BackupCommands Backups { get; } = new(
        $"azure://{AzuriteServer.Container}/backups/{Guid.NewGuid():N}", ("endpoint", fixture.Server.Url),
        ("account-name", AzuriteServer.Account), ("account-key", AzuriteServer.Key));
}
