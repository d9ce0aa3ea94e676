using ActorBroker.Connect;

namespace ActorBroker.Connectors.Tests.Postgres;

public sealed class CdcTypeTests(CdcServer server) : CdcTestBase(server)
{
    /// <param name="columns">A line for each column: the type, a literal, the schema's short name, and the JSON without quotes.</param>
    [Theory]
    [InlineData("", """
        int8 | -9223372036854775808 | int64 | -9223372036854775808
        float8 | 0.30000000000000004 | float64 | 0.30000000000000004
        real | -Infinity | float32 | -Infinity
        numeric(40,1) | 17014118346046923173168730371588410572.7 | Decimal | f////////////////////w==
        numeric(3,-2) | 100 | Decimal | AQ==
        numeric | 2.50 | VariableScaleDecimal | {scale:1,value:GQ==}
        numeric(4,1) NOT NULL | NaN | Decimal | null
        price | 0.01 | Decimal | AQ==
        bit(9) | 100000010 | Bits | AgE=
        bytea | \x00ff | bytes | AP8=
        date | 0001-12-31 BC | Date | -719163
        time(3) | 24:00 | Time | 86400000
        timetz | 00:10:00.25+01:30 | ZonedTime | 22:40:00.25Z
        timestamp | infinity | MicroTimestamp | 9223372036854775807
        timestamp(3) | 1969-12-31 23:59:59.998 | Timestamp | -2
        timestamptz(2) | 10000-01-01 02:00+02 | ZonedTimestamp | +10000-01-01T00:00:00.00Z
        timestamptz | -infinity | ZonedTimestamp | -infinity
        interval | 1 month -1 second | MicroDuration | 2629799000000
        text[] | [2:5]={"a,}",NULL,"\\",é} | array | [a,},null,\\,é]
        numeric[] | {1} | array | [{scale:0,value:AQ==}]
        int[] | {{1},{2}} | array | null
        size[] | {big} | array | [big]
        hstore | k=>NULL | Json | {\k\:null}
        point | (0,2) | Point | {x:0.0,y:2.0,wkb:AQEAAAAAAAAAAAAAAAAAAAAAAABA,srid:null}
        """)]
    [InlineData("decimal.handling.mode=string time.precision.mode=isostring interval.handling.mode=string binary.handling.mode=hex", """
        numeric | Infinity | string | POSITIVE_INFINITY
        money | -1000.5 | string | -1000.50
        date | 2000-02-29 | IsoDate | 2000-02-29Z
        timestamp | 0100-01-02 03:04:05.6 BC | IsoTimestamp | -0099-01-02T03:04:05.6Z
        interval | 14 months -90.5 seconds | Interval | P1Y2M0DT0H-1M-30.5S
        bytea | \x00ff | string | 00ff
        """)]
    [InlineData("decimal.handling.mode=double time.precision.mode=connect hstore.handling.mode=map include.unknown.datatypes=true", """
        numeric | NaN | float64 | NaN
        timestamp | 1969-12-31 23:59:59.999999 | Timestamp | -1
        hstore | a=>1,b=>"=>" | map | {a:1,b:=>}
        pg_lsn | 0/1 | bytes | MC8x
        """)]
    public async Task Snapshot_and_stream_convert_values_alike(string settings, string columns)
    {
        Set(settings.Split(' ', StringSplitOptions.RemoveEmptyEntries));
        var cases = Array.ConvertAll(columns.Split('\n'), static line => line.Split(" | "));
        var insert = $"INSERT INTO w VALUES ({string.Join(',', cases.Select(static column => $"'{column[1]}'"))})";
        await SqlAsync("CREATE EXTENSION hstore; CREATE DOMAIN price AS numeric(6,2); CREATE TYPE size AS ENUM ('big');"
            + $"CREATE TABLE w ({string.Join(',', cases.Select(static (column, index) => $"c{index} {column[0]}"))}); {insert}");

        var read = Part(Assert.Single(await SnapshotAsync()), "after");
        var streamed = Part(Assert.Single(await ChangesAsync(insert)), "after");

        read.Schema.Validate(read);
        Assert.Equal(read, streamed);
        Assert.Equal(
            cases.Select(static column => (column[2], column[3])),
            read.Schema.Fields.Select(field => (field.Schema.ToString().Split('.')[^1], Json(new(field.Schema, read[field.Name])))));
    }

    [Fact]
    public async Task Unchanged_toast_values_have_a_placeholder_in_every_type_unless_the_identity_is_full()
    {
        (string Type, string Sql, string Placeholder)[] columns =
        [
            ("text", "repeat('x', 70000)", "?"), ("bytea", "repeat('x', 3000)::bytea", "Pw=="),
            ("hstore", "hstore('k', repeat('x', 3000))", @"{\?\:\?\}"), ("numeric", "repeat('9', 6000)::numeric", "{scale:0,value:Pw==}"),
            ("text[]", Fill("text 'a'"), "[?]"), ("int[]", Fill("1"), "[63]"), ("float8[]", Fill("1"), "[63.0]"),
            ("numeric(3,1)[]", Fill("1"), "[Pw==]"), ("uuid[]", Fill("md5('')::uuid"), "[d1457b72-c3fb-323a-a671-125aef3eab5d]"),
        ];
        Set("unavailable.value.placeholder=hex:3f");
        await SqlAsync("CREATE EXTENSION hstore; INSERT INTO t VALUES (1);" + string.Concat(columns.Select(static (column, index) =>
            $"ALTER TABLE t ADD c{index} {column.Type}, ALTER c{index} SET STORAGE EXTERNAL; UPDATE t SET c{index} = {column.Sql};")));
        var original = Part(Assert.Single(await SnapshotAsync()), "after");

        var updates = await ChangesAsync("UPDATE t SET v = 'a'; ALTER TABLE t REPLICA IDENTITY FULL; UPDATE t SET v = NULL");

        var placeholders = columns.Select(static (column, index) => $"c{index}:{column.Placeholder}");
        Assert.Equal($"{{id:1,v:a,{string.Join(',', placeholders)}}}", Json(Part(updates[0], "after")));
        Assert.Equal(original, Part(updates[1], "after"));

        static string Fill(string element) => $"array_fill({element}, '{{900}}')";
    }

    [Fact]
    public async Task Defaults_enter_the_schema_and_nulls_stay_null()
    {
        await SqlAsync(
            "CREATE TABLE d (a serial, b text DEFAULT 'it''s', c int DEFAULT -1, d timestamp DEFAULT now(), e int DEFAULT 1 + 1)");
        await SnapshotAsync();

        var row = Part(Assert.Single(await ChangesAsync("INSERT INTO d VALUES (1, NULL, NULL, NULL, NULL)")), "after");

        Assert.Equal([0, "it's", -1, 0L, null], row.Schema.Fields.Select(static field => field.Schema.Default));
        Assert.Equal("{a:1,b:null,c:null,d:null,e:null}", Json(row));
    }

    [Fact]
    public async Task A_new_enum_label_updates_the_schema()
    {
        await SqlAsync("CREATE TYPE size AS ENUM ('s'); CREATE TABLE e (v size)");
        await SnapshotAsync();
        await ChangesAsync("INSERT INTO e VALUES ('s')");
        await SqlAsync("ALTER TYPE size ADD VALUE 'xs' BEFORE 's'");

        var row = Part(Assert.Single(await ChangesAsync("INSERT INTO e VALUES ('xs')")), "after");

        Assert.Equal("xs,s", row.Schema.Fields[0].Schema.GetParameter("allowed"));
    }

    [Fact]
    public async Task Values_and_types_that_cannot_be_converted_are_reported_by_column()
    {
        Set("event.converting.failure.handling.mode=fail");
        await SqlAsync("CREATE TABLE n AS SELECT numeric 'NaN' amount, pg_lsn '0/1' place");

        Assert.Contains("public.n.amount", (await Assert.ThrowsAsync<ConnectDataException>(SnapshotAsync)).Message);
        Assert.Contains("public.n.place is omitted", Log);
    }
}
