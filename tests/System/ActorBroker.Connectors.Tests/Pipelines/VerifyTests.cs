using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Connectors.Tests.Matrix;
using ActorBroker.Harness.Servers;
using ActorBroker.Testing;

namespace ActorBroker.Connectors.Tests.Pipelines;

/// <summary>Copies the table t to the table copy, through PostgreSQL's CDC and the JDBC sink.</summary>
[Trait("Category", "Server")]
public sealed class VerifyTests(MatrixServers servers) : IClassFixture<MatrixServers>, IAsyncLifetime
{
    private const string Rows = """
        CREATE TABLE t (id int PRIMARY KEY, name text, n int DEFAULT 10);
        INSERT INTO t SELECT id, 'name ' || id, NULL FROM generate_series(1, 100) id
        """;

    private PostgresServer postgres = null!;
    private PipelineNode node = null!;
    private string database = "";

    public async Task InitializeAsync()
    {
        postgres = await servers.PostgresAsync();
        database = await postgres.CreateDatabaseAsync();
    }

    public async Task DisposeAsync()
    {
        await node.DisposeAsync();
        await SqlAsync("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE NOT active");
    }

    [Fact]
    public async Task Differences_in_a_copy_are_named_and_repaired_through_any_node()
    {
        await StartAsync(Rows, configure: options => options.Brokers = 2);
        for (var target = 0; target < 2; target++)
        {
            node.Target = target;
            await SqlAsync("UPDATE copy SET n = 10 WHERE id = 1; DELETE FROM copy WHERE id = 2; INSERT INTO copy VALUES (777)");

            Assert.Equal("copy changed 1 n; copy extra 777; copy missing 2; different", await VerifyAsync());
            Assert.EndsWith("; equal", await VerifyAsync(repair: true));
            Assert.Equal(await SqlAsync("SELECT * FROM t ORDER BY id"), await SqlAsync("SELECT * FROM copy ORDER BY id"));
        }
    }

    [Fact]
    public async Task A_change_that_the_log_lacks_differs_in_the_topic_too()
    {
        await StartAsync(Rows);
        await SqlAsync("ALTER TABLE t ALTER n TYPE bigint USING CASE id WHEN 5 THEN 1 END");

        Assert.Equal("copy changed 5 n; different; p.public.t changed 5 n", await VerifyAsync());
        await VerifyAsync(repair: true);
        Assert.Equal("equal", await VerifyAsync());
    }

    [Theory]
    [InlineData("false")]
    [InlineData("true")]
    public async Task Changes_in_flight_are_not_differences(string isExactlyOnce)
    {
        await StartAsync(Rows, configure: options => options.Config("connect.exactly-once-sources", isExactlyOnce));
        await SqlAsync("UPDATE copy SET name = 'planted' WHERE id = 100; CREATE TABLE done ()");
        var load = SqlAsync("""
            DO $$ DECLARE i int := 0; BEGIN WHILE NOT EXISTS (SELECT FROM done) LOOP
                i := i + 1; UPDATE t SET n = i WHERE id = i % 50; INSERT INTO t VALUES (1000 + i); DELETE FROM t WHERE id = 990 + i;
                COMMIT; PERFORM pg_sleep(0.005);
            END LOOP; END $$
            """);
        for (var round = 0; round < 4; round++)
        {
            Assert.Equal("copy changed 100 name; different", await VerifyAsync());
        }

        await SqlAsync("INSERT INTO done DEFAULT VALUES");
        await load;
    }

    [Theory]
    [InlineData("JsonConverter")]
    [InlineData("AvroConverter")]
    [InlineData("JsonSchemaConverter")]
    public async Task Every_type_equals_its_copy_and_NULL_stays_NULL(string converter)
    {
        await StartAsync(
            """
            CREATE TABLE t (id date, k numeric(5,2), a real, b float8, c numeric, d timestamptz, e timestamp, f time, g interval, h jsonb,
                i uuid, j bytea, l text[], m bit(9), o point, p bool, q char(4), large text, n int DEFAULT 10, PRIMARY KEY (id, k));
            ALTER TABLE t ALTER large SET STORAGE EXTERNAL;
            INSERT INTO t VALUES ('2024-05-06', 1.5, 0.1, 'NaN', 1.50, now(), now(), '01:02:03.5', '3 days', '{"b": 1.0, "a": "é"}',
                gen_random_uuid(), '\x00ff', '{a,"b c",NULL}', '000000101', '(1,2)', true, 'x', repeat('x', 9000), NULL)
            """,
            both: $"key.converter={converter} value.converter={converter}");
        await SqlAsync("UPDATE t SET p = false");

        Assert.Equal("equal", await VerifyAsync());
        Assert.Equal("1", (await SqlAsync("SELECT count(*) FROM copy WHERE n IS NULL")).Trim());
    }

    [Fact]
    public async Task JSON_without_schemas_is_read_with_the_tables_types()
    {
        await StartAsync(
            """
            CREATE TABLE t (z date, a int, r real, b bytea, price numeric(9,2), PRIMARY KEY (z, a));
            CREATE TABLE copy (LIKE t INCLUDING ALL); INSERT INTO t VALUES ('2024-05-06', 1, 0.1, 'x', 19.49)
            """,
            both: "key.converter.schemas.enable=false value.converter.schemas.enable=false value.converter.decimal.format=NUMERIC",
            source: "transforms=u transforms.u.type=ExtractNewRecordState transforms.u.add.fields=op,ts_ms",
            sink: "fields.whitelist=r,b,price");
        await SqlAsync("UPDATE copy SET price = 19");

        Assert.Equal("copy changed 2024-05-06,1 price; different", await VerifyAsync());
    }

    [Fact]
    public async Task Avro_accepts_a_new_required_column()
    {
        await StartAsync(Rows, both: "value.converter=AvroConverter");
        await SqlAsync("ALTER TABLE t ADD x int NOT NULL DEFAULT 1; ALTER TABLE t ALTER x DROP DEFAULT; UPDATE t SET x = id");

        Assert.Equal("equal", await VerifyAsync());
        Assert.Equal("5050", (await SqlAsync("SELECT sum(x) FROM copy")).Trim());
    }

    [Fact]
    public async Task Hidden_columns_stay_hidden_in_a_repair()
    {
        await StartAsync(Rows, source: "column.mask.with.3.chars=public.t.name column.exclude.list=public.t.n");
        await SqlAsync("DELETE FROM copy WHERE id = 2");

        Assert.Equal("copy missing 2; equal", await VerifyAsync(repair: true));
        Assert.Equal("2|***", (await SqlAsync("SELECT * FROM copy WHERE id = 2")).Trim());
    }

    [Fact]
    public async Task A_sink_that_is_behind_and_a_table_without_a_key_leave_the_result_incomplete()
    {
        await StartAsync(Rows, source: "table.include.list=public.t,public.heap");
        await node.SendAsync(HttpMethod.Put, "sink/pause");
        await Eventually.Holds(async () => await node.StatusAsync("sink") == "PAUSED");
        await SqlAsync("UPDATE t SET n = 1; CREATE TABLE heap (a int)");

        Assert.Matches("^incomplete; public.heap was not compared: it has no key.*; sink is behind", await VerifyAsync());
    }

    [Fact]
    public async Task A_repair_leaves_a_copy_alone_that_a_skipped_table_also_fills()
    {
        await StartAsync(Rows, source: "table.include.list=public.t,public.u", sink: "topics=p.public.t,p.public.u");
        await SqlAsync("CREATE TABLE u (id int); INSERT INTO copy VALUES (777)");

        Assert.Contains("public.t was not compared: it shares the table copy", await VerifyAsync(repair: true));
        Assert.Equal("101", (await SqlAsync("SELECT count(*) FROM copy")).Trim());
    }

    [Fact]
    public async Task A_repair_loses_no_row_of_a_copy_that_ignores_case()
    {
        await StartAsync("""
            CREATE EXTENSION citext; CREATE TABLE copy (id citext PRIMARY KEY);
            CREATE TABLE t (id text PRIMARY KEY); INSERT INTO t SELECT 'k' || id FROM generate_series(1, 600) id
            """);
        await SqlAsync("UPDATE copy SET id = upper(id)");

        Assert.EndsWith("; equal", await VerifyAsync(repair: true));
    }

    [Fact]
    public async Task The_copy_of_a_table_that_never_had_a_row_is_read()
    {
        await StartAsync("CREATE TABLE t (id int PRIMARY KEY); CREATE TABLE copy (LIKE t INCLUDING ALL)");
        await SqlAsync("INSERT INTO copy VALUES (7)");

        Assert.Equal("copy extra 7; different", await VerifyAsync());
    }

    [Fact]
    public async Task Events_from_before_a_new_primary_key_still_count()
    {
        await StartAsync(Rows);
        await SqlAsync("ALTER TABLE t DROP CONSTRAINT t_pkey, ADD PRIMARY KEY (id, name)");

        Assert.Equal("equal", await VerifyAsync());
    }

    [Fact]
    public async Task A_table_of_several_chunks_is_compared_on_disk()
    {
        await StartAsync(Rows.Replace("100", "21000"));
        await SqlAsync("DELETE FROM copy WHERE id = 10001");

        Assert.Equal("copy missing 10001; different", await VerifyAsync());
    }

    [Fact]
    public async Task The_caller_needs_its_own_permissions()
    {
        await StartAsync(Rows, user: "admin", configure: options => options.User("admin", "secret").User("bob", "secret")
            .Acl(new(new(AclResourceType.Topic, "connector:", AclPatternType.Prefixed), "User:bob", AclOperation.DescribeConfigs)));
        await SqlAsync("DELETE FROM copy WHERE id = 2");
        node.LogIn("bob");

        Assert.Matches("^incomplete[^;]*User:bob[^;]*p.public.t[^;]*$", await VerifyAsync());
        await node.Kafka.Admin.Acls.CreateAsync([new(new(AclResourceType.Topic, "p.public.t"), "User:bob", AclOperation.Read)]);
        await Eventually.Holds(async () => await VerifyAsync() == "copy missing 2; different");
        Assert.Contains("403", await node.SendAsync(HttpMethod.Post, "source/repair"));
    }

    private Task<string> SqlAsync(string script) => postgres.SqlAsync(database, script);

    private async Task StartAsync(
        string script, string both = "", string source = "", string sink = "", string? user = null,
        Action<TestKafkaOptions>? configure = null)
    {
        await SqlAsync(script);
        node = await PipelineNode.StartAsync(configure);
        if (user is not null)
        {
            node.LogIn(user);
        }

        await node.CreateAsync("source", PipelineNode.Parse($"""
            connector.class=PostgresConnector database.hostname=127.0.0.1 database.port={postgres.Port} database.user=postgres
            database.dbname={database} slot.name={database} topic.prefix=p table.include.list=public.t {both} {source}
            """));
        await node.CreateAsync("sink", PipelineNode.Parse($"""
            connector.class=JdbcSink connection.url=jdbc:postgresql://127.0.0.1:{postgres.Port}/{database}?user=postgres topics=p.public.t
            table.name.format=copy insert.mode=upsert pk.mode=record_key delete.enabled=true auto.create=true auto.evolve=true transforms=u
            transforms.u.type=ExtractNewRecordState transforms.u.delete.tombstone.handling.mode=tombstone {both} {sink}
            """));
        var first = await VerifyAsync();
        Assert.True(first == "equal", $"{first}\n{await node.StatusAsync("source")}\n{await node.StatusAsync("sink")}");
    }

    /// <summary>Returns the differences, warnings and result in alphabetical order.</summary>
    private async Task<string> VerifyAsync(bool repair = false)
    {
        var (method, verb) = repair ? (HttpMethod.Post, "repair") : (HttpMethod.Get, "verify");
        var lines = (await node.SendAsync(method, $"source/{verb}?sink=sink&wait_ms=60000")).Trim().Split('\n');
        var texts = lines.Select(line => JsonNode.Parse(line)!).Select(line => line["key"] is JsonObject key
            ? $"{line["target"]} {line["kind"]} {string.Join(',', key.Select(part => part.Value))} "
                + string.Join(',', line["columns"]!.AsArray())
            : $"{line["result"]} {line["message"]}");
        return string.Join("; ", texts.Select(text => text.Trim()).Where(text => text != "").Order(StringComparer.Ordinal));
    }
}
