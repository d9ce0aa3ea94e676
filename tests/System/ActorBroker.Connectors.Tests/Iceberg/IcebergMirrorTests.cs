using ActorBroker.Connect;
using ActorBroker.Connect.Data.Debezium;
using ActorBroker.Connect.Testing;
using ActorBroker.Connectors.Iceberg;
using ActorBroker.Connectors.Iceberg.Format;
using static ActorBroker.Connectors.Tests.Iceberg.TestLake;

namespace ActorBroker.Connectors.Tests.Iceberg;

public sealed class IcebergMirrorTests : IDisposable
{
    private const string Cdc = "iceberg.tables.cdc-field=op";
    private const string ById = "iceberg.tables.default-id-columns=id";
    private const string Unchanged = UnavailableValue.DefaultText;

    private readonly TestLake lake = new() { MemoryBytes = 1 << 20 };

    public void Dispose() => lake.Dispose();

    [Fact]
    public async Task ATableHasTheLastRowOfEachKey()
    {
        await using var sink = lake.Sink(Upsert);
        await sink.WriteAsync(Put(9, null), Put(1, "a"), Put(2, "a"), Put(1, "b"), Put(3, "a"), Put(4, "a"), Put(4, null));
        await sink.WriteAsync(Put(2, null), Put(3, "c"), Put(4, "d"));
        Assert.Equal(["id=1 v=b", "id=3 v=c", "id=4 v=d"], await lake.CurrentRowsAsync());
        Assert.Equal("4", lake.Metadata()!.Head("main")!.Summary("total-position-deletes"));
        await sink.WriteAsync(Put(1, null), Put(3, null), Put(4, null));
        Assert.Empty(LiveFiles(lake.Metadata()).Concat(LiveFiles(lake.Metadata(), content: 1)));
    }

    [Theory]
    [InlineData("")]
    [InlineData("truncate(v,1)")]
    [Trait("Category", "Slow")]
    public async Task RandomChangesSurviveCrashesCompactionAndExpiry(string partitionBy)
    {
        var (random, model) = (new Random(7), new Dictionary<int, string?>());
        await using var sink = lake.Sink(
            Upsert, "iceberg.maintenance.min-commits=3", "iceberg.tables.auto-create-props.history.expire.max-snapshot-age-ms=0",
            $"iceberg.tables.default-partition-by={partitionBy}");
        for (var round = 0; round < 40; round++)
        {
            var batch = Enumerable.Range(0, 15).Select(_ => random.Next(100))
                .Select(id => Put(id, model[id] = random.Next(4) == 0 ? null : $"{random.Next(2)}.{round}")).ToList();
            if (round % 5 == 4)
            {
                lake.NextSwap = (_, swap) => throw new InvalidOperationException($"{round % 2 == 0 && swap()}");
                await Assert.ThrowsAsync<InvalidOperationException>(() => sink.WriteAsync(batch));
                await sink.StopAsync();
                batch.Clear();
            }

            await sink.WriteAsync(batch);
            var rows = model.Where(static row => row.Value is not null).Select(static row => $"id={row.Key} v={row.Value}");
            Assert.Equal(rows.Order(StringComparer.Ordinal), await lake.CurrentRowsAsync());
        }

        Assert.InRange(LiveFiles(lake.Metadata()).Count, 1, 10);
        Assert.InRange(Directory.GetFiles(lake.Root, "*.parquet", SearchOption.AllDirectories).Length, 1, 60);
    }

    [Fact]
    public async Task AConcurrentTasksDeletesAndCompactionAreKept()
    {
        await using var first = lake.Sink(Upsert);
        await using var second = lake.Sink(Upsert, "iceberg.maintenance.min-commits=2");
        await first.WriteAsync(Put(1, "a"), Put(2, "a"), Put(3, "a"));
        lake.NextSwap = async (_, swap) =>
        {
            await second.WriteAsync(Put(2, "b") with { Partition = 1 });
            return swap();
        };
        await first.WriteAsync(Put(1, "c"));
        Assert.Equal(["id=1 v=c", "id=2 v=b", "id=3 v=a"], await lake.CurrentRowsAsync());
    }

    [Fact]
    public async Task AReplacedTaskDoesNotRestoreAnOldRow()
    {
        await using var old = lake.Sink(Upsert);
        await using var successor = lake.Sink(Upsert);
        await old.WriteAsync(Put(1, "a"));
        lake.NextSwap = async (_, swap) =>
        {
            await successor.WriteAsync(Put(1, "a"), Put(1, "b"), Put(1, "c"));
            return swap();
        };
        await old.WriteAsync(Put(1, "b"));
        Assert.Equal(["id=1 v=c"], await lake.CurrentRowsAsync());
    }

    [Fact]
    public async Task AnUnchangedLargeValueIsKept()
    {
        await using var sink = lake.Sink(Upsert);
        await sink.WriteAsync(Put(1, "old"), Put(1, "stored"), Put(4, "gone"));
        await sink.WriteAsync(
            Put(1, Unchanged), Put(1, Unchanged), Put(2, "pending"), Put(2, Unchanged), Put(3, Unchanged), Put(3, "new"), Put(4, null),
            Put(4, Unchanged));
        Assert.Equal(["id=1 v=stored", "id=2 v=pending", "id=3 v=new", "id=4"], await lake.CurrentRowsAsync());
    }

    [Fact]
    public async Task TheOperationFieldWorksWithoutSchemas()
    {
        await using var sink = lake.Sink(Cdc, ById);
        await sink.WriteAsync(Event("""{"op":"r","id":"a","v":"x"}"""), Event("""{"op":"I","id":"b"}"""));
        await sink.WriteAsync(Event($$"""{"op":"u","id":"a","v":"{{Unchanged}}"}"""), Event("""{"op":"D","id":"b"}"""));
        Assert.Equal(["id=a op=u v=x"], await lake.CurrentRowsAsync());
    }

    [Theory]
    [InlineData(ById, """{"op":"x","id":1}""", "is not I, U or D")]
    [InlineData(ById, """{"op":"U"}""", "no value for its key, id")]
    [InlineData(Evolve, """{"op":"U","id":1}""", "has no key")]
    public async Task AChangeThatCannotBeAppliedIsRejected(string setting, string json, string reason)
    {
        await using var sink = lake.Sink(Cdc, setting);
        var error = await Assert.ThrowsAsync<ConnectDataException>(() => sink.WriteAsync(Event("""{"op":"I","id":1}"""), Event(json)));
        Assert.Contains(reason, error.Message, StringComparison.Ordinal);
        Assert.Equal(["id=1 op=I"], await lake.CurrentRowsAsync());
    }

    [Fact]
    public async Task AKeyIsFoundAfterItsTypeHasChanged()
    {
        await using var sink = lake.Sink(Upsert, Evolve);
        await sink.WriteAsync(
            Put(1, "a"), Put(2, "a"), Put(3, "a"), Change(("id", ConnectSchema.Int64, 1L)), Change(("id", ConnectSchema.String, "2")));
        Assert.Equal(["id=1", "id=2", "id=3 v=a"], await lake.CurrentRowsAsync());
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task KeysBeyondTheBudgetAreCommittedEarly()
    {
        await using var sink = lake.Sink(Upsert, "iceberg.control.commit.interval-ms=3600000");
        await sink.WriteAsync(Enumerable.Range(0, 6000).Select(static number => Put(number % 3000, "a")));
        Assert.Equal(3000, (await lake.CurrentRowsAsync()).Count);
        Assert.All(LiveFiles(lake.Metadata()), static file => Assert.InRange(file.Number(EntryIds.Records) ?? 0, 1, 1500));
    }

    [Theory]
    [InlineData("_cdc.op")]
    [InlineData("")]
    public async Task MongoDbsChangesGiveACopyThatCanBeVerified(string cdcField)
    {
        await using var transform = PluginHarness.Create<DebeziumTransform>([]);
        List<ConnectRecord> records = [.. new (string Op, int Id, string? Document)[]
        {
            ("r", 1, """{"_id":1,"price":10,"tag":null,"gone":true}"""), ("c", 2, """{"_id":2}"""), ("d", 2, null),
            ("c", 3, """{"_id":3,"price":4,"parts":[{"n":[1,2]},{"n":null}],"at":{"$date":5}}"""),
            ("u", 1, """{"_id":1,"price":2.5,"tag":7}"""),
        }.Select((change, offset) =>
        {
            var record = Event($$"""{"op":"{{change.Op}}","ts_ms":1,"source":{"db":"db","collection":"t"} }""");
            ((ConnectMap)record.Value.Value!)["after"] = change.Document;
            return transform.Apply(record with { Offset = offset, Key = new(null, new ConnectMap { ["id"] = $"{change.Id}" }) })!;
        })];
        string[] settings = [Evolve, $"iceberg.tables.cdc-field={cdcField}"];
        await using var sink = lake.Sink(settings);
        await sink.WriteAsync(records);
        Assert.EndsWith("price:double tag:int", lake.Columns(), StringComparison.Ordinal);

        await using var connector = lake.Create(settings);
        await using var copy = await connector.OpenCopyAsync(records[0], default);
        var read = await copy.ReadAsync(default).SelectMany(static batch => batch).ToListAsync();
        Assert.Equal(cdcField == "" ? 5 : 2, read.Count);
        Assert.Equal("_id=1 price=2.5 tag=7", Current(read)[0]);
        Assert.Equal(Current(await copy.ExpectAsync(records, default)), Current(read));

        static List<string> Current(IEnumerable<ComparedRow> rows) =>
        [
            .. rows.OrderBy(static row => row.Version).GroupBy(static row => row.Key[0], static (_, versions) => versions.Last())
                .Where(static row => row.Values is not null).Select(static row => string.Join(' ', row.Columns.Zip(row.Values!)
                    .Where(static cell => cell.Second is not null).Select(static cell => $"{cell.First}={cell.Second}")
                    .Order(StringComparer.Ordinal))).Order(StringComparer.Ordinal),
        ];
    }

    [Fact]
    public async Task ARenamedKeyColumnKeepsItsRows()
    {
        await using var sink = lake.Sink(Upsert, Evolve);
        await sink.WriteAsync(Put(1, "a"), Put(2, "a"), Change(("ref", ConnectSchema.Int32, 1), ("v", ConnectSchema.String, "b")));
        Assert.Equal("ref:int! v:string", lake.Columns());

        // Parquet.Net shows the name that each file was written with.
        Assert.Equal(["id=2 v=a", "ref=1 v=b"], await lake.CurrentRowsAsync());
    }

    [Theory]
    [InlineData("code")]
    [InlineData("v")]
    public async Task ANewKeyColumnThatRowsLackIsRejected(string name)
    {
        await using var sink = lake.Sink(Upsert, Evolve);
        await sink.WriteAsync(Change(("id", ConnectSchema.Int32, 1)), Put(2, "a"));
        var error = await Assert.ThrowsAsync<ConnectDataException>(() => sink.WriteAsync(Change((name, ConnectSchema.String, "x"))));
        Assert.Contains($"column {name} is new in the key", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task TablesThatDifferInCaseDoNotOverwriteEachOther()
    {
        await using var sink = lake.Sink(Upsert, "iceberg.tables=", "iceberg.tables.dynamic-enabled=true", "iceberg.tables.route-field=v");
        await sink.WriteAsync(Put(1, "db.T"));
        await Assert.ThrowsAsync<ConnectDataException>(() => sink.WriteAsync(Put(1, "db.t")));
        Assert.Equal(["id=1 v=db.T"], await lake.CurrentRowsAsync());
    }

    private static ConnectRecord Put(int id, string? value)
    {
        var record = Change(("id", ConnectSchema.Int32, id), ("v", ConnectSchema.String.Optional(), value));
        return value is null ? record with { Value = default } : record;
    }
}
