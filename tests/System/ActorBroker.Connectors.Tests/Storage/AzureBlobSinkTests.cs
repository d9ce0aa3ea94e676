using ActorBroker.Connect;
using ActorBroker.Connect.Testing;
using ActorBroker.Connectors.Storage.AzureBlob;
using ActorBroker.Harness.Servers;
using static ActorBroker.Connectors.Tests.Storage.SinkGroup;

namespace ActorBroker.Connectors.Tests.Storage;

public sealed class AzuriteFixture : IAsyncLifetime
{
    public AzuriteServer Server { get; private set; } = null!;

    public async Task InitializeAsync() => Server = await AzuriteServer.StartAsync();

    public async Task DisposeAsync() => await Server.DisposeAsync();
}

[Trait("Category", "Server")]
public sealed class AzureBlobSinkTests(AzuriteFixture fixture) : IClassFixture<AzuriteFixture>
{
    private StoreScenarios Scenarios => new(Site);

    private string[] Connection =>
    [
        $"store.url={fixture.Server.Url}", $"azblob.account.name={AzuriteServer.Account}", $"azblob.account.key={AzuriteServer.Key}",
        $"azblob.container.name={AzuriteServer.Container}", "format.class=io.confluent.connect.azure.blob.format.json.JsonFormat",
    ];

    [Theory]
    [InlineData(SinkFault.Kill)]
    [InlineData(SinkFault.Pause)]
    [InlineData(SinkFault.LostResponse)]
    public Task EveryRecordIsStoredOnce(SinkFault fault) => Scenarios.EveryRecordIsStoredOnceAsync(fault);

    [Fact]
    public Task ACommitOfManyFilesIsFinishedByTheSuccessor() => Scenarios.ACommitOfManyFilesIsFinishedByTheSuccessorAsync();

    [Fact]
    public Task FilesAheadOfARecoveredTopicAreMovedAway() => Scenarios.FilesAheadOfARecoveredTopicAreMovedAwayAsync(true, "MoveAsync");

    [Fact]
    public Task EarlierFilesDoNotHideReusedOffsets() => Scenarios.EarlierFilesDoNotHideReusedOffsetsAsync(isRecreated: true);

    [Fact]
    public Task FieldValuesStayInOneDirectoryName() => Scenarios.FieldValuesStayInOneDirectoryNameAsync();

    [Fact]
    public async Task AFileOfSeveralBlocksAppearsWhole()
    {
        var site = Site("flush.size=12", $"azblob.block.size={5 << 20}");
        var texts = Enumerable.Range(0, 12).Select(static i => new string((char)('a' + i), 1 << 20)).ToList();
        var uploads = 0;
        await using var task = await site.Group.JoinAsync();
        task.AfterStep = step => Task.FromResult(uploads += step == "UploadAsync" ? 1 : 0);
        await task.WriteAsync(texts[..11].Select(static (text, i) => Entry(i, text)));
        Assert.Equal((2, 0), (uploads, (await site.ReadAsync()).Count));
        await task.WriteAsync(Entry(11, texts[11]));
        Assert.Equal(texts, Lines(Assert.Single(await site.ReadAsync()).Value).Select(static line => line.Trim('"')));
    }

    [Fact]
    public async Task OnlyOneUploadIsPublishedUnderAName()
    {
        await using var task = await Site().Group.JoinAsync();
        var first = await task.Store.UploadAsync(await task.Store.BeginAsync(Origin, "one/file", default), "a"u8.ToArray(), default);
        var second = await task.Store.UploadAsync(await task.Store.BeginAsync(Origin, "one/file", default), "b"u8.ToArray(), default);
        Assert.False(await task.Store.PublishAsync(first with { Path = "one/expired" }, default));
        Assert.True(await task.Store.PublishAsync(first, default));
        Assert.True(await task.Store.PublishAsync(first, default));
        await Assert.ThrowsAsync<IOException>(() => task.Store.PublishAsync(second, default));
        Assert.Equal("a"u8.ToArray(), Assert.Single(await fixture.Server.ReadAllAsync("one")).Value);
    }

    [Theory]
    [InlineData("azblob.account.key=AAAA", "403")]
    [InlineData("azblob.container.name=missing", "does not exist")]
    public async Task AMisconfiguredTaskFailsBeforeItsFirstRecord(string setting, string message)
    {
        await using var task = await Site(setting).Group.JoinAsync();
        Assert.Contains(message, (await Assert.ThrowsAsync<IOException>(() => task.WriteAsync())).Message);
    }

    [Fact]
    public void TheWorkersIdentityNeedsTheOperatorsPermission() => Assert.Contains(
        "connect.allow-ambient-credentials",
        Assert.Throws<PluginSettingsException>(() =>
            PluginHarness.Create<AzureBlobSinkConnector>(Settings([.. Connection, "flush.size=1", "azblob.account.key="]))).Message);

    [Fact]
    public Task AWorkerStoresCommittedRecordsOnce() => WorkerScenario.RunAsync(
        ["connector.class=io.confluent.connect.azure.blob.AzureBlobStorageSinkConnector", .. Connection],
        async () => await fixture.Server.ReadAllAsync("topics"));

    private StoreSite Site(params string[] settings)
    {
        var root = $"{Guid.NewGuid():N}";
        return new(
            new(Settings([.. Connection, $"topics.dir={root}", "flush.size=1", .. settings])) { BudgetBytes = StoreScenarios.BudgetBytes },
            async () => await fixture.Server.ReadAllAsync(root + "/t"));
    }
}
