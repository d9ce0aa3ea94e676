using System.Globalization;
using ActorBroker.Connect;
using ActorBroker.Connect.Data.Debezium;
using ActorBroker.Connectors.Iceberg.Format;
using static ActorBroker.Connectors.Tests.Iceberg.TestLake;

namespace ActorBroker.Connectors.Tests.Iceberg;

public sealed class IcebergWideningTests : IDisposable
{
    private const string Native = "iceberg.tables.debezium-types-enabled=true";

    private readonly TestLake lake = new();

    public void Dispose() => lake.Dispose();

    [Theory]
    [InlineData(true, "int 3", "decimal 7.25", "decimal(38, 2)", "3", "7.25")]
    [InlineData(true, "decimal 1.5", "decimal 1.125", "decimal(38, 3)", "1.5", "1.125")]
    [InlineData(true, "long 3", "double 0.5", "double", "3", "0.5")]
    [InlineData(true, "long 9007199254740993", "double 0.5", "decimal(38, 1)", "9007199254740993", "0.5")]
    [InlineData(true, "double 0.5", "long 9007199254740993", "decimal(38, 1)", "0.5", "9007199254740993")]
    [InlineData(true, "decimal 1.5", "double NaN", "string", "1.5", "NaN")]
    [InlineData(true, "int 1", "bool false", "int", "1", "0")]
    [InlineData(true, "bool true", "int 5", "int", "1", "5")]
    [InlineData(true, "int 7", "text 007", "string", "7", "007")]
    [InlineData(true, "text hi", "bytes gAE=", "binary", "aGk=", "gAE=")]
    [InlineData(true, "Date 1", "Timestamp 1500", "timestamp", "1970-01-02", "1970-01-01 00:00:01.5")]
    [InlineData(true, "Date 1", "text soon", "string", "1970-01-02", "soon")]
    [InlineData(true, "MicroTime 1000000", "MicroTime 360000000000", "string", "00:00:01", "100:00:00")]
    [InlineData(true, "MicroTime -1000000", "MicroTime 0", "string", "-00:00:01", "00:00:00")]
    [InlineData(false, "Date 1", "Timestamp 1500", "long", "1970-01-02", "1970-01-01 00:00:01.5")]
    [InlineData(false, "Timestamp 1000", "MicroTimestamp 1000001", "long", "1970-01-01 00:00:01", "1970-01-01 00:00:01.000001")]
    public async Task AMigrationKeepsOldAndNewValues(bool isNative, string before, string after, string type, string first, string second)
    {
        await using var sink = lake.Sink(Evolve, isNative ? Native : Evolve);
        await sink.WriteAsync(Cell(1, before), Cell(2, after));
        Assert.Equal($"c:{type}! id:int!", lake.Columns());

        await using var connector = lake.Create(Upsert);
        await using var copy = await connector.OpenCopyAsync(Cell(2, after), default);
        var rows = await copy.ReadAsync(default).SelectMany(static batch => batch).OrderBy(static row => row.Key[0]).ToListAsync();
        Assert.Equal([first, second], rows.Select(static row => row.Values![1]));
        var expected = await copy.ExpectAsync([Cell(1, before), Cell(2, after)], default);
        Assert.Equal([first, second], expected.Select(static row => row.Values![1]));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task AColumnOfRawTimesKeepsOneUnitAcrossRestarts(bool isOlderTable)
    {
        await (isOlderTable ? lake.CreateTableAsync("long") : Task.CompletedTask);
        await using var sink = lake.Sink(Evolve);
        await sink.WriteAsync(Cell(1, "Timestamp 8"));
        await sink.StopAsync();
        await sink.WriteAsync(Cell(2, "MicroTimestamp 8000"));
        Assert.Equal(["c=8 id=1", "c=8 id=2"], await lake.RowsAsync());
    }

    [Theory]
    [InlineData(1, "iceberg.tables.evolve-schema-enabled=false", "evolve-schema-enabled=true")]
    [InlineData(1, "iceberg.tables.max-rewrite-bytes=1", "raise iceberg.tables.max-rewrite-bytes")]
    [InlineData(1, "iceberg.tables.default-partition-by=day(c)", "partitioned")]
    [InlineData(0, Evolve, "services.version")]
    public async Task AColumnThatCannotBeWidenedIsNamedWithTheRemedy(int servicesVersion, string setting, string remedy)
    {
        lake.ServicesVersion = servicesVersion;
        await using var sink = lake.Sink(Evolve, Native, setting);
        var error = await Assert.ThrowsAsync<ConnectDataException>(() => sink.WriteAsync(Cell(1, "Date 0"), Cell(2, "Timestamp 1")));
        Assert.Matches($"column c .*{remedy}", error.Message);
        Assert.Equal(["c=1970-01-01T00:00:00 id=1"], await lake.RowsAsync());
    }

    [Fact]
    public async Task NumbersWithoutASchemaWidenAtEveryDepth()
    {
        await using var sink = lake.Sink(Evolve);
        await sink.WriteAsync(Event("""{"n":1,"l":[{"p":2}]}"""), Event("""{"n":1.5,"l":[{"p":0.25}]}"""));
        Assert.Equal("l:<element:<p:double>> n:double", lake.Columns());
        Assert.Equal("2", lake.Metadata()!.Head("main")!.Summary("total-records"));
    }

    [Theory]
    [InlineData("int 2", "text x")]
    [InlineData("text x", "int 2")]
    public async Task ARewriteLosesNoRowOfAConcurrentTask(string late, string early)
    {
        await using var first = lake.Sink(Evolve);
        await using var second = lake.Sink(Evolve);
        await first.WriteAsync(Cell(1, "int 1"));
        lake.NextSwap = async (_, swap) =>
        {
            await second.WriteAsync(Cell(2, early) with { Partition = 1 });
            return swap();
        };
        await first.WriteAsync(Cell(2, late));
        await first.WriteAsync();
        await first.WriteAsync();
        Assert.Equal(["c=1 id=1", "c=2 id=2", "c=x id=2"], await lake.RowsAsync());
        Assert.All(LiveFiles(lake.Metadata()), static file => Assert.Matches("-ab1.parquet$", $"{file[EntryIds.Path]}"));
    }

    [Fact]
    public async Task AnOutageDuringARewriteIsNotABadRecord()
    {
        await using var sink = lake.Sink(Evolve, "iceberg.tables.dead-letter-table=db.bad");
        await sink.WriteAsync(Cell(1, "int 1"));
        lake.NextSwap = static (_, _) => throw new RetriableConnectException("timeout");
        await sink.WriteAsync(Cell(2, "double 0.5"));
        Assert.Equal(["c=0.5 id=2", "c=1 id=1"], await lake.RowsAsync());
        Assert.Null(lake.Metadata("db.bad"));
    }

    /// <param name="value">A type and a value, separated by a space.</param>
    internal static ConnectRecord Cell(int id, string value)
    {
        var (type, text) = (value.Split(' ')[0], value.Split(' ')[1]);
        ConnectData data = type switch
        {
            "bool" => new(ConnectSchema.Boolean, bool.Parse(text)),
            "int" => new(ConnectSchema.Int32, int.Parse(text, CultureInfo.InvariantCulture)),
            "long" => new(ConnectSchema.Int64, long.Parse(text, CultureInfo.InvariantCulture)),
            "double" => new(ConnectSchema.Float64, double.Parse(text, CultureInfo.InvariantCulture)),
            "decimal" => new(ConnectSchema.Decimal(ConnectDecimal.Parse(text).Scale), ConnectDecimal.Parse(text)),
            "text" => new(ConnectSchema.String, text),
            "bytes" => new(ConnectSchema.Bytes, Convert.FromBase64String(text)),
            "Date" => new(ConnectSchema.Int32 with { Name = DebeziumNames.Date }, int.Parse(text, CultureInfo.InvariantCulture)),
            _ => new(ConnectSchema.Int64 with { Name = "io.debezium.time." + type }, long.Parse(text, CultureInfo.InvariantCulture)),
        };
        return Change(("id", ConnectSchema.Int32, id), ("c", data.Schema!, data.Value));
    }
}
