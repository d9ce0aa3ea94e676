using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Storage.Contracts;

namespace ActorBroker.Tests.Hosting;

public sealed class CaseInsensitiveDiskTests : IAsyncLifetime
{
    private readonly RunningNode node = new() { Environment = new() { Files = new CaseInsensitiveDisk() } };

    public async Task InitializeAsync()
    {
        await node.InitializeAsync();
        await node.Run("a\nb\n", "produce", "orders");
    }

    public Task DisposeAsync() => node.DisposeAsync();

    [Fact]
    public async Task A_record_for_another_spelling_is_rejected_and_displaces_nothing()
    {
        Assert.Contains("its name collides", (await node.Run("typo\n", "produce", "Orders")).Error);

        await node.Restart();

        Assert.Equal("a\nb\n", await ConsumeAsync("orders", 2));
    }

    [Fact]
    public async Task Names_collide_within_a_request_and_with_internal_logs()
    {
        await using var admin = new KafkaAdmin(new ClientOptions { BootstrapServers = node.Address });

        var results = await admin.CreateTopicsAsync(
            [new("new", 1, 1), new("NEW", 1, 1), new("__Cluster_Metadata", 1, 1), new("__Transaction_State", 1, 1)]);

        Assert.Equal([true, false, false, false], results.Select(static result => result.Error == ErrorCode.None));
        Assert.All(results.Skip(1), static result => Assert.Contains("ignores case", result.Message));
    }

    [Fact]
    public async Task New_names_that_collide_in_a_file_fail_its_dry_run()
    {
        var run = await node.Run("topics: [{ name: bills }, { name: Bills }]\n", "apply", "-f", "-", "--dry-run");

        Assert.Contains("'Bills' collides with topic 'bills'", run.Error);
    }

    [Fact]
    public async Task A_deleted_topic_frees_its_other_spellings()
    {
        await node.Run("", "topics", "delete", "orders");

        await node.Run("c\n", "produce", "Orders");

        Assert.Equal("c\n", await ConsumeAsync("Orders", 1));
    }

    [Fact]
    public async Task The_storage_protects_a_log_even_if_the_controller_accepted_the_name()
    {
        var error = Assert.ThrowsAny<IOException>(
            () => node.Parts.Start.Logs.GetOrCreate(new("Orders", 0), TopicId.NewRandom(), LogConfig.Default));
        await node.Restart();

        Assert.Contains("Orders-0 would replace orders-0", error.Message);
        Assert.Equal("a\nb\n", await ConsumeAsync("orders", 2));
    }

    private async Task<string> ConsumeAsync(string topic, int count) =>
        (await node.Run("", "consume", topic, "--from-beginning", "--max-messages", $"{count}", "--timeout-ms", "60000")).Out;
}
