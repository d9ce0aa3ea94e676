using ActorBroker.Connect;
using ActorBroker.Connect.Testing;
using ActorBroker.Connectors.Jdbc.Source;
using ActorBroker.Connectors.Postgres;
using ActorBroker.Harness.Servers;
using static ActorBroker.Connectors.Tests.Storage.SinkGroup;

namespace ActorBroker.Connectors.Tests.Matrix;

/// <summary>
/// What a source reads from a table with a column of each type. Row 1 is ordinary, row 2 extreme, and row 3 null. Row 4 has values
/// that are stored out of line, and with CDC a second version, in which only <c>revision</c> has changed.
/// </summary>
internal sealed record SourceSample(string Table, List<ConnectStruct> Rows)
{
    private const string LargeText = "(SELECT string_agg(md5(n::text), '') FROM generate_series(1, 100) n)";

    private static readonly Dictionary<string, string[]> Sources = new()
    {
        ["cdc"] = [],
        ["cdc_connect"] =
            ["time.precision.mode=connect", "decimal.handling.mode=double", "hstore.handling.mode=map", "interval.handling.mode=string"],
        ["cdc_text"] = ["time.precision.mode=isostring", "decimal.handling.mode=string", "binary.handling.mode=base64"],
        ["cdc_nanos"] = ["time.precision.mode=nanoseconds", "binary.handling.mode=hex"],
        ["jdbc"] = [],
    };

    private static readonly (string Name, string Type, string Ordinary, string Extreme, string? Large)[] Definitions =
    [
        ("flag", "boolean", "true", "false", null),
        ("small", "smallint", "7", "-32768", null),
        ("big", "bigint", "9007199254740993", "-9223372036854775808", null),
        ("single", "real", "0.5", "-1e30", null),
        ("ratio", "float8", "0.1", "-1e300", null),
        ("price", "numeric(9,2)", "19.99", "-1234567.89", null),
        ("amount", "numeric", "19.99", "-12345678901.125", null),
        ("tiny", "numeric(50,40)", "1.5", "-0.25", null),
        ("note", "text", "'（note）'", "'👍 \"quoted\" \\'", LargeText),
        ("raw", "bytea", @"'\x00ff10'", @"'\xfbff'", LargeText + "::bytea"),
        ("day", "date", "'2024-05-06'", "'1969-12-31'", null),
        ("clock", "time", "'12:34:56.789'", "'23:59:59.999'", null),
        ("zoned_clock", "timetz", "'12:34:56+00'", "'00:00:00+00'", null),
        ("stamp", "timestamp", "'2024-05-06 23:30:00.123'", "'1931-12-31 23:59:59.999'", null),
        ("stamp_ms", "timestamp(3)", "'2024-05-06 00:30:00.123'", "'1969-12-31 23:59:59.999'", null),
        ("instant", "timestamptz", "'2024-05-06 23:30:00.123+02'", "'1969-12-31 23:59:59.999+00'", null),
        ("span", "interval", "'26:03:04.5'", "'-00:00:01'", null),
        ("uid", "uuid", "'0a0b0c0d-0000-4000-8000-00000000000f'", "'ffffffff-ffff-ffff-ffff-ffffffffffff'", null),
        ("doc", "jsonb", """'{"a": [1, null]}'""", "'\"é\"'", $"to_jsonb({LargeText})"),
        ("feeling", "mood", "'glad'", "'calm'", null),
        ("mask", "bit(12)", "B'100000000011'", "B'000000000001'", null),
        ("address", "inet", "'192.0.2.1'", "'2001:db8::/32'", null),
        ("tags", "hstore", "'size=>L'", """'"a\"b"=>"é", k=>""'""", $"hstore('k', {LargeText})"),
        ("words", "text[]", "'{a,b}'", """'{"x,\"y"}'""", $"ARRAY[{LargeText}]"),
        ("counts", "int[]", "'{1,2}'", "'{-1}'", "array_fill(1, '{600}')"),
        ("switches", "boolean[]", "'{t,f}'", "array_fill(true, '{28}')", "array_fill(false, '{2400}')"),
        ("days", "date[]", "'{2024-05-06}'", "'{1969-12-31}'", "array_fill(date '2024-05-06', '{600}')"),
        ("spot", "point", "'(1.5,2)'", "'(-1,0)'", null),
        ("ring", "circle", "'<(1,2),3>'", "'<(0,0),0.5>'", null),
        ("rings", "circle[]", """'{"<(1,2),3>"}'""", """'{"<(0,0),0>"}'""", "array_fill(circle '<(1,2),3>', '{100}')"),
        ("frame", "box", "'(3,4),(1,2)'", "'(0,0),(-1,-1)'", null),
        ("route", "path", "'[(0,0),(1,2)]'", "'((0,0),(1,2),(3,0))'", null),
        ("area", "polygon", "'((0,0),(1,0),(0,1))'", "'((0,0),(2,0),(2,2),(0,2))'",
            "(SELECT string_agg(point(n, n * n)::text, ',') FROM generate_series(1, 200) n)::polygon"),
    ];

    public static TheoryData<string> Names => [.. Sources.Keys];

    public static IEnumerable<string> Columns => Definitions.Select(static column => column.Name);

    public static IEnumerable<string> LargeColumns => from column in Definitions where column.Large is not null select column.Name;

    public static async Task<SourceSample> CaptureAsync(PostgresServer server, string source)
    {
        await server.SqlAsync("postgres", $"""
            CREATE TABLE {source} (id int PRIMARY KEY, revision int, {List(static column => $"{column.Name} {column.Type}")});
            ALTER TABLE {source} {string.Join(", ", LargeColumns.Select(static name => $"ALTER {name} SET STORAGE EXTERNAL"))};
            INSERT INTO {source} VALUES (1, 1, {List(static column => column.Ordinary)});
            INSERT INTO {source} VALUES (2, 1, {List(static column => column.Extreme)});
            INSERT INTO {source} VALUES (3, 1);
            INSERT INTO {source} VALUES (4, 1, {List(static column => column.Large ?? "NULL")});
            """);
        await using var harness = new SourceHarness(() => source == "jdbc"
            ? PluginHarness.Create<JdbcSourceConnector>(Settings(
                $"connection.url=jdbc:postgresql://127.0.0.1:{server.Port}/postgres?user=postgres", "mode=bulk", "topic.prefix=p",
                $"query=SELECT * FROM {source} ORDER BY id"))
            : PluginHarness.Create<PostgresCdcConnector>(Settings(
            [
                "database.hostname=127.0.0.1", $"database.port={server.Port}", "database.user=postgres", "database.dbname=postgres",
                "topic.prefix=p", $"slot.name={source}", $"publication.name={source}", "publication.autocreate.mode=filtered",
                $"table.include.list=public.{source}", "slot.drop.on.stop=true", .. Sources[source],
            ])));
        var values = (await harness.ReadAsync(4)).Select(static record => (ConnectStruct)record.Value.Value!).ToList();
        if (source == "jdbc")
        {
            return new(source, values);
        }

        await harness.CommitAsync();
        await server.SqlAsync("postgres", $"UPDATE {source} SET revision = 2 WHERE id = 4");
        values.Add((ConnectStruct)(await harness.ReadAsync(1))[0].Value.Value!);
        return new(source, values.ConvertAll(static envelope => (ConnectStruct)envelope["after"]!));

        static string List(Func<(string Name, string Type, string Ordinary, string Extreme, string? Large), string> part) =>
            string.Join(", ", Definitions.Select(part));
    }
}
