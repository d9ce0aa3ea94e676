using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using ActorBroker.Connect;
using ActorBroker.Harness.Servers;
using static ActorBroker.Connectors.Tests.Storage.SinkGroup;

namespace ActorBroker.Connectors.Tests.Storage;

public sealed class S3Fixture : IAsyncLifetime
{
    public S3Server Server { get; private set; } = null!;

    public async Task InitializeAsync() => Server = await S3Server.StartAsync();

    public async Task DisposeAsync() => await Server.DisposeAsync();
}

[Trait("Category", "Server")]
public sealed class S3SinkTests(S3Fixture fixture) : IClassFixture<S3Fixture>
{
    private StoreScenarios Scenarios => new(Site);

    private string[] Connection => [.. fixture.Server.SinkSettings.Select(pair => $"{pair.Key}={pair.Value}"), JsonFormat];

    [Theory]
    [InlineData(SinkFault.Kill)]
    [InlineData(SinkFault.Pause)]
    [InlineData(SinkFault.LostResponse)]
    public Task EveryRecordIsStoredOnce(SinkFault fault) => Scenarios.EveryRecordIsStoredOnceAsync(fault);

    [Fact]
    public Task ACommitOfManyFilesIsFinishedByTheSuccessor() => Scenarios.ACommitOfManyFilesIsFinishedByTheSuccessorAsync();

    [Fact]
    public Task ExpiredUploadsAreWrittenAgain() => Scenarios.ExpiredUploadsAreWrittenAgainAsync();

    [Theory]
    [InlineData(false, "MoveAsync")]
    [InlineData(true, "GetCheckpointAsync")]
    [InlineData(true, "CommitAsync")]
    [InlineData(true, "MoveAsync")]
    public Task FilesAheadOfARecoveredTopicAreMovedAway(bool isLowered, string killedAfter) =>
        Scenarios.FilesAheadOfARecoveredTopicAreMovedAwayAsync(isLowered, killedAfter);

    [Fact]
    public Task ACommitOfSeveralDirectoriesIsMovedAwayWhole() => Scenarios.ACommitOfSeveralDirectoriesIsMovedAwayWholeAsync();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task EarlierFilesDoNotHideReusedOffsets(bool isRecreated) => Scenarios.EarlierFilesDoNotHideReusedOffsetsAsync(isRecreated);

    [Fact]
    public Task TheFilesOfARecreatedTopicStay() => Scenarios.TheFilesOfARecreatedTopicStayAsync();

    [Fact]
    public async Task AFileOfSeveralPartsIsMovedWhole()
    {
        var (site, content) = (Site(), RandomNumberGenerator.GetBytes(6 << 20));
        await using var task = await site.Group.JoinAsync();
        var file = await task.Store.BeginAsync(Origin, $"{site.Group.Root}/t/a", default);
        await task.Store.PublishAsync(await task.Store.UploadAsync(file, content, default), default);

        await task.Store.MoveAsync(file.Path, $"{site.Group.Root}/t/b", default);

        var (path, moved) = Assert.Single(await site.ReadAsync());
        Assert.EndsWith("b", path);
        Assert.True(content.AsSpan().SequenceEqual(moved));
    }

    [Fact]
    public Task FieldValuesStayInOneDirectoryName() => Scenarios.FieldValuesStayInOneDirectoryNameAsync();

    [Fact]
    public Task AFileLargerThanTheBudgetIsUploadedInParts() => Scenarios.AFileLargerThanTheBudgetIsUploadedInPartsAsync();

    [Fact]
    public async Task TheUploadsOfAConnectorInASubdirectoryAreNotAborted()
    {
        await using var task = await Site("topics.dir=shared").Group.JoinAsync();
        var other = await task.Store.BeginAsync(Origin, "shared/v2/t/partition=0/t+0+0000000000.json", default);
        other = await task.Store.UploadAsync(other, "content"u8.ToArray(), default);

        await task.WriteAsync(Entry(0));

        Assert.True(await task.Store.PublishAsync(other, default));
    }

    [Fact]
    public async Task TwoTasksCanPublishTheSameFileConcurrently()
    {
        var site = Site("s3.send.digest=true", "s3.acl.canned=private");
        await using var task = await site.Group.JoinAsync();
        var file = await task.Store.BeginAsync(Origin, "concurrent/file", default);
        file = await task.Store.UploadAsync(file, "content"u8.ToArray(), default);

        Assert.All(await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => task.Store.PublishAsync(file, default))), Assert.True);
        await task.Store.DiscardAsync(file, default);

        Assert.Equal("content"u8.ToArray(), Assert.Single(await fixture.Server.ReadAllAsync("concurrent")).Value);
    }

    [Theory]
    [InlineData("aws.secret.access.key=wrong", "signature")]
    [InlineData("s3.bucket.name=missing", "does not exist")]
    public async Task AMisconfiguredTaskFailsBeforeItsFirstRecord(string setting, string message)
    {
        await using var task = await Site(setting).Group.JoinAsync();

        Assert.Contains(message, (await Assert.ThrowsAsync<IOException>(() => task.WriteAsync())).Message);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task AnUnavailableServerIsRetried(bool accepts)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        if (accepts)
        {
            socket.Listen();
        }

        var site = Site($"store.url=http://{socket.LocalEndPoint}", "store.request.timeout.ms=100", "s3.retry.backoff.ms=1");
        await using var task = await site.Group.JoinAsync();

        Assert.Equal(TimeSpan.FromSeconds(5), (await Assert.ThrowsAsync<RetriableConnectException>(() => task.WriteAsync())).RetryAfter);
    }

    [Fact]
    public Task AWorkerStoresCommittedRecordsOnce() => WorkerScenario.RunAsync(
        ["connector.class=io.confluent.connect.s3.S3SinkConnector", .. Connection],
        async () => await fixture.Server.ReadAllAsync("topics"));

    private StoreSite Site(params string[] settings)
    {
        var root = $"{Guid.NewGuid():N}";
        return new(
            new(Settings([.. Connection, $"topics.dir={root}", "flush.size=1", .. settings])) { BudgetBytes = StoreScenarios.BudgetBytes },
            async () => await fixture.Server.ReadAllAsync(root + "/t"));
    }
}
