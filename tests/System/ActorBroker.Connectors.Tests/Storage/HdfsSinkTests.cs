using System.IO.Pipelines;
using ActorBroker.Connect;
using ActorBroker.Connect.Testing;
using ActorBroker.Connectors.Storage.Hdfs;
using ActorBroker.Connectors.Tests.Conformance;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using static ActorBroker.Connectors.Tests.Storage.SinkGroup;

namespace ActorBroker.Connectors.Tests.Storage;

[Trait("Category", "Server")]
public sealed class HdfsSinkTests(HdfsFixture hdfs) : IClassFixture<HdfsFixture>
{
    private const string Format = "format.class=io.confluent.connect.hdfs.";

    private StoreScenarios Scenarios => new(settings => Site($"{Guid.NewGuid():N}", settings));

    public static TheoryData<SinkCheck> Checks => ConformanceCases.SinkChecks(SinkCheck.Outage);

    [HdfsTheory]
    [MemberData(nameof(Checks))]
    public async Task PassesTheConformanceKit(SinkCheck check)
    {
        var root = $"{Guid.NewGuid():N}";
        Assert.True(await new SinkConformance<HdfsSinkConnector>
        {
            Settings = Settings([.. Connection(root), "flush.size=8", "rotate.schedule.interval.ms=200", "timezone=UTC"]),
            Guarantee = SinkGuarantee.ExactlyOnce,
            Tombstones = TombstoneEffect.Report,
            Spoil = static record => record with { Value = default },
            ReadRows = async () =>
                (await hdfs.ReadAllAsync($"{root}/topics/conformance")).Values.SelectMany(Lines).Select(ConformanceCases.ParseRow),
        }.RunAsync(check));
    }

    [HdfsTheory]
    [InlineData(SinkFault.Kill)]
    [InlineData(SinkFault.Pause)]
    [InlineData(SinkFault.LostResponse)]
    public Task EveryRecordIsStoredOnce(SinkFault fault) => Scenarios.EveryRecordIsStoredOnceAsync(fault);

    [HdfsTheory]
    [InlineData(false)]
    [InlineData(true)]
    public Task EarlierFilesDoNotHideReusedOffsets(bool isRecreated) => Scenarios.EarlierFilesDoNotHideReusedOffsetsAsync(isRecreated);

    [HdfsFact]
    public Task ACommitOfManyFilesIsFinishedByTheSuccessor() => Scenarios.ACommitOfManyFilesIsFinishedByTheSuccessorAsync();

    [HdfsFact]
    public Task ExpiredUploadsAreWrittenAgain() => Scenarios.ExpiredUploadsAreWrittenAgainAsync();

    [HdfsFact]
    public Task FilesAheadOfARecoveredTopicAreMovedAway() => Scenarios.FilesAheadOfARecoveredTopicAreMovedAwayAsync(true, "MoveAsync");

    [HdfsFact]
    public Task FieldValuesStayInOneDirectoryName() => Scenarios.FieldValuesStayInOneDirectoryNameAsync();

    [HdfsFact]
    public Task AFileLargerThanTheBudgetIsUploadedInParts() => Scenarios.AFileLargerThanTheBudgetIsUploadedInPartsAsync();

    [HdfsTheory]
    [InlineData("avro.AvroFormat", "avro", "Obj")]
    [InlineData("parquet.ParquetFormat", "parquet", "PAR1")]
    [InlineData("string.StringFormat", "txt", "a\nb\n")]
    public async Task NamesKeepTheirPlusSignsAndBothOffsets(string format, string extension, string start)
    {
        var site = Site(extension, Format + format, "flush.size=2");
        await using var task = await site.Group.JoinAsync();

        await task.WriteAsync(Entry(3, "a"), Entry(8, "b"));

        var (path, content) = Assert.Single(await site.ReadAsync());
        Assert.Equal($"{extension}/topics/t/partition=0/t+0+0000000003+0000000008.{extension}", path);
        Assert.StartsWith(start, System.Text.Encoding.Latin1.GetString(content));
    }

    [HdfsFact]
    public async Task ResumesAfterJavasFilesDespiteAnEmptyLogAndAHeldLease()
    {
        var site = Site("java");
        await hdfs.CreateAsync("java/topics/t/partition=0/t+0+0000000000+0000000001.json", new StringContent("0\n1\n"));
        await hdfs.CreateAsync("java/logs/t/0/log", new StringContent(""));
        var stalled = new Pipe(new PipeOptions(pauseWriterThreshold: 0));
        await stalled.Writer.WriteAsync(new byte[100_000]);
        var leaseHolder = hdfs.CreateAsync("java/topics/+tmp/test/t/0/stalled", new StreamContent(stalled.Reader.AsStream()));
        await using var task = await site.Group.JoinAsync();
        await Eventually.Holds(async () => (await task.Store.ListStagedAsync(Origin, default)).Count == 1);

        await task.WriteAsync(Entry(0));
        await task.WriteAsync(Entry(2));

        Assert.Equal(2, task.Sought);
        Assert.Equal(["0", "1", "2"], await site.LinesAsync());
        await stalled.Writer.CompleteAsync(new IOException("The writer died."));
        await Assert.ThrowsAnyAsync<Exception>(() => leaseHolder);
    }

    [HdfsFact]
    public async Task ARenameThatReturnsFalseIsAnError()
    {
        var site = Site("taken");
        await using var task = await site.Group.JoinAsync();
        await task.WriteAsync();
        await hdfs.CreateAsync("taken/topics/t/partition=0/t+0+0000000000+0000000000.json", new StringContent("x\n"));

        Assert.Contains("Failed to rename", (await Assert.ThrowsAsync<IOException>(() => task.WriteAsync(Entry(0)))).Message);
        Assert.Equal(0, site.Group.Committed[Origin].Offset);
    }

    [HdfsFact]
    public async Task AMissingPermissionIsNotRetried()
    {
        await using var task = await Site("denied", "hdfs.user=guest").Group.JoinAsync();

        Assert.Contains("Permission denied", (await Assert.ThrowsAsync<IOException>(() => task.WriteAsync(Entry(0)))).Message);
    }

    [HdfsTheory]
    [InlineData("StandbyException")]
    [InlineData("RetriableException")]
    public async Task AnInactiveNameNodeIsSkippedOrRetried(string exception)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        await using var inactive = builder.Build();
        inactive.Run(context =>
        {
            context.Response.StatusCode = 403;
            return context.Response.WriteAsync($$$"""{"RemoteException":{"exception":"{{{exception}}}","message":"Not now."}}""");
        });
        await inactive.StartAsync();
        var first = $"hdfs.url={inactive.Urls.Single()}/{exception}";
        var site = Site(exception, $"{first},webhdfs://127.0.0.1:{hdfs.Port}/{exception}");
        await using var single = await Site(exception, first).Group.JoinAsync();
        await using var pair = await site.Group.JoinAsync();

        await Assert.ThrowsAsync<RetriableConnectException>(() => single.WriteAsync(Entry(0)));
        await pair.WriteAsync(Entry(0));

        Assert.Equal(["0"], await site.LinesAsync());
    }

    [HdfsFact]
    public Task AWorkerStoresCommittedRecordsOnce() => WorkerScenario.RunAsync(
        ["connector.class=io.confluent.connect.hdfs3.Hdfs3SinkConnector", .. Connection("worker")],
        () => hdfs.ReadAllAsync("worker/topics/t"));

    private string[] Connection(string root) =>
        [$"hdfs.url=hdfs://127.0.0.1:{hdfs.Port + 1}/{root}", $"webhdfs.port={hdfs.Port}", Format + "json.JsonFormat"];

    private StoreSite Site(string root, params string[] settings) => new(
        new(Settings([.. Connection(root), "flush.size=1", .. settings])) { BudgetBytes = StoreScenarios.BudgetBytes },
        () => hdfs.ReadAllAsync(root + "/topics/t"));
}
