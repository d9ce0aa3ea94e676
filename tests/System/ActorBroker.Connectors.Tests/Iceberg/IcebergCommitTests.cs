using System.Globalization;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using ActorBroker.Connect;
using ActorBroker.Connect.Testing;
using ActorBroker.Connectors.Iceberg;
using ActorBroker.Connectors.Iceberg.Format;
using ActorBroker.Connectors.Iceberg.Tables;
using static ActorBroker.Connectors.Tests.Iceberg.TestLake;

namespace ActorBroker.Connectors.Tests.Iceberg;

public sealed class IcebergCommitTests : IDisposable
{
    private const string Often = "iceberg.maintenance.min-commits=3";

    private readonly TestLake lake = new() { MemoryBytes = 1 << 20 };

    public static TheoryData<SinkCheck> Checks => new(Enum.GetValues<SinkCheck>().Except([SinkCheck.Order]));

    public void Dispose() => lake.Dispose();

    [Theory]
    [MemberData(nameof(Checks))]
    [Trait("Category", "Slow")]
    public async Task TheSinkConforms(SinkCheck check)
    {
        await using var catalog = check == SinkCheck.Outage ? await TestRestCatalog.StartAsync(lake) : null;
        Assert.True(await new SinkConformance<IcebergSinkConnector>
        {
            Settings = lake.Settings(["iceberg.control.commit.interval-ms=200", .. catalog?.Settings ?? []]),
            Context = lake.Context,
            Guarantee = SinkGuarantee.ExactlyOnce,
            ReadsInOrder = false,
            Tombstones = TombstoneEffect.Ignore,
            Spoil = static record => record with { Value = "text" },
            Interrupt = catalog is null ? null : () =>
            {
                catalog.IsDown = true;
                return Task.FromResult<Func<Task>>(() => Task.FromResult(catalog.IsDown = false));
            },
            ReadRows = async () => (await lake.RowsAsync()).Select(static row => row.Split('=', ' ')).Select(static parts =>
                new ConformanceRow(int.Parse(parts[1], CultureInfo.InvariantCulture), int.Parse(parts[3], CultureInfo.InvariantCulture))),
        }.RunAsync(check));
    }

    [Fact]
    public async Task AReplacedTaskCommitsNothingTwice()
    {
        await using var old = lake.Sink();
        await using var successor = lake.Sink();
        await old.WriteAsync(Ids(0, 2));
        lake.NextSwap = async (_, swap) =>
        {
            await successor.WriteAsync(Ids(0, 3));
            return swap();
        };
        await old.WriteAsync(Ids(2, 3));
        Assert.Equal(IdRows(3), await lake.RowsAsync());
        await DrainAsync(old);
        Assert.Equal(IdRows(5), await lake.RowsAsync());
        Assert.Equal(LiveFiles(lake.Metadata()).Count, Directory.GetFiles(lake.Root, "*.parquet", SearchOption.AllDirectories).Length);
    }

    [Fact]
    public async Task TasksOfOtherPartitionsOnlyCauseARetry()
    {
        await using var first = lake.Sink();
        await using var second = lake.Sink();
        await first.WriteAsync(Ids(0, 1));
        lake.NextSwap = async (_, swap) =>
        {
            await second.WriteAsync(Event("""{"id":2}""", partition: 1));
            return swap();
        };
        await first.WriteAsync(Ids(1, 1));
        Assert.Equal(IdRows(3), await lake.RowsAsync());
        Assert.Equal(
            """[{"topic":"events","id":"","timestamp":-1,"next":{"0":2,"1":1}}]""", lake.Metadata()!.Property("actorbroker.offsets.test"));
    }

    [Theory]
    [InlineData("before")]
    [InlineData("late")]
    [InlineData("never")]
    public async Task AnUnknownOutcomeIsLookedUp(string takesEffect)
    {
        await using var sink = lake.Sink();
        await sink.WriteAsync(Ids(0, 1));
        lake.NextSwap = (_, swap) =>
        {
            Assert.True(takesEffect != "before" || swap());
            lake.NextSwap = (_, retry) => Task.FromResult(takesEffect == "late" ? swap() && retry() : retry());
            throw new RetriableConnectException("timeout");
        };
        await sink.WriteAsync(Ids(1, 2));
        Assert.Equal(IdRows(3), await lake.RowsAsync());
        Assert.Equal(3, sink.Committed.Single().Value.Offset);
    }

    [Fact]
    public async Task ACrashBetweenTwoTablesRepeatsNoRow()
    {
        await using var sink = lake.Sink("iceberg.tables=db.t,db.u");
        await sink.WriteAsync(Ids(0, 1));
        lake.NextSwap = (_, swap) =>
        {
            lake.NextSwap = static (_, _) => throw new InvalidOperationException("crash");
            return Task.FromResult(swap());
        };
        await Assert.ThrowsAsync<InvalidOperationException>(() => sink.WriteAsync(Ids(1, 2)));
        await sink.StopAsync();
        await sink.WriteAsync(Ids(3, 1));
        Assert.Equal(IdRows(4), await lake.RowsAsync());
        Assert.Equal(IdRows(4), await lake.RowsAsync("db.u"));
    }

    [Fact]
    public async Task OffsetsSurviveTheExpiryOfTheirSnapshotAndTheLossOfTheGroup()
    {
        await using var sink = lake.Sink();
        await sink.WriteAsync(Ids(0, 2));
        using var other = lake.Connect();
        var session = (await other.OpenAsync(new(Table), default))!;
        var removal =
            new JsonObject { ["action"] = "remove-snapshots", ["snapshot-ids"] = new JsonArray(session.Metadata.Head("main")!.Id) };
        Assert.True(await session.CommitAsync(new("append"), session.Metadata, static _ => true, default));
        Assert.True(await session.TryUpdateAsync([], [removal], default));
        await using var restored = lake.Sink();
        await restored.WriteAsync(Ids(0, 4));
        Assert.Equal(IdRows(4), await lake.RowsAsync());
    }

    [Fact]
    public async Task AResetMakesTheTableAcceptRecordsAgain()
    {
        await using var sink = lake.Sink();
        await sink.WriteAsync(Ids(0, 2));
        await using var connector = lake.Create();
        Assert.True(await connector.AlterOffsetsAsync(new Dictionary<SinkPartition, long?> { [new("events", 0)] = null }, default));
        await using var again = lake.Sink();
        await again.WriteAsync(Ids(2, 2));
        Assert.Equal(IdRows(4), await lake.RowsAsync());
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task MaintenanceBoundsFilesManifestsAndSnapshots()
    {
        await using var sink = lake.Sink(Often, "iceberg.tables.auto-create-props.history.expire.max-snapshot-age-ms=0");
        for (var id = 0; id < 30; id++)
        {
            await sink.WriteAsync(Ids(id, 1));
        }

        var table = lake.Metadata()!;
        Assert.Equal(IdRows(30), await lake.RowsAsync());
        Assert.InRange(table.Snapshots.Count, 1, 5);
        Assert.InRange(Manifests(table).Count, 1, 3);
        Assert.Equal($"{LiveFiles(table).Count}", table.Head("main")!.Summary("total-data-files"));
        Assert.InRange(Directory.GetFiles(lake.Root, "*.parquet", SearchOption.AllDirectories).Length, 1, 12);
    }

    [Fact]
    public async Task FilesToWhichADeleteFileCanApplyAreNotMerged()
    {
        await using var sink = lake.Sink(Often);
        await sink.WriteAsync(Ids(0, 1));
        await sink.WriteAsync(Ids(1, 1));

        // Only the list's row of a delete manifest is read.
        var table = lake.Metadata()!;
        var (covered, deletes) = (LiveFiles(table).ConvertAll(static file => file[EntryIds.Path]), Manifests(table)[0]);
        (deletes[ManifestIds.Content], deletes[ManifestIds.Path]) = (1L, "/deletes.avro");
        await File.WriteAllBytesAsync(
            table.Head("main")!.ManifestList, ManifestFiles.WriteList(table, 1, null, [.. Manifests(table), deletes]));
        for (var id = 2; id < 5; id++)
        {
            await sink.WriteAsync(Ids(id, 1));
        }

        var files = LiveFiles(lake.Metadata()).ConvertAll(static file => file[EntryIds.Path]);
        Assert.Equal(3, files.Count);
        Assert.Empty(covered.Except(files));
        Assert.Equal(IdRows(5), await lake.RowsAsync());
    }

    [Fact]
    public async Task CompactionIsAbandonedIfAnotherWriterReplacesAManifest()
    {
        await using var sink = lake.Sink();
        await sink.WriteAsync(Ids(0, 1));
        await sink.WriteAsync(Ids(1, 1));
        using var ours = new Lakehouse(lake.Create("iceberg.maintenance.min-commits=2").Options, lake.Context);
        var (session, other) = ((await ours.OpenAsync(new(Table), default))!, (await ours.OpenAsync(new(Table), default))!);
        var deletion = new SnapshotChange("delete") { Replaced = { ManifestFiles.PathOf(Manifests(other.Metadata)[0]) } };
        lake.NextSwap = async (_, swap) => await other.CommitAsync(deletion, other.Metadata, static _ => true, default) && swap();
        await new TableCompactor(session).RunAsync(default);
        Assert.Equal(IdRows(1), await lake.RowsAsync());
    }

    [Fact]
    public async Task RowsBeyondTheBudgetAreUploadedBeforeTheCommit()
    {
        await using var sink = lake.Sink("iceberg.control.commit.interval-ms=3600000", "iceberg.tables.default-partition-by=bucket(id,4)");
        var noise = Enumerable.Range(0, 400).Select(static id =>
            Event($$"""{"id":{{id}},"text":"{{Convert.ToBase64String(RandomNumberGenerator.GetBytes(10_000))}}"}"""));
        await sink.WriteAsync(noise);
        var sizes =
            Directory.GetFiles(lake.Root, "*.parquet", SearchOption.AllDirectories).Select(static path => new FileInfo(path).Length);
        Assert.InRange(sizes.Sum(), (400 * 10_000) - lake.MemoryBytes, long.MaxValue);
    }

    [Fact]
    public async Task ARouteSelectsEveryTableWhosePatternMatchesTheWholeValue()
    {
        await using var sink = lake.Sink(
            "iceberg.tables=db.t,db.u", "iceberg.tables.route-field=k", "iceberg.table.db.t.route-regex=a|b",
                "iceberg.table.db.u.route-regex=b");
        await sink.WriteAsync(Event("""{"k":"a"}"""), Event("""{"k":"b"}"""), Event("""{"k":"bb"}"""), Event("{}"));
        Assert.Equal(["k=a", "k=b"], await lake.RowsAsync());
        Assert.Equal(["k=b"], await lake.RowsAsync("db.u"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task ARoutedTablesSnapshotsHaveOnlyItsOwnTopics(bool hasOlderOffsets)
    {
        string[] routed = ["iceberg.tables=", "iceberg.tables.dynamic-enabled=true", "iceberg.tables.route-field=to"];
        ConnectRecord[] records = [Event("""{"to":"db.t"}""") with { Topic = "rare" }, Event("""{"to":"db.u"}""") with { Topic = "other" }];
        if (hasOlderOffsets)
        {
            // Without a route, a table gets all offsets, as every table did in release 0.5.0.
            await using var earlier = lake.Sink();
            await earlier.WriteAsync(records[0], records[1] with { Value = default });
        }

        for (var run = 0; run < 2; run++)
        {
            await using var withoutGroup = lake.Sink(routed);
            await withoutGroup.WriteAsync([.. records, Event("""{"to":"db.t"}""")]);
            Assert.Equal(2, (await lake.RowsAsync()).Count);
            Assert.DoesNotContain("other", lake.Metadata()!.Head("main")!.Summary("actorbroker.offsets.test")!, StringComparison.Ordinal);
        }
    }

    private static async Task DrainAsync(SinkHarness sink)
    {
        await sink.WriteAsync();
        await sink.WriteAsync();
    }
}
