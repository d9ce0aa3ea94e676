using ActorBroker.Connect;

namespace ActorBroker.Connectors.Tests.Jdbc;

/// <summary>What the sink does on every database.</summary>
public abstract class JdbcSinkTests(TestDatabase database) : JdbcTestBase(database)
{
    protected Task<string> RowsAsync() => SqlAsync("SELECT * FROM @t ORDER BY 1");

    [Fact]
    public async Task Upserts_and_deletes_of_one_key_apply_in_order()
    {
        await using var sink = Sink($"{Upsert}|auto.create=true|delete.enabled=true");
        await sink.WriteAsync(Tombstone(9), Row(1, "a"), Row(2, "b"), Row(1, "c"), Tombstone(2), Row(2, "d"), Row(3, "e"), Tombstone(3));
        Assert.Equal("1|c;2|d", await RowsAsync());
        await sink.WriteAsync(Row(2, null));
        Assert.Equal("1|c;2|null", await RowsAsync());
    }

    [Fact]
    public async Task A_numeric_key_deletes_only_the_same_text()
    {
        await SqlAsync("CREATE TABLE @t (id VARCHAR(9) PRIMARY KEY); INSERT INTO @t VALUES ('007'), ('7'), ('a')");
        await using var sink = Sink($"{Upsert}|delete.enabled=true");
        await sink.WriteAsync(Tombstone(7), Tombstone(0), Tombstone(0) with { Key = new(ConnectSchema.Float64, 0.0) });
        Assert.Equal("007;a", await RowsAsync());
    }

    [Fact]
    public async Task A_text_key_deletes_only_the_same_number()
    {
        await SqlAsync("CREATE TABLE @t (id INT PRIMARY KEY); INSERT INTO @t VALUES (0), (7), (8)");
        await using var sink = Sink($"{Upsert}|delete.enabled=true", tolerant: true);
        await sink.WriteAsync([.. "a 7-b 8".Split(' ').Select(key => Tombstone(0) with { Key = key })]);
        Assert.Equal("0;7", await RowsAsync());
    }

    [Fact]
    public async Task Update_mode_changes_only_existing_rows()
    {
        await SqlAsync("CREATE TABLE @t (id INT, name TEXT); INSERT INTO @t VALUES (1, 'a')");
        await using var sink = Sink("insert.mode=update|pk.mode=record_value|pk.fields=id");
        await sink.WriteAsync(Row(1, "b"), Row(2, "c"), Row(1, "d"));
        Assert.Equal("1|d", await RowsAsync());
    }

    [Fact]
    public async Task A_table_of_key_columns_only_accepts_repeats()
    {
        await using var sink = Sink("insert.mode=upsert|pk.mode=record_value|auto.create=true|batch.size=1");
        await sink.WriteAsync(Row(1, "a"), Row(1, "a"), Row(1, "A"));
        Assert.Equal("2", await SqlAsync("SELECT count(*) FROM @t"));
    }

    [Fact]
    public async Task Kafka_coordinates_make_a_replay_harmless()
    {
        await using var sink = Sink("insert.mode=upsert|pk.mode=kafka|auto.create=true|fields.whitelist=name");
        await sink.WriteAsync(Row(1, "a") with { Partition = 2, Offset = 7 });
        await sink.StopAsync();
        await sink.WriteAsync();
        Assert.Equal($"{Table}|2|7|a", await SqlAsync("SELECT * FROM @t WHERE __connect_offset = 7"));
    }

    [Fact]
    public async Task A_missing_table_or_unique_key_fails_the_task_and_not_the_records()
    {
        await using var sink = Sink(Upsert, tolerant: true);
        Assert.Contains("auto.create", (await Assert.ThrowsAsync<InvalidOperationException>(() => sink.WriteAsync(Row(1, "a")))).Message);
        await SqlAsync("CREATE TABLE @t (id INT, name TEXT)");
        Assert.Contains("unique index on (id)", (await Assert.ThrowsAsync<InvalidOperationException>(() => sink.WriteAsync())).Message);
        Assert.Empty(sink.DeadLetters);
    }

    [Fact]
    public async Task An_upsert_never_overwrites_another_row_through_a_second_unique_key()
    {
        await SqlAsync("CREATE TABLE @t (id INT PRIMARY KEY, name VARCHAR(9) UNIQUE)");
        await using var sink = Sink(Upsert, tolerant: true);
        await sink.WriteAsync(Row(1, "a"), Row(1, "a"), Row(2, "a"), Row(3, "b"), Row(3, "c"));
        Assert.Equal("1|a;3|c", await RowsAsync());
        Assert.Equal(2, Assert.Single(sink.DeadLetters).Record.Offset);
    }

    [Fact]
    public async Task Bad_rows_are_reported_and_without_tolerance_only_the_earlier_rows_are_written()
    {
        await SqlAsync("CREATE TABLE @t (id INT CHECK (id < 9), name TEXT NOT NULL)");
        ConnectRecord[] records = [Row(1, "a"), Row(2, null), Row(3, "c"), Row(99, "d"), Row(5, "e")];
        await using var strict = Sink("trim.sensitive.log=true");
        Assert.Null((await Assert.ThrowsAsync<ConnectDataException>(() => strict.WriteAsync(records))).InnerException);
        Assert.Equal("1|a", await RowsAsync());

        await SqlAsync("DELETE FROM @t");
        await using var sink = Sink(tolerant: true);
        await sink.WriteAsync([.. records, Tombstone(1), Fields(("other", ConnectSchema.Int32, 1))]);
        Assert.Equal("1|a;3|c;5|e", await RowsAsync());
        Assert.Equal([1, 3, 5, 6], sink.DeadLetters.Select(static letter => letter.Record.Offset).Order());
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task An_outage_is_retried_and_makes_no_dead_letters()
    {
        await using var sink = Sink($"{Upsert}|auto.create=true|max.retries=1", tolerant: true);
        await using var source = Source("mode=incrementing|incrementing.column.name=id");
        await sink.WriteAsync(Row(1, "a"));
        Assert.Equal("1", await ReadIdsAsync(source, 1));
        var restore = await Database.InterruptAsync();
        var first = await Record.ExceptionAsync(() => sink.WriteAsync(Row(2, "b")));
        var second = await Record.ExceptionAsync(() => sink.WriteAsync());
        await restore();

        Assert.IsType<RetriableConnectException>(first);
        Assert.Contains("max.retries", Assert.IsType<IOException>(second).Message);
        await sink.WriteAsync();
        Assert.Equal("2", await ReadIdsAsync(source, 1));
        Assert.Empty(sink.DeadLetters);
    }

    [Fact]
    public async Task An_offsets_table_prevents_duplicates_until_the_offsets_are_reset()
    {
        const string ExactlyOnce = "auto.create=true|offsets.table=@t_offsets";
        await using var zombie = Sink(ExactlyOnce);
        await using var successor = Sink(ExactlyOnce);
        await zombie.WriteAsync(Row(1, "a"));
        await successor.WriteAsync(Row(1, "a"), Row(2, "b"));
        await Task.WhenAll(zombie.WriteAsync(Row(2, "b"), Row(3, "c")), successor.WriteAsync(Row(3, "c")));
        Assert.Equal("1|a;2|b;3|c", await RowsAsync());

        await successor.StopAsync();
        await using var connector = SinkConnector(ExactlyOnce);
        await connector.AlterOffsetsAsync(new Dictionary<SinkPartition, long?> { [new(Table, 0)] = null }, default);
        await successor.WriteAsync();
        Assert.Equal("6", await SqlAsync("SELECT count(*) FROM @t"));
    }

    [Fact]
    public async Task An_earlier_releases_offsets_table_gains_the_position_column()
    {
        await SqlAsync("CREATE TABLE @t_offsets (connector VARCHAR(255), topic VARCHAR(255), kafka_partition INT, next_offset BIGINT, "
            + "PRIMARY KEY (connector, topic, kafka_partition))");
        await using var sink = Sink("auto.create=true|offsets.table=@t_offsets");
        await sink.WriteAsync(Row(1, "a"));
        Assert.StartsWith("1|1@", await SqlAsync("SELECT next_offset, log_position FROM @t_offsets"));
    }

    [Fact]
    public async Task Evolution_adds_columns_and_gives_older_rows_their_defaults()
    {
        await using var sink = Sink("auto.create=true|auto.evolve=true", tolerant: true);
        await sink.WriteAsync(
            Row(1, "a"),
            Fields(("ID", ConnectSchema.Int32, 2), ("x", ConnectSchema.Int64.Optional(), 3L),
                ("y", ConnectSchema.Int32 with { Default = 4 }, 5)),
            Fields(("id", ConnectSchema.Int32, 3), ("z", ConnectSchema.Int32, 1)));
        Assert.Equal("1|a|null|4|null;2|null|3|5|null;3|null|null|4|1", await RowsAsync());
        Assert.Empty(sink.DeadLetters);
    }

    [Fact]
    public async Task Columns_that_change_under_a_running_task_are_noticed()
    {
        await using var sink = Sink("auto.create=true|replace.null.with.default=false");
        await sink.WriteAsync(Row(1, "a"));
        await SqlAsync("ALTER TABLE @t ADD x INT; ALTER TABLE @t ADD y INT");
        var withDefault = ConnectSchema.Int32.Optional() with { Default = 4 };
        await sink.WriteAsync(Fields(("id", ConnectSchema.Int32, 2), ("x", withDefault, 3), ("y", withDefault, null)));
        Assert.Equal("1|a|null|null;2|null|3|null", await RowsAsync());
    }

    [Fact]
    public async Task Names_values_and_defaults_are_never_SQL()
    {
        const string Odd = "é\"`'; ? @p0 $1) --\\";
        var text = ConnectSchema.String with { Default = Odd };
        await using var sink = Sink($"{Upsert}|auto.create=true");
        await sink.WriteAsync(Fields((Odd, text, Odd + "😀")) with { Topic = Table + Odd });
        await SqlAsync($"INSERT INTO \"@t{Odd.Replace("\"", "\"\"")}\" (id) VALUES (2)");
        await using var source = Source($"table.whitelist=@t{Odd}|mode=incrementing|incrementing.column.name=id");
        Assert.Equal([Odd + "😀", Odd], (await source.ReadAsync(2)).Select(static record => ValueOf(record)[Odd]));
    }

    [Fact]
    public async Task Schemaless_JSON_goes_into_an_existing_table()
    {
        await SqlAsync($"CREATE TABLE @t (id INT PRIMARY KEY, a {Database.Timestamp}, b {Database.Blob}, c JSON, d BOOLEAN)");
        await using var sink = Sink("insert.mode=upsert|pk.mode=record_value|pk.fields=id", tolerant: true);
        ConnectMap[] values =
        [
            new() { ["id"] = 1L, ["a"] = "2024-02-29T13:00:00+02:00", ["b"] = "AP8=", ["c"] = new ConnectMap { ["k"] = 1L }, ["d"] = true },
            new() { ["a"] = 1500L, ["id"] = "2" },
            new() { ["id"] = 3L, ["a"] = 1_700_000_000_000_000L },
        ];
        await sink.WriteAsync(values.Select(value => new ConnectRecord { Topic = Table, Value = new(null, value) }));
        var json = Database is MySqlTestDatabase ? """{"k": 1}""" : """{"k":1}""";
        Assert.Equal($"1|2024-02-29 11:00:00|00FF|{json}|1;2|1970-01-01 00:00:01.5|null|null|null", await RowsAsync());
        Assert.Contains("timestamp.fields.list", Assert.Single(sink.DeadLetters).Cause.Message);
    }

    [Fact]
    public async Task Times_and_decimals_are_converted_for_their_columns()
    {
        var timestamp = Database.Timestamp;
        await SqlAsync(
            $"CREATE TABLE @t (a DATE, b TIME(6), c {timestamp}, d {timestamp}, e DECIMAL(9,2), f BIGINT, g DATE, h {timestamp})");
        var variable = Debezium(
            ConnectSchema.Struct(new("scale", ConnectSchema.Int32), new("value", ConnectSchema.Bytes)), "data.VariableScaleDecimal");
        await using var sink = Sink("db.timezone=America/New_York|timestamp.fields.list=h");
        await sink.WriteAsync(Fields(
            ("a", Debezium(ConnectSchema.Int32, "time.Date"), -1),
            ("b", Debezium(ConnectSchema.Int64, "time.MicroTime"), 3_600_000_001L),
            ("c", Debezium(ConnectSchema.Int64, "time.MicroTimestamp"), -1L),
            ("d", ConnectSchema.Timestamp, At("2024-07-01 12:00:00.25")),
            ("e", variable, new ConnectStruct(variable, [2, new byte[] { 0x85 }])),
            ("f", Debezium(ConnectSchema.Int64, "time.MicroTimestamp"), 7L),
            ("g", ConnectSchema.Date, ConnectInstant.FromDays(1)),
            ("h", ConnectSchema.Int64, 1L)));
        Assert.Equal(
            "1969-12-31|01:00:00.000001|1969-12-31 23:59:59.999999|2024-07-01 08:00:00.25|-1.23|7|1970-01-02|1969-12-31 19:00:00.000001",
            await RowsAsync());
    }

    [Fact]
    public async Task Every_Connect_type_gets_a_column()
    {
        (ConnectSchema Schema, object Value)[] values =
        [
            (ConnectSchema.Int8, (sbyte)-8), (ConnectSchema.Int16, (short)16), (ConnectSchema.Int64, long.MinValue),
            (ConnectSchema.Float32, 0.1f), (ConnectSchema.Float64, 1e300), (ConnectSchema.Boolean, true),
            (ConnectSchema.Bytes, new byte[] { 0, 92 }), (ConnectSchema.Decimal(2), ConnectDecimal.Parse("1.25")),
            (ConnectSchema.Date, ConnectInstant.FromDays(1)), (ConnectSchema.Time, new ConnectInstant(1)),
            (ConnectSchema.Timestamp, new ConnectInstant(1001)),
        ];
        await using var sink = Sink($"{Upsert}|auto.create=true");
        await sink.WriteAsync(
            Fields([.. values.Select((item, index) => ($"c{index}", item.Schema with { Default = item.Value }, (object?)item.Value))]));
        await SqlAsync("INSERT INTO @t (id) VALUES (2)");
        var row = "-8|16|-9223372036854775808|0.1|1E+300|1|005C|1.25|"
            + (Database is SqliteTestDatabase ? "86400000|1|1001" : "1970-01-02|00:00:00.001|1970-01-01 00:00:01.001");
        Assert.Equal($"1|{row};2|{row}", await RowsAsync());
    }

    [Fact]
    public async Task Placeholders_and_generated_columns_are_not_written()
    {
        await SqlAsync("CREATE TABLE @t (id INT PRIMARY KEY, name TEXT NOT NULL, n INT, g INT GENERATED ALWAYS AS (n + 1) STORED)");
        await using var sink = Sink(Upsert);
        await sink.WriteAsync(
            Row(1, "large"),
            Fields(("name", ConnectSchema.String, "__debezium_unavailable_value"), ("n", ConnectSchema.Int32, 5),
                ("g", ConnectSchema.Int32, 0)));
        Assert.Equal("1|large|5|6", await RowsAsync());
    }

    [Fact]
    public async Task Large_batches_are_split_in_both_directions()
    {
        Context = new() { BufferLimitBytes = 1 << 20 };
        await using var sink = Sink("auto.create=true");
        await sink.WriteAsync(Enumerable.Range(0, 4000).Select(id => Row(id, new string('x', 2000))));
        Assert.Equal("4000", await SqlAsync("SELECT count(DISTINCT id) FROM @t"));

        // The task also has to stop in the middle of a result that is practically endless.
        await using var source = Source("query=SELECT a.* FROM @t a, @t b, @t c");
        Assert.InRange((await source.ReadAsync(1)).Count, 1, 100);
    }
}
