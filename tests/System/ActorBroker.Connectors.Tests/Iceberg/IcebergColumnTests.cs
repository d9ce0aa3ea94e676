using ActorBroker.Connect;
using ActorBroker.Connect.Data.Debezium;
using ActorBroker.Connect.Testing;
using ActorBroker.Connectors.Iceberg;
using ActorBroker.Connectors.Iceberg.Format;
using static ActorBroker.Connectors.Tests.Iceberg.TestLake;

namespace ActorBroker.Connectors.Tests.Iceberg;

public sealed class IcebergColumnTests : IDisposable
{
    private readonly TestLake lake = new();

    public void Dispose() => lake.Dispose();

    [Theory]
    [InlineData("long", "\"-17\"", "-17")]
    [InlineData("long", "4.0", "4")]
    [InlineData("double", "\"-Infinity\"", "-Infinity")]
    [InlineData("boolean", "\"TRUE\"", "True")]
    [InlineData("decimal(6, 2)", "8.125", "8.13")]
    [InlineData("string", "{\"k\":[2.5,null]}", "{\"k\":[2.5,null]}")]
    [InlineData("string", "[18446744073709551615]", "[18446744073709551615]")]
    [InlineData("binary", "\"gAE=\"", "8001")]
    [InlineData("fixed[2]", "\"gAE=\"", "8001")]
    [InlineData("date", "\"1968-05-04\"", "1968-05-04T00:00:00")]
    [InlineData("timestamptz", "\"2021-03-04 05:06:07.25+02:00\"", "2021-03-04T03:06:07.25")]
    [InlineData("timestamp", "\"2021-03-04T05:06:07+02:00\"", "2021-03-04T05:06:07")]
    [InlineData("timestamptz", "-2", "1969-12-31T23:59:59.998")]
    [Trait("Category", "Slow")]
    public async Task AValueIsConvertedToItsColumn(string type, string json, string expected)
    {
        await lake.CreateTableAsync(type);
        await using var sink = lake.Sink();
        await sink.WriteAsync(Event($$"""{"c":{{json}},"unknown":1}"""));
        Assert.Equal([$"c={expected}"], await lake.RowsAsync());
    }

    [Theory]
    [InlineData("long", "1.9", "is not an integer")]
    [InlineData("long", "18446744073709551615", "is out of range")]
    [InlineData("long", "\"many\"", "is not a number")]
    [InlineData("int", "5000000000", "is out of range")]
    [InlineData("float", "1e300", "is out of range")]
    [InlineData("boolean", "\"yes\"", "is not true or false")]
    [InlineData("decimal(4, 2)", "100", "is out of range")]
    [InlineData("fixed[2]", "\"AAAA\"", "is not 2 bytes long")]
    [InlineData("uuid", "\"none\"", "is not a UUID")]
    [InlineData("time", "86400000", "is not a time of day")]
    [Trait("Category", "Slow")]
    public async Task AValueThatItsColumnWouldChangeIsRejected(string type, string json, string reason)
    {
        await lake.CreateTableAsync(type);
        await using var sink = lake.Sink();
        var error = await Assert.ThrowsAnyAsync<Exception>(() => sink.WriteAsync(Event("{}"), Event($$"""{"c":{{json}}}""")));
        Assert.Contains($"column c {reason}", error.Message, StringComparison.Ordinal);
        Assert.Equal("1", lake.Metadata()!.Head("main")!.Summary("total-records"));
    }

    [Theory]
    [InlineData("""{"a":[null,1]}""", "a:<element:long>")]
    [InlineData("""{"a":[{"x":1},{"y":true}]}""", "a:<element:<x:long y:boolean>>")]
    [InlineData("""{"a":[1,2.5],"b":null,"c":[],"d":{"e":{}}}""", "a:<element:double>")]
    [InlineData("""{"a":"2020-01-01","b":{"c":0.5},"n":18446744073709551615}""", "a:string b:<c:double> n:decimal(38, 0)")]
    public async Task ANewColumnHoldsEveryPartOfItsFirstValue(string json, string columns)
    {
        await using var sink = lake.Sink();
        await sink.WriteAsync(new ConnectRecord { Topic = "events" }, Event(json));
        Assert.Equal(columns, lake.Columns());
    }

    [Fact]
    public async Task EvolutionAddsWidensAndRelaxesAtEveryDepth()
    {
        var (narrow, wide) = (ConnectSchema.Struct(new ConnectField("n", ConnectSchema.Int32)),
            ConnectSchema.Struct(new ConnectField("n", ConnectSchema.Int64)));
        var first = Row(
            ("gone", ConnectSchema.String, "x"), ("list", ConnectSchema.Array(ConnectSchema.Int32), new object?[] { 1 }),
            ("s", narrow, new ConnectStruct(narrow, [1])));
        await using var sink = lake.Sink(Evolve);
        await sink.WriteAsync(first, Row(
            ("list", ConnectSchema.Array(ConnectSchema.Int64), new object?[] { 5_000_000_000 }),
            ("s", wide.Optional(), new ConnectStruct(wide.Optional(), [5_000_000_000])), ("added", ConnectSchema.Float32, 1f)), first);
        Assert.Equal("added:float gone:string list:<element:long!>! s:<n:long!>", lake.Columns());
        Assert.Equal("3", lake.Metadata()!.Head("main")!.Summary("total-records"));
    }

    [Fact]
    public async Task EvolutionReachesListElementsAndMapValuesWithoutData()
    {
        var before = ConnectSchema.Struct(new ConnectField("w", ConnectSchema.Float32));
        var after = ConnectSchema.Struct(new("w", ConnectSchema.Float64), new("on", ConnectSchema.Date));
        await using var sink = lake.Sink(Evolve);
        await sink.WriteAsync(new[] { before, after, before }.Select(static part => Row(
            ("l", ConnectSchema.Array(part), Array.Empty<object?>()),
            ("m", ConnectSchema.Map(ConnectSchema.String, part).Optional(), null))));
        Assert.Equal("l:<element:<on:date w:double!>!>! m:<key:string! value:<on:date w:double!>!>", lake.Columns());
    }

    [Theory]
    [InlineData("""{"geo.lat":1}""", "geo.lat")]
    [InlineData("""{"tags.element":1}""", "tags.element")]
    [InlineData("""{"id_bucket":1}""", "id_bucket")]
    public async Task AFieldThatWouldMakeANameAmbiguousIsRejected(string json, string name)
    {
        await using var sink = lake.Sink(Evolve, "iceberg.tables.default-partition-by=bucket(id,2)");
        await sink.WriteAsync(Event("""{"id":1,"geo":{"lat":2},"tags":[3]}"""));
        var error = await Assert.ThrowsAsync<ConnectDataException>(() => sink.WriteAsync(Event(json)));
        Assert.Contains($"would have the name {name}.", error.Message, StringComparison.Ordinal);
        Assert.Equal(0, lake.Metadata()!.SchemaId);
    }

    [Fact]
    public async Task AStructWithoutFieldsIsStoredAsText()
    {
        var empty = ConnectSchema.Struct();
        await using var sink = lake.Sink();
        await sink.WriteAsync(Row(("c", empty, new ConnectStruct(empty, []))));
        Assert.Equal(["c={}"], await lake.RowsAsync());
    }

    [Fact]
    public async Task ARejectedRecordGoesToTheDeadLetterTableAndChangesNoSchema()
    {
        await using var sink = lake.Sink(Evolve, "iceberg.tables.dead-letter-table=db.bad");
        await sink.WriteAsync(Event("{}"), Event("""{"id":0}"""), Event("""{"id":"x","extra":1}"""), Event("7"), Event("""{"id":1}"""));
        Assert.Equal("id:long", lake.Columns());
        Assert.Equal(IdRows(2), await lake.RowsAsync());
        var letters = await lake.RowsAsync("db.bad");
        Assert.Equal(3, letters.Count);
        Assert.Contains("error=The record's value is not an object. offset=3 partition=0 table=db.t topic=events value=7", letters);
    }

    [Fact]
    public async Task ADecimalWhoseScaleGrowsIsNotRounded()
    {
        await using var sink = lake.Sink();
        await sink.WriteAsync(Row(("c", ConnectSchema.Decimal(1), new ConnectDecimal(15, 1))),
            Row(("c", ConnectSchema.Decimal(2), new ConnectDecimal(150, 2))));
        var error =
            await Assert.ThrowsAnyAsync<Exception>(() => sink.WriteAsync(Row(("c", ConnectSchema.Decimal(2), new ConnectDecimal(155, 2)))));
        Assert.Contains("more than 1 decimal places", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, "at:long! day:int! zoned:string!")]
    [InlineData(true, "at:timestamp! day:date! zoned:timestamptz!")]
    public async Task DebeziumsTypesAreMappedOnRequest(bool isEnabled, string columns)
    {
        await using var sink = lake.Sink($"iceberg.tables.debezium-types-enabled={isEnabled}");
        await sink.WriteAsync(Row(
            ("at", ConnectSchema.Int64 with { Name = DebeziumNames.MicroTimestamp }, 5L),
                ("day", ConnectSchema.Int32 with { Name = DebeziumNames.Date }, 3),
            ("zoned", ConnectSchema.String with { Name = DebeziumNames.ZonedTimestamp }, "2020-01-01T00:00:00Z")));
        Assert.Equal(columns, lake.Columns());
    }

    [Theory]
    [InlineData("timestamp", "1970-01-01T00:00:01.5")]
    [InlineData("date", "1969-12-31T00:00:00")]
    public async Task AnExistingColumnGetsWhatTheValueMeans(string type, string expected)
    {
        await lake.CreateTableAsync(type);
        await using var sink = lake.Sink();
        await sink.WriteAsync(type == "date"
            ? Row(("c", ConnectSchema.Timestamp, new ConnectInstant(-1)))
            : Row(("c", ConnectSchema.Int64 with { Name = DebeziumNames.MicroTimestamp }, 1_500_000L)));
        Assert.Equal([$"c={expected}"], await lake.RowsAsync());
    }

    [Fact]
    public async Task AStringColumnGetsDatesAndTimesAsText()
    {
        await lake.CreateTableAsync("string");
        await using var sink = lake.Sink();
        await sink.WriteAsync(
            Row(("c", ConnectSchema.Date, ConnectInstant.FromDays(-1))), Row(("c", ConnectSchema.Time, new ConnectInstant(61_500))),
            Row(("c", ConnectSchema.Timestamp, new ConnectInstant(7))));
        Assert.Equal(["c=00:01:01.500", "c=1969-12-31", "c=1970-01-01T00:00:00.007Z"], await lake.RowsAsync());
    }

    [Fact]
    public async Task ANullIsNotReplacedWithTheSchemasDefault()
    {
        await using var sink = lake.Sink();
        await sink.WriteAsync(
            Row(("id", ConnectSchema.Int32, 0), ("city", ConnectSchema.String.Optional() with { Default = "Bern" }, null)));
        Assert.Equal(IdRows(1), await lake.RowsAsync());
    }

    [Fact]
    public async Task APartitionColumnThatIsMissingCreatesNoTable()
    {
        Assert.Throws<PluginSettingsException>(() => lake.Create("iceberg.tables.default-partition-by=week(at)"));
        await using var sink = lake.Sink("iceberg.tables.default-partition-by=day(at)");
        await Assert.ThrowsAsync<PermanentConnectException>(() => sink.WriteAsync(Row(("id", ConnectSchema.Int32, 0))));
        Assert.Empty(lake.Pointers);
    }

    // The hashes are those of the specification's appendix B.
    [Theory]
    [InlineData("bucket", int.MaxValue, "int", "22000000", "53A13C78")]
    [InlineData("bucket", int.MaxValue, "string", "69636562657267", "D9221F48")]
    [InlineData("truncate", 10, "int", "FFFFFFFF", "F6FFFFFF")]
    [InlineData("truncate", 1, "string", "F09F988041", "F09F9880")]
    [InlineData("month", 0, "date", "FFFFFFFF", "FFFFFFFF")]
    [InlineData("hour", 0, "timestamp", "FFFFFFFFFFFFFFFF", "FFFFFFFF")]
    public void PartitionTransformsFollowTheSpecification(string transform, int width, string type, string value, string expected) =>
        Assert.Equal(expected, Convert.ToHexString(
            new PartitionField(1000, "p", transform, width, 1, IcebergType.Parse(type)).Apply(Convert.FromHexString(value))!));

    [Theory]
    [InlineData("string", "616263", "6163")]
    [InlineData("string", "61ED9FBF61", "61EE8080")]
    [InlineData("string", "61F48FBFBF61", "62")]
    [InlineData("binary", "01FFFF", "02")]
    [InlineData("binary", "FFFFFF", "")]
    public void ATruncatedUpperBoundIsIncremented(string type, string value, string expected) =>
        Assert.Equal(
            expected, Convert.ToHexString(SingleValue.TruncateUpward(IcebergType.Parse(type).Kind, Convert.FromHexString(value), 2) ?? []));

    [Fact]
    public async Task DebeziumTransformRoutesChangesAsRows()
    {
        await using var transform = PluginHarness.Create<DebeziumTransform>(new() { ["cdc.target.pattern"] = "cdc.{db}_{table}" });
        const string Source = """ "ts_ms":9,"source":{"db":"shop","table":"Carts"} """;
        await using var sink =
            lake.Sink("iceberg.tables=", "iceberg.tables.dynamic-enabled=true", "iceberg.tables.route-field=_cdc.target");
        await sink.WriteAsync(transform.Apply(Event($$"""{"op":"d","before":{"id":4},{{Source}} }"""))!);
        Assert.Equal("_cdc:<op:string source:string target:string ts:long> id:long", lake.Columns("cdc.shop_carts"));
        Assert.Throws<ConnectDataException>(() => transform.Apply(Event($$"""{"op":"t",{{Source}} }""")));
    }
}
