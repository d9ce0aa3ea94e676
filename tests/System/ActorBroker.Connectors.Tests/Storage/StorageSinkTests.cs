using ActorBroker.Connect;
using ActorBroker.Connect.Testing;
using ActorBroker.Connectors.Storage.S3;
using static ActorBroker.Connectors.Tests.Storage.SinkGroup;

namespace ActorBroker.Connectors.Tests.Storage;

public sealed class StorageSinkTests
{
    private const long Hour = 3_600_000;

    private static readonly StoreScenarios Scenarios = new(settings =>
    {
        var memory = new MemoryStagingStore();
        return new(memory.Group(settings), () => Task.FromResult<IDictionary<string, byte[]>>(memory.Files));
    });

    private readonly MemoryStagingStore store = new();

    private IEnumerable<string> Contents => store.Files.Values.Select(file => string.Join(' ', Lines(file)));

    [Theory]
    [InlineData(SinkFault.Kill)]
    [InlineData(SinkFault.Pause)]
    [InlineData(SinkFault.LostResponse)]
    public Task EveryRecordIsStoredOnce(SinkFault fault) => Scenarios.EveryRecordIsStoredOnceAsync(fault);

    [Fact]
    public Task ACommitOfManyFilesIsFinishedByTheSuccessor() => Scenarios.ACommitOfManyFilesIsFinishedByTheSuccessorAsync();

    [Fact]
    public Task ExpiredUploadsAreWrittenAgain() => Scenarios.ExpiredUploadsAreWrittenAgainAsync();

    [Fact]
    public Task FieldValuesStayInOneDirectoryName() => Scenarios.FieldValuesStayInOneDirectoryNameAsync();

    [Fact]
    public async Task OffsetsAreHeldBackUntilTheirFileIsPublished()
    {
        var group = store.Group("flush.size=2", "behavior.on.null.values=ignore");
        await using var task = await group.JoinAsync();
        var offsets = new Dictionary<SinkPartition, long> { [Origin] = 3 };

        await task.WriteAsync([.. Numbers(0, 2), Entry(2, default(ConnectData))]);
        await task.Sink.FlushAsync(offsets, default);
        Assert.Equal(3, offsets[Origin]++);
        await task.WriteAsync(Entry(3));
        await task.Sink.FlushAsync(offsets, default);

        Assert.Empty(offsets);
        Assert.Empty(group.Reported);
        Assert.Equal(["topics/t/partition=0/t+0+0000000000.json"], store.Files.Keys);
    }

    [Fact]
    public async Task RotationByRecordTimeAlsoClosesAQuietPartitionsLastFile()
    {
        var group = store.Group("rotate.interval.ms=1000", "timestamp.extractor=Record");
        await using var task = await group.JoinAsync();

        await task.WriteAsync(At(0, 999, 1000, 1500));
        Assert.Equal(["0 1"], Contents);
        group.Now += TimeSpan.FromSeconds(1);
        await task.WriteAsync();

        Assert.Equal(["0 1", "2 3"], Contents);
    }

    [Fact]
    public async Task LateRecordsDoNotCreateFilesOfOneRecord()
    {
        var group = store.Group(Partitioner + "HourlyPartitioner", "timestamp.extractor=Record", "rotate.interval.ms=1000", "flush.size=4");
        await using var task = await group.JoinAsync();

        await task.WriteAsync(At(Hour - 1, Hour, Hour - 1, Hour, 5, Hour, 5, Hour));

        Assert.Equal(["0 2", "4 6", "1 3", "5 7"], Contents);
    }

    [Fact]
    public async Task TheFirstRecordAfterAPauseWaitsForTheNextScheduledRotation()
    {
        var group = store.Group("rotate.schedule.interval.ms=3600000", "timezone=+05:30");
        await using var task = await group.JoinAsync();

        foreach (var (offset, minutes) in new[] { 0, 600, 29, 1 }.Index())
        {
            group.Now += TimeSpan.FromMinutes(minutes);
            await task.WriteAsync(Entry(offset));
        }

        Assert.Equal(["0", "1 2"], Contents);
    }

    [Fact]
    public async Task AllPartitionsAndDirectoriesShareOneMemoryBudget()
    {
        var settings = Settings([.. MemoryStagingStore.Defaults, Partitioner + "FieldPartitioner", "partition.field.name=f"]);
        await using var task = await new SinkGroup(settings) { Store = store, BudgetBytes = 200_000 }.JoinAsync(partitions: 20);

        await task.WriteAsync(Enumerable.Range(0, 200).Select(i =>
            Entry(i, new(null, new ConnectMap { ["f"] = i, ["text"] = new string('x', 10_000) })) with { Origin = new("t", i % 20) }));

        Assert.InRange(store.Files.Count, 180, 199);
    }

    [Theory]
    [InlineData(64, 6, 6)]
    [InlineData(12, 25, 5)]
    [Trait("Category", "Slow")]
    public async Task AllPartsButTheLastHaveOneLength(int budgetMiB, int configuredMiB, int partMiB)
    {
        var settings = Settings([.. MemoryStagingStore.Defaults, "flush.size=14", $"s3.part.size={configuredMiB << 20}"]);
        await using var task = await new SinkGroup(settings) { Store = store, BudgetBytes = budgetMiB << 20 }.JoinAsync();
        var values = Enumerable.Range(0, 14).Select(i => new string((char)('a' + i), 1_000_000 + i)).ToArray();

        await task.WriteAsync(values.Select((value, i) => Entry(i, value)));

        Assert.Equal([partMiB << 20, partMiB << 20], store.PartLengths[..^1]);
        Assert.True(values.Select(value => $"\"{value}\"").SequenceEqual(Lines(Assert.Single(store.Files).Value)));
    }

    [Fact]
    public async Task TopicsThatATransformMergesKeepSeparateFiles()
    {
        await using var task = await store.Group("flush.size=1").JoinAsync();
        await task.Sink.OpenAsync([new("u", 0)], default);
        var routed = new ConnectRecord { Topic = "..", Value = "x" };

        await task.WriteAsync(new(routed, Origin, 0), new(routed, new("u", 0), 0));

        Assert.Equal(["topics/%2E%2E/partition=0/t+0+0000000000.json", "topics/%2E%2E/partition=0/u+0+0000000000.json"], store.Files.Keys);
    }

    [Theory]
    [InlineData("Daily", "Asia/Tokyo", "2025-12-31T15:00:00Z", "year=2026/month=01/day=01")]
    [InlineData("Daily", "Europe/Paris", "2026-03-29T21:59:59.5Z", "year=2026/month=03/day=29")]
    [InlineData("Daily", "America/Sao_Paulo", "2018-11-04T12:00:00Z", "year=2018/month=11/day=04")]
    [InlineData("Hourly", "America/New_York", "2026-11-01T01:30:00-05:00", "year=2026/month=11/day=01/hour=01")]
    [InlineData("Hourly", "UTC", "1969-12-31T23:59:59", "year=1969/month=12/day=31/hour=23")]
    [InlineData("TimeBased", "Asia/Kathmandu", "2024-12-30T00:00:00Z", "2024/Dec/30T0540")]
    public async Task TimePartitionersUseLocalTime(string kind, string zone, string time, string directory)
    {
        await using var task = await store.Group(
            $"{Partitioner}{kind}Partitioner", $"timezone={zone}", "flush.size=1", "timestamp.extractor=RecordField", "timestamp.field=a.b",
            "path.format=YYYY/MMM/dd'T'HHmm/", "partition.duration.ms=600000", "locale=en-US").JoinAsync();

        await task.WriteAsync(Entry(7, new(null, new ConnectMap { ["a"] = new ConnectMap { ["b"] = time } })));

        Assert.Equal([$"topics/t/{directory}/t+0+0000000007.json"], store.Files.Keys);
    }

    [Theory]
    [InlineData("NONE", "{a:1}", "{a:2,b:y}", "{a:1}")]
    [InlineData("BACKWARD", "{a:1}", "{a:2,b:y} {a:1,b:x}")]
    [InlineData("FORWARD", "{a:1} {a:2} {a:1}")]
    public async Task ASchemaChangeRotatesOrProjects(string policy, params string[] files)
    {
        var v1 = ConnectSchema.Struct([new("a", ConnectSchema.Int32)]) with { Version = 1 };
        var v2 = ConnectSchema.Struct([.. v1.Fields, new("b", ConnectSchema.String with { Default = "x" })]) with { Version = 2 };
        ConnectData[] values = [new ConnectStruct(v1, [1]), new ConnectStruct(v2, [2, "y"]), new ConnectStruct(v1, [1]), "another type"];
        await using var task = await store.Group($"schema.compatibility={policy}").JoinAsync();

        await task.WriteAsync(values.Select((value, i) => Entry(i, value)));

        Assert.Equal(files, Contents.Select(text => text.Replace("\"", "")));
    }

    [Theory]
    [InlineData(16_777_217, false, "{a:16777217}")]
    [InlineData(1, true, "{a:1,b:true}")]
    public async Task AProjectionChangesNoValueOfADatabase(int number, bool hasMoreColumns, string second)
    {
        var current = ConnectSchema.Struct([new("a", ConnectSchema.Float32)]) with { Name = "t.Value", Version = 2 };
        ConnectField[] fields = [new("a", ConnectSchema.Int32), new("b", ConnectSchema.Boolean)];
        var older = ConnectSchema.Struct(fields[..(hasMoreColumns ? 2 : 1)]) with { Name = "t.Value", Version = 1 };
        ConnectData[] values =
            [new ConnectStruct(current, [0.5f]), new ConnectStruct(older, hasMoreColumns ? [number, true] : [number]), "another type"];
        await using var task = await store.Group("schema.compatibility=BACKWARD").JoinAsync();

        await task.WriteAsync(values.Select((value, i) => Entry(i, value)));

        Assert.Equal(["{a:0.5}", second], Contents.Select(text => text.Replace("\"", "")));
    }

    [Theory]
    [InlineData("json.JsonFormat", 0)]
    [InlineData("parquet.ParquetFormat", 0)]
    [InlineData("avro.AvroFormat", 3)]
    public async Task OnlyADatabasesNullIsNotReplacedWithTheDefault(string format, int maxInSchema)
    {
        var plain = ConnectSchema.Struct([new("a", ConnectSchema.String.Optional() with { Default = "fallback" })]);
        await using var task = await store.Group(
            $"format.class=io.confluent.connect.s3.format.{format}", "flush.size=1", "parquet.codec=none").JoinAsync();

        await task.WriteAsync(Entry(0, new ConnectStruct(plain with { Name = "t.Value" })), Entry(1, new ConnectStruct(plain)));

        var counts = store.Files.Values.Select(static file => file.AsSpan().Count("fallback"u8)).ToList();
        Assert.InRange(counts[0], 0, Math.Min(maxInSchema, counts[1] - 1));
    }

    [Theory]
    [InlineData("aws.access.key.id=", "aws.secret.access.key=")]
    [InlineData("s3.region=x.invalid/")]
    [InlineData("s3.bucket.name=b/prefix")]
    [InlineData("store.url=127.0.0.1:1")]
    [InlineData("s3.part.size=1000")]
    [InlineData("topics.dir=a/../b")]
    [InlineData("file.delim=/")]
    [InlineData("timezone=Mars/Olympus")]
    [InlineData("behavior.on.null.values=write")]
    [InlineData("s3.object.tagging=true")]
    [InlineData("partition.field.name=", Partitioner + "FieldPartitioner")]
    [InlineData("path.format=year=YYYY", Partitioner + "TimeBasedPartitioner", "partition.duration.ms=1")]
    [InlineData("locale=fr", "path.format=MMM", Partitioner + "TimeBasedPartitioner", "partition.duration.ms=1")]
    public void AnInvalidSettingIsNamed(params string[] settings)
    {
        var error = Assert.Throws<PluginSettingsException>(() =>
            PluginHarness.Create<S3SinkConnector>(Settings([.. MemoryStagingStore.Defaults, .. settings])));

        Assert.Equal(settings[0].Split('=')[0], Assert.Single(error.Errors).Setting);
    }

    private static IEnumerable<SinkRecord> At(params long[] times) => times.Select((time, offset) => Entry(offset, time: time));
}
