using System.Text.Json;
using ActorBroker.Connect;

namespace ActorBroker.Connectors.Tests.Jdbc;

/// <summary>What the source does on every database. It extends the sink's tests so that both share one server.</summary>
public abstract class JdbcSourceTests(TestDatabase database) : JdbcSinkTests(database)
{
    protected const string ByTimestamp = "mode=timestamp|timestamp.column.name=ts";

    private Dictionary<string, object?> Partition => new() { ["protocol"] = "1", ["table"] = Database.Qualifier + Table };

    protected async Task CreateEventsAsync(params string[] times)
    {
        await SqlAsync($"CREATE TABLE @t (id {Database.Serial}, ts {Database.Timestamp} NOT NULL)");
        await AddEventsAsync(times);
    }

    private Task<string> AddEventsAsync(params string[] times) =>
        SqlAsync($"INSERT INTO @t (ts) VALUES ('{string.Join("'), ('", times)}')");

    [Fact]
    public async Task Incrementing_mode_finds_its_column_and_follows_new_rows_and_columns()
    {
        await CreateEventsAsync("2020-01-01", "2020-01-01");
        await using var source = Source("mode=incrementing|transaction.isolation.mode=READ_COMMITTED");
        Assert.Equal("1 2", await ReadIdsAsync(source, 2));
        await source.CommitAsync();
        Assert.Equal("""{"incrementing":2}""", JsonSerializer.Serialize(source.GetOffset(Partition)));

        await SqlAsync("ALTER TABLE @t ADD note TEXT; INSERT INTO @t (ts, note) VALUES ('1970-01-01', 'x')");
        var record = Assert.Single(await source.ReadAsync(1));
        Assert.Equal(("db-" + Table, Table, """{"id":3,"ts":0,"note":"x"}"""), (record.Topic, record.Value.Schema!.Name, Json(record)));
        Assert.Equal([false, false, true], record.Value.Schema.Fields.Select(static field => field.Schema.IsOptional));
        await source.StopAsync();
        Assert.Equal("3", await ReadIdsAsync(source, 1));
    }

    [Fact]
    public async Task A_stop_among_rows_of_one_timestamp_loses_none()
    {
        await CreateEventsAsync("2020-01-01", "2020-01-02", "2020-01-02", "2020-01-02");
        await using var source = Source($"{ByTimestamp}|batch.max.rows=2");
        await source.ReadBatchAsync();
        await source.CommitAsync();
        await source.StopAsync();
        Assert.Equal(["2", "3", "4"], (await ReadIdsAsync(source, 3)).Split(' ').Order());
    }

    [Fact]
    public async Task A_limit_among_rows_of_one_timestamp_loses_none()
    {
        await CreateEventsAsync("2020-01-01", "2020-01-02", "2020-01-02", "2020-01-03");
        await using var source = Source($"{ByTimestamp}|query.suffix=LIMIT 2");
        Assert.Equal(3, (await source.ReadAsync(1)).Count);
        Assert.Equal("4", await ReadIdsAsync(source, 1));
    }

    [Theory]
    [InlineData("mode=incrementing")]
    [InlineData($"{ByTimestamp}|mode=timestamp+incrementing")]
    public async Task A_limit_among_the_joined_rows_of_one_id_loses_none(string mode)
    {
        await CreateEventsAsync("2020-01-01", "2020-01-01", "2020-01-02");
        await using var source = Source($"{mode}|incrementing.column.name=id|query=SELECT a.* FROM @t a, @t b|query.suffix=LIMIT 2");
        Assert.Equal("1 1 1", await ReadIdsAsync(source, 1));
        Assert.Equal("2 2 2 3 3 3", await ReadIdsAsync(source, 6));
    }

    [Fact]
    public async Task A_subquery_without_a_row_is_null()
    {
        await CreateEventsAsync("2020-01-01");
        Assert.Equal("""{"ts":null}""", Json(await ReadFirstAsync("query=SELECT (SELECT ts FROM @t WHERE id = 2) AS ts FROM @t")));
    }

    [Fact]
    public async Task Validation_names_a_listed_table_that_would_never_be_read()
    {
        await SqlAsync("CREATE VIEW @t AS SELECT 1 AS id; CREATE TABLE @t_a (id INT)");
        Assert.Contains("Add VIEW to table.types", await ValidationErrorAsync("table.whitelist=@t_a,@t"));
        Assert.Contains($"{Table}_a", await ValidationErrorAsync("table.whitelist=@t_A"));
        await SourceConnector("table.whitelist=@t,@t_future|table.types=VIEW").ValidateAsync(default);
    }

    [Fact]
    public async Task A_bulk_poll_is_partial_until_its_last_table_so_that_restarts_cannot_repeat_the_first_forever()
    {
        await SqlAsync("CREATE TABLE @t (id INT); CREATE TABLE @t_b (id INT); INSERT INTO @t VALUES (1); INSERT INTO @t_b VALUES (2)");
        await using var source = Source("table.whitelist=@t,@t_b");

        SourceBatch?[] round = [await source.ReadBatchAsync(), await source.ReadBatchAsync(), await source.ReadBatchAsync()];

        Assert.Equal([(1, true), (1, true), (0, false)], round.Select(static batch => (batch!.Records.Count, batch.IsPartial)));
    }

    [Fact]
    public async Task An_old_Java_offset_resumes_and_the_last_row_is_not_repeated()
    {
        const string Time = "1970-01-01 00:00:05.123456";
        await CreateEventsAsync(Time, Time);
        await using var source = Source($"{ByTimestamp}|mode=timestamp+incrementing");
        source.SetOffset(new(
            new Dictionary<string, object?> { ["table"] = Table },
            new Dictionary<string, object?> { ["incrementing"] = 1, ["timestamp"] = 5123, ["timestamp_nanos"] = 123456000 }));
        Assert.Equal("2", await ReadIdsAsync(source, 1));
        await source.CommitAsync();
        await source.StopAsync();
        Assert.Equal(
            """{"incrementing":2,"timestamp":5123,"timestamp_nanos":123456000}""", JsonSerializer.Serialize(source.GetOffset(Partition)));
        await SqlAsync("UPDATE @t SET ts = '1970-01-01 00:00:05.123457' WHERE id = 1");
        Assert.Equal("1", await ReadIdsAsync(source, 1));
    }

    [Theory]
    [InlineData("Asia/Tokyo", 9)]
    [InlineData("Pacific/Honolulu", -10)]
    public async Task The_window_ends_in_the_database_zone_after_the_delay(string zone, int hours)
    {
        var now = DateTime.UtcNow;
        await CreateEventsAsync($"{now.AddHours(hours - 2):s}", $"{now.AddHours(hours):s}");
        await SqlAsync("ALTER TABLE @t ADD d DATE DEFAULT '1970-01-03'");
        await using var source = Source($"{ByTimestamp}|db.timezone={zone}|timestamp.delay.interval.ms=3600000");
        var row = ValueOf(Assert.Single(await source.ReadAsync(1)));
        Assert.Equal(At($"{now.AddHours(-2):s}"), row["ts"]);
        Assert.Equal(ConnectInstant.FromDays(2), row["d"]);
    }

    [Fact]
    public async Task The_initial_timestamp_is_stored_before_any_row()
    {
        await CreateEventsAsync("2020-01-01");
        await using var source = Source($"{ByTimestamp}|timestamp.initial=-1");
        Assert.Empty((await source.ReadBatchAsync())!.Records);
        await source.CommitAsync();
        await source.StopAsync();
        var start = (long)source.GetOffset(Partition)!["timestamp"]!;
        await AddEventsAsync($"{DateTimeOffset.FromUnixTimeMilliseconds(start + 1):yyyy-MM-dd HH:mm:ss.fff}");
        Assert.Equal("2", await ReadIdsAsync(source, 1));
    }

    [Fact]
    public async Task A_query_may_have_a_condition_an_outer_join_and_fallback_timestamps()
    {
        await CreateEventsAsync("1970-01-02", "1970-01-03");
        var record = await ReadFirstAsync("mode=timestamp+incrementing|timestamp.column.name=other,ts|incrementing.column.name=a.id|"
            + "query=SELECT a.*, b.ts AS other, a.id * 2 AS twice FROM @t a LEFT JOIN @t b ON b.id > a.id WHERE a.id > 1;");
        Assert.Equal(("db-", """{"id":2,"ts":172800000,"other":null,"twice":4}"""), (record.Topic, Json(record)));
    }

    [Theory]
    [InlineData("none", "Decimal Decimal Decimal Decimal Decimal Decimal Decimal")]
    [InlineData("precision_only", "int8 int16 int32 int64 Decimal Decimal Decimal")]
    [InlineData("best_fit", "int8 int16 int32 int64 Decimal float64 Decimal")]
    [InlineData("best_fit_eager_double", "int8 int16 int32 int64 Decimal float64 float64")]
    public async Task Numeric_mapping_treats_NUMERIC_and_DECIMAL_alike(string mapping, string types)
    {
        await SqlAsync("CREATE TABLE @t (a NUMERIC(2), b DECIMAL(4), c DECIMAL(9,0), d NUMERIC(18), e DECIMAL(19), f DECIMAL(18,2), "
            + "g DECIMAL(40,1)); INSERT INTO @t VALUES (-99, 2, 3, 4, 5, 6.25, 7.5)");
        var record = await ReadFirstAsync($"numeric.mapping={mapping}");
        Assert.Equal((types, """{"a":-99,"b":2,"c":3,"d":4,"e":5,"f":6.25,"g":7.5}"""), (Types(record), Json(record)));
    }

    [Fact]
    public async Task Tables_are_dealt_out_to_tasks_and_new_ones_are_found()
    {
        await SqlAsync(
            "CREATE TABLE @t_a (id INT); CREATE TABLE @t_b (id INT); CREATE TABLE @t_x (id INT); CREATE VIEW @t_v AS SELECT 1 AS a");
        await using var connector =
            SourceConnector("table.whitelist=|table.include.list=.*@t_.|table.exclude.list=.*x|table.poll.interval.ms=20");
        using var deadline = new CancellationTokenSource(Eventually.Deadline);
        await using var plans = connector.PlanTasksAsync(2, deadline.Token).GetAsyncEnumerator();
        Assert.Equal("a b", await NextAsync());
        await SqlAsync("CREATE TABLE @t_c (id INT)");
        Assert.Equal("ac b", await NextAsync());

        async Task<string> NextAsync()
        {
            Assert.True(await plans.MoveNextAsync());
            return string.Join(
                ' ', plans.Current.Assignments.Select(task => string.Concat(task["tables"].Split('_').Skip(1).Select(rest => rest[0]))));
        }
    }

    [Fact]
    public async Task Validation_names_an_unsuitable_column()
    {
        await SqlAsync("CREATE TABLE @t (id INT, name TEXT NOT NULL); INSERT INTO @t VALUES (-5, 'a'), (NULL, 'b')");
        Assert.Contains("no auto-increment", await ValidationErrorAsync("mode=incrementing"));
        Assert.Contains("validate.non.null", await ValidationErrorAsync("mode=incrementing|incrementing.column.name=id"));
        Assert.Contains("not an integer", await ValidationErrorAsync("mode=incrementing|incrementing.column.name=name"));
        Assert.Contains("It has: id, name", await ValidationErrorAsync("mode=timestamp|timestamp.columns.mapping=.*:[ts]"));
        Assert.StartsWith("query: ", await ValidationErrorAsync("query=SELECT missing FROM @t"));
        await using var source = Source("mode=incrementing|incrementing.column.mapping=.*@t:id|validate.non.null=false");
        Assert.Equal("-5", await ReadIdsAsync(source, 1));
    }
}
