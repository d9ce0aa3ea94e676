using ActorBroker.Connect;
using ActorBroker.Connectors.Jdbc.Databases;
using ActorBroker.Connectors.Jdbc.Source;

namespace ActorBroker.Connectors.Tests.Jdbc;

[Trait("Category", "Server")]
public sealed class JdbcPostgresTests(PostgresTestDatabase database) : JdbcSourceTests(database), IClassFixture<PostgresTestDatabase>
{
    [Theory]
    [InlineData("", "30s")]
    [InlineData("&options=-c%20idle_in_transaction_session_timeout%3D2min", "2min")]
    public async Task The_server_ends_the_transaction_of_a_frozen_sink(string parameters, string timeout)
    {
        await SqlAsync("CREATE TABLE @t (id INT, name TEXT, idle TEXT DEFAULT current_setting('idle_in_transaction_session_timeout'))");
        await using var sink = Sink($"connection.url={Database.Url}{parameters}");
        await sink.WriteAsync(Row(1, "a"));
        Assert.Equal(timeout, await SqlAsync("SELECT idle FROM @t"));
    }

    [Theory]
    [InlineData(ByTimestamp)]
    [InlineData("mode=incrementing")]
    public async Task A_transaction_that_commits_late_is_not_skipped(string mode)
    {
        await SqlAsync("CREATE TABLE @t (id SERIAL, ts TIMESTAMPTZ NOT NULL DEFAULT now())");
        await using var late = await Database.OpenAsync($"BEGIN; INSERT INTO {Table} DEFAULT VALUES");
        await SqlAsync("INSERT INTO @t DEFAULT VALUES");
        Assert.Equal(2, ValueOf(await ReadFirstAsync($"{mode}|wait.for.open.transactions=false"))["id"]);

        var time = new DelayCountingTime();
        Context = new() { Time = time };
        await using var source = Source(mode);
        var ids = ReadIdsAsync(source, 2);
        await Eventually.Holds(() => time.Delays >= 3);
        await TestDatabase.RunAsync(late, "COMMIT");
        Assert.Equal("1 2", await ids);
    }

    [Theory]
    [InlineData("BEGIN READ ONLY; SELECT * FROM @t")]
    [InlineData("BEGIN; INSERT INTO @t_other DEFAULT VALUES")]
    public async Task A_transaction_that_holds_no_id_of_the_table_delays_no_row(string transaction)
    {
        await SqlAsync("CREATE TABLE @t (id SERIAL); CREATE TABLE @t_other (id SERIAL); INSERT INTO @t DEFAULT VALUES");
        await using var open = await Database.OpenAsync(transaction.Replace("@t", Table));
        await using var source = Source("mode=incrementing");
        Assert.Equal("1", await ReadIdsAsync(source, 1));
        await SqlAsync("INSERT INTO @t DEFAULT VALUES");
        Assert.Equal("2", await ReadIdsAsync(source, 1));
    }

    [Theory]
    [InlineData("@t_id_seq")]
    [InlineData("@t_shared")]
    public async Task A_transaction_that_has_only_taken_an_id_is_not_skipped(string sequence)
    {
        await SqlAsync("CREATE TABLE @t (id SERIAL); CREATE SEQUENCE @t_shared");
        await using var late = await Database.OpenAsync($"BEGIN; SELECT nextval('{sequence.Replace("@t", Table)}')");
        await SqlAsync($"INSERT INTO @t VALUES (nextval('{sequence}'))");
        var time = new DelayCountingTime();
        Context = new() { Time = time };
        await using var source = Source("mode=incrementing");
        var ids = ReadIdsAsync(source, 2);
        await Eventually.Holds(() => time.Delays >= 3);
        await TestDatabase.RunAsync(late, $"INSERT INTO {Table} VALUES (1); COMMIT");
        Assert.Equal("1 2", await ids);
    }

    [Fact]
    public async Task A_row_whose_error_closes_the_connection_is_found_and_skipped()
    {
        await SqlAsync("""
            CREATE FUNCTION @t_check(name text) RETURNS bool LANGUAGE plpgsql AS
            $$ BEGIN IF name = 'bad' THEN RAISE 'cannot parse' USING ERRCODE = 'XX000'; END IF; RETURN true; END $$;
            CREATE TABLE @t (id int, name text CHECK (@t_check(name)))
            """);
        await using var sink = Sink(tolerant: true);
        await sink.WriteAsync(Row(1, "a"), Row(2, "bad"), Row(3, "c"));
        Assert.Equal("1|a;3|c", await RowsAsync());
        Assert.Matches($"{Table}.*cannot parse", Assert.Single(sink.DeadLetters).Cause.Message);
    }

    [Theory]
    [InlineData("ROW")]
    [InlineData("STATEMENT")]
    public async Task An_internal_error_for_every_row_is_an_outage(string level)
    {
        await using var sink = Sink("auto.create=true", tolerant: true);
        await sink.WriteAsync(Row(1, "a"));
        await SqlAsync($"""
            CREATE FUNCTION @t_fail() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE USING ERRCODE = 'XX000'; END $$;
            CREATE TRIGGER broken BEFORE INSERT ON @t FOR EACH {level} EXECUTE FUNCTION @t_fail()
            """);

        await Assert.ThrowsAsync<RetriableConnectException>(() => sink.WriteAsync(Row(2, "b"), Row(3, "c")));
        await SqlAsync("DROP TRIGGER broken ON @t");
        await sink.WriteAsync();

        Assert.Equal("1|a;2|b;3|c", await RowsAsync());
        Assert.Empty(sink.DeadLetters);
    }

    [Fact]
    public async Task A_new_column_does_not_queue_behind_a_long_reader()
    {
        await SqlAsync("CREATE TABLE @t (id int)");
        await using var reader = await Database.OpenAsync($"BEGIN; SELECT FROM {Table}");
        await using var sink = Sink("auto.evolve=true");

        await Assert.ThrowsAsync<RetriableConnectException>(() => sink.WriteAsync(Row(1, "a")).WaitAsync(Eventually.Deadline));
    }

    [Fact]
    public async Task Each_batch_is_a_statement_so_that_statement_timeout_does_not_limit_the_table()
    {
        await using var source = Source("batch.max.rows=2|query=SELECT statement_timestamp()::text AS id FROM generate_series(1, 6)");
        Assert.Equal([2, 2, 2], (await source.ReadAsync(6)).CountBy(Json).Select(static statement => statement.Value));
    }

    [Fact]
    public async Task The_window_ends_at_the_resolution_of_the_column()
    {
        await SqlAsync("CREATE TABLE @t (ts TIMESTAMP(0) NOT NULL)");
        var options = ((JdbcSourceConnector)SourceConnector(ByTimestamp)).Options;
        await using var sql = SqlDatabase.Create(options, Context, isSource: true);
        await sql.OpenAsync(default);
        var query = new TableQuery(options, sql, new(options, sql), new(null, Table));
        await query.DescribeAsync(default);
        await using var command = query.CreateCommand(default, horizon: 1_400_000, null);
        Assert.Equal("1970-01-01 00:00:01", command.Parameters[0].Value);
    }

    [Fact]
    public async Task The_source_reads_every_type_and_never_narrows_an_unknown_precision()
    {
        await SqlAsync("""
            CREATE TYPE @t_mood AS ENUM ('ok');
            CREATE TABLE @t AS SELECT
                1::int2 a, 0.1::real b, true c, '\x00ff'::bytea d, '24:00'::time e, '1970-01-01 02:00+02'::timestamptz f,
                '{1,2}'::int[] g, '[1]'::jsonb h, 'ok'::@t_mood i, '0001-12-31 BC'::date j, 'infinity'::timestamp k, 900::numeric(1,-2) l,
                123456789012345678901234567890.5::numeric z
            """);
        var record = await ReadFirstAsync("numeric.mapping=best_fit");
        Assert.Equal("int16 float32 boolean bytes Time Timestamp string string string Date Timestamp int16 Decimal", Types(record));
        Assert.StartsWith(
            """{"a":1,"b":0.1,"c":true,"d":"AP8=","e":86400000,"f":0,"g":"{1,2}","h":"[1]","i":"ok","j":-719163,"k":9223372036854775807,"""
                + "\"l\":900,\"z\":123456789012345678901234567890.50",
            Json(record));
    }

    [Theory]
    [InlineData("uuid", "data.Uuid", "11111111-2222-3333-4444-555555555555", "11111111-2222-3333-4444-555555555555")]
    [InlineData("jsonb", "data.Json", """{"a":[1]}""", """{"a": [1]}""")]
    [InlineData("timestamptz", "time.ZonedTimestamp", "2021-03-04T05:06:07.000008Z", "2021-03-04 06:06:07.000008+01")]
    [InlineData("timestamptz", "time.ZonedTimestamp", "-infinity", "-infinity")]
    [InlineData("timestamptz", "time.ZonedTimestamp", "-0043-03-15T00:00:00Z", "0044-03-15 00:00+00 BC")]
    [InlineData("timetz", "time.ZonedTime", "05:06:07Z", "05:06:07+00")]
    [InlineData("timestamp", "time.MicroTimestamp", long.MaxValue, "infinity")]
    [InlineData("timestamp(3)", "time.Timestamp", 253402300800000L, "10000-01-01")]
    [InlineData("date", "time.Date", int.MinValue, "-infinity")]
    [InlineData("interval", "time.MicroDuration", -90_000_000_001L, "-25:00:00.000001")]
    [InlineData("bit(12)", "data.Bits", new byte[] { 1, 4 }, "010000000001")]
    [InlineData("char(4)", "", "abc", "abc")]
    [InlineData("money", "", "1.25", "1.25")]
    [InlineData("inet", "", "10.0.0.0/8", "10.0.0.0/8")]
    [InlineData("text[]", "", new[] { "a,\"\\", null, "NULL" }, """{"a,\"\\",NULL,"NULL"}""")]
    public async Task Debezium_values_land_in_existing_columns(string type, string name, object value, string expected)
    {
        await SqlAsync($"CREATE TABLE @t (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, v {type})");
        var schema = value switch
        {
            int => ConnectSchema.Int32,
            long => ConnectSchema.Int64,
            byte[] => ConnectSchema.Bytes.WithParameter("length", "12"),
            string[] => ConnectSchema.Array(ConnectSchema.String.Optional()),
            _ => ConnectSchema.String,
        };
        await using var sink = Sink(Upsert);
        await sink.WriteAsync(Fields(("v", Debezium(schema, name), value)));
        Assert.Equal("1", await SqlAsync($"SELECT id FROM @t WHERE v = '{expected}'"));
    }

    [Fact]
    public async Task Placeholders_of_other_types_keep_the_stored_values()
    {
        await SqlAsync("CREATE TABLE @t (id int PRIMARY KEY, a jsonb, b bytea, c int[], d uuid[], e numeric); "
            + "INSERT INTO @t VALUES (1, '2', 'b', '{3}', '{}', 4)");
        var bytes = "__debezium_unavailable_value"u8.ToArray();
        await using var sink = Sink(Upsert);
        await sink.WriteAsync(Fields(
            ("a", ConnectSchema.String, "__debezium_unavailable_value"),
            ("b", ConnectSchema.Bytes, bytes),
            ("c", ConnectSchema.Array(ConnectSchema.Int32), Array.ConvertAll(bytes, static object (octet) => (int)octet)),
            ("d", ConnectSchema.Array(ConnectSchema.String), new[] { "b68a35a7-17ad-35b3-af2a-ae46edb4545a" }),
            ("e", ConnectSchema.Decimal(2), ConnectDecimal.FromBytes(bytes, 2))));
        Assert.Equal("(1,2,b,{3},{},4)", await SqlAsync("SELECT t::text FROM @t t"));
    }

    [Fact]
    public async Task A_URL_with_several_hosts_uses_the_primary_that_responds()
    {
        var url = Database.Url.Replace("//", $"//127.0.0.1:{FreePorts.One()},");
        Assert.Equal("""{"a":1}""", Json(await ReadFirstAsync($"connection.url={url}&targetServerType=primary|query=SELECT 1 a")));
    }

    [Fact]
    public async Task Overlong_text_NUL_and_deferred_violations_are_bad_rows()
    {
        await SqlAsync("CREATE DOMAIN @t_d varchar(2); CREATE TABLE @t (id int UNIQUE DEFERRABLE INITIALLY DEFERRED, name @t_d)");
        await using var sink = Sink($"quote.sql.identifiers=never|table.name.format=PUBLIC.{Table.ToUpperInvariant()}", tolerant: true);
        await sink.WriteAsync(Row(1, "a"), Row(1, "b"));
        await sink.WriteAsync(Row(2, "abc"), Row(3, "\0"), Row(4, "\ud800"));
        Assert.Equal("1|a;4|\ufffd", await RowsAsync());
        Assert.Equal(3, sink.DeadLetters.Count);
    }

    [Fact]
    public async Task Tasks_can_create_the_same_tables_concurrently()
    {
        await Task.WhenAll(Enumerable.Range(0, 4).Select(async id =>
        {
            await using var sink = Sink("auto.create=true|offsets.table=@t_offsets");
            await sink.WriteAsync(Row(id, "a") with { Partition = id });
        }));
        Assert.Equal("4", await SqlAsync("SELECT count(*) FROM @t"));
    }

    [Fact]
    public async Task Tables_that_would_share_a_topic_are_rejected()
    {
        await SqlAsync("CREATE TABLE @t (id int); CREATE SCHEMA s_@t; CREATE TABLE s_@t.@t AS SELECT 7 id");
        Assert.Contains("share a topic", await ValidationErrorAsync(""));
        Assert.Equal(7, ValueOf(await ReadFirstAsync(@"schema.pattern=s\_%"))["id"]);
    }

    [Fact]
    public async Task TLS_and_the_password_are_verified()
    {
        await SqlAsync("CREATE USER @t PASSWORD 'a;b'");
        var untrusted = $"connection.url={Database.Url}&user=@t&ssl=true|connection.password=a;b|"
            + "query=SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()";
        var trusted = $"{untrusted}|connection.sslrootcert={Database.Certificates.RootFile}";
        Assert.Equal("""{"ssl":true}""", Json(await ReadFirstAsync(trusted)));
        const string Bound = "connection.channelBinding=require|connection.gssEncMode=disable";
        Assert.Equal("""{"ssl":true}""", Json(await ReadFirstAsync($"{trusted}|{Bound}")));
        Assert.StartsWith("connection.url: Failed", await ValidationErrorAsync($"{untrusted}|{Bound}|connection.sslmode=disable"));
        Assert.Contains("SSL", await ValidationErrorAsync(untrusted));
        Assert.Contains("password", await ValidationErrorAsync($"{trusted}|connection.password="));
    }

    /// <summary>Counts the delays between polls.</summary>
    private sealed class DelayCountingTime : TimeProvider
    {
        private int delays;

        public int Delays => Volatile.Read(ref delays);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Interlocked.Increment(ref delays);
            return base.CreateTimer(callback, state, dueTime, period);
        }
    }
}
