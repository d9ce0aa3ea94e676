using ActorBroker.Connect;
using ActorBroker.Connectors.Iceberg.Format;
using ActorBroker.Connectors.Iceberg.Sink;
using static ActorBroker.Connectors.Tests.Iceberg.TestLake;

namespace ActorBroker.Connectors.Tests.Iceberg;

public sealed class IcebergTableTests : IDisposable
{
    private readonly TestLake lake = new();

    public void Dispose() => lake.Dispose();

    [Theory]
    [InlineData(false, "at:timestamptz! n:int! price:decimal(38, 3)! sizes:<key:string! value:float!>! time:time! unit id:uuid!")]
    [InlineData(true, "at:timestamptz n:int price:decimal(38, 3) sizes:<key:string! value:float> time:time unit id:uuid")]
    public async Task ANewTableGetsJavasTypes(bool forcesOptional, string columns)
    {
        await using var sink = lake.Sink($"iceberg.tables.schema-force-optional={forcesOptional}");
        await sink.WriteAsync(Row(
            ("n", ConnectSchema.Int16, (short)4), ("price", ConnectSchema.Decimal(3), new ConnectDecimal(-5, 3)),
            ("time", ConnectSchema.Time, new ConnectInstant(5)), ("at", ConnectSchema.Timestamp, new ConnectInstant(-5)),
            ("unit id", ConnectSchema.String with { Name = "uuid" }, Guid.Empty.ToString()),
            ("sizes", ConnectSchema.Map(ConnectSchema.String, ConnectSchema.Float32), new ConnectMap { ["s"] = 1f })));
        Assert.Equal(columns, lake.Columns());
    }

    [Theory]
    [InlineData("iceberg.tables.schema-case-insensitive=false", "")]
    [InlineData("iceberg.tables.schema-case-insensitive=true", "id=1")]
    [InlineData("""iceberg.tables.auto-create-props.schema.name-mapping.default=[{"field-id":1,"names":["ID"]}]""", "id=1")]
    public async Task AnotherSpellingNeedsASettingOrANameMapping(string setting, string second)
    {
        await using var sink = lake.Sink(setting);
        await sink.WriteAsync(Event("""{"id":0}"""), Event("""{"ID":1}"""));
        Assert.Equal(new[] { "id=0", second }.Order(StringComparer.Ordinal), await lake.RowsAsync());
    }

    [Fact]
    public async Task ASchemalessColumnIsAddedWithItsFirstTypedValue()
    {
        await using var sink = lake.Sink(Evolve);
        await sink.WriteAsync(Event("""{"id":0,"late":[]}"""));
        Assert.Equal("id:long", lake.Columns());
        await sink.WriteAsync(Event("""{"late":[{"a":null},{"a":"x"}]}"""), Event("""{"late":[{"b":0.5}]}"""));
        Assert.Equal("id:long late:<element:<a:string b:double>>", lake.Columns());
    }

    [Theory]
    [InlineData("years(at)", "at_year", -1L)]
    [InlineData("month(at)", "at_month", -2L)]
    [InlineData("day(at)", "at_day", -32L)]
    [InlineData("hour(at)", "at_hour", -745L)]
    [InlineData("at", "at", -2_678_400_001_000L)]
    public async Task ATimeBefore1970IsRoundedDownToItsPartition(string partitionBy, string name, long value)
    {
        await using var sink = lake.Sink($"iceberg.table.{Table}.partition-by={partitionBy}");
        await sink.WriteAsync(Row(("at", ConnectSchema.Timestamp, new ConnectInstant(-2_678_400_001))));
        Assert.Equal(name, Assert.Single(lake.Metadata()!.Spec).Name);
        Assert.Equal(value, ((AvroRow)Assert.Single(LiveFiles(lake.Metadata()))[EntryIds.Partition]!).Number(1000));
    }

    [Theory]
    [InlineData("fixed[2]", "identity", "\"gAE=\"", "8001")]
    [InlineData("string", "identity", "\"a/=\"", "612F3D")]
    [InlineData("string", "identity", "null", "")]
    [InlineData("decimal(20, 1)", "truncate[50]", "-0.1", "CE")]
    [InlineData("binary", "truncate[1]", "\"gAE=\"", "80")]
    [InlineData("timestamptz", "day", "\"1970-01-02T22:00:00-03:00\"", "02000000")]
    [InlineData("decimal(9, 2)", "bucket[2147483647]", "14.2", "63172762")]
    public async Task APartitionComesFromTheConvertedValue(string type, string transform, string json, string expected)
    {
        await lake.CreateTableAsync(type, transform);
        await using var sink = lake.Sink("iceberg.tables.default-partition-by=other");
        await sink.WriteAsync(Event($$"""{"c":{{json}}}"""));
        var partition = ManifestFiles.PartitionOf(lake.Metadata()!.Spec, Assert.Single(LiveFiles(lake.Metadata())));
        Assert.Equal(expected, Convert.ToHexString(Assert.Single(partition) ?? []));
    }

    [Theory]
    [InlineData("20000000-0000-4000-9000-000000000000", true)]
    [InlineData("e0000000-0000-4000-9000-000000000000", false)]
    public async Task UuidsHaveBoundsOnlyIfJavaOrdersThemAsParquetDoes(string second, bool hasBounds)
    {
        var records = new[] { "10000000-0000-4000-8000-000000000000", second }.Select(static id =>
            Row(("c", ConnectSchema.String with { Name = "uuid" }, id)));
        await using var sink = lake.Sink("iceberg.tables=db.t,db.u", "iceberg.table.db.u.partition-by=c");
        await sink.WriteAsync(records);
        Assert.Equal(hasBounds, Assert.Single(LiveFiles(lake.Metadata()))[EntryIds.UpperBounds] is not null);
        Assert.Equal(hasBounds, Assert.Single(Manifests(lake.Metadata("db.u")))[ManifestIds.Partitions] is not null);
    }

    [Fact]
    public async Task AnIdentifierFieldStaysRequiredAndCausesNoUpsert()
    {
        await lake.CreateFromJsonAsync("""
            "identifier-field-ids": [1], "fields": [{"id": 1, "name": "id", "required": true, "type": "long"}]
            """);
        await using var sink = lake.Sink(Evolve, "iceberg.tables.default-id-columns=id");
        var id = ConnectSchema.Int64.Optional();
        var error = await Assert.ThrowsAsync<ConnectDataException>(() =>
            sink.WriteAsync(Row(("id", id, 4L)), Row(("id", id, 4L)), Row(("id", id, null))));
        Assert.Contains("column id is missing", error.Message, StringComparison.Ordinal);
        Assert.Equal(["id=4", "id=4"], await lake.RowsAsync());
    }

    [Fact]
    public async Task EachDynamicTableHasItsOwnColumns()
    {
        await using var sink = lake.Sink("iceberg.tables=", "iceberg.tables.dynamic-enabled=true", "iceberg.tables.route-field=to");
        await sink.WriteAsync(Event("""{"to":"DB.T","n":1}"""), Event("""{"to":"db.u","n":"one"}"""), Event("""{"to":"db.t","n":2}"""));
        Assert.Equal(["n=1 to=DB.T", "n=2 to=db.t"], await lake.RowsAsync());
        Assert.Equal("n:string to:string", lake.Columns("db.u"));
    }

    [Fact]
    public async Task BoundsExcludeNaNAndOrderTheZeros()
    {
        await lake.CreateTableAsync("double");
        await using var sink = lake.Sink();
        await sink.WriteAsync(Event("""{"c":"NaN"}"""), Event("""{"c":0}"""), Event("""{"c":"-0.0"}"""), Event("{}"));
        var file = Assert.Single(LiveFiles(lake.Metadata()));
        int[] metrics = [EntryIds.ValueCounts, EntryIds.NullCounts, EntryIds.NaNCounts, EntryIds.LowerBounds, EntryIds.UpperBounds];
        var found = metrics.Select(map => ((AvroRow)((List<object?>)file[map]!)[0]!)[EntryIds.KeyOf(map) + 1])
            .Select(static value => value is byte[] bytes ? Convert.ToHexString(bytes) : $"{value}");
        Assert.Equal("4 1 1 0000000000000080 0000000000000000", string.Join(' ', found));
    }

    [Fact]
    public async Task ATableThatIsRolledBackGetsItsRecordsAgain()
    {
        await using var sink = lake.Sink();
        await sink.WriteAsync(Ids(0, 1));
        var earlier = lake.Pointers[Table];
        await sink.WriteAsync(Ids(1, 1));
        await sink.StopAsync();
        lake.Pointers[Table] = earlier;
        await using var withoutGroup = lake.Sink();
        await withoutGroup.WriteAsync(Ids(0, 3));
        Assert.Equal(IdRows(3), await lake.RowsAsync());
    }

    [Fact]
    public async Task ALaterRecordAtAStoredOffsetIsNew()
    {
        await using var source = lake.Sink();
        await source.WriteAsync(Ids(0, 2).Select(static record => record with { Timestamp = 10 }));
        using var tables = lake.Connect();
        var writer = new TableWriter(tables, new(Table), await tables.OpenAsync(new(Table), default));
        var cursor = new PartitionCursor(new("events", 0));
        Assert.True(writer.Contains(cursor, new SinkRecord(Event("{}") with { Timestamp = 10 }, cursor.Partition, 1)));
        Assert.False(writer.Contains(cursor, new SinkRecord(Event("{}") with { Timestamp = 11 }, cursor.Partition, 1)));
    }
}
