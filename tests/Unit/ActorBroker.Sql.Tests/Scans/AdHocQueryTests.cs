using ActorBroker.Sql.Engine.Scans;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Syntax;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Tests.Scans;

public sealed class AdHocQueryTests
{
    private readonly ScanSession session = new();

    public AdHocQueryTests() => session.Fill(
        "bike-trips",
        """{"dock":"pier","km":4,"tags":["a","b"],"rider":{"age":30}}""",
        """{"dock":"mill","km":9,"tags":["b"]}""",
        "{oops",
        """{"dock":"pier","km":1}""",
        """{"km":2}""");

    [Theory]
    [InlineData("SELECT * FROM bike-trips LIMIT 1", "pier 4 [a, b] Struct{AGE=30}")]
    [InlineData("SELECT dock, COUNT(*) n FROM BIKE-TRIPS GROUP BY 1 ORDER BY n DESC, dock", "pier 2; null 1; mill 1")]
    [InlineData("SELECT t.dock, SUM(km) s FROM bike-trips t GROUP BY `dock` HAVING s > 5", "mill 9")]
    [InlineData("SELECT COUNT(*), MAX(km) FROM bike-trips WHERE km > 99", "0 null")]
    [InlineData("SELECT EXPLODE(tags) tag, SUM(km) FROM bike-trips GROUP BY tag", "a 4; b 13")]
    [InlineData("SELECT rider->*, rider->`age` FROM bike-trips LIMIT 1", "30 30")]
    [InlineData("SELECT ROWOFFSET, ROWVAL FROM bike-trips WHERE NOT IS_JSON_STRING(ROWVAL)", "2 {oops")]
    [InlineData("SELECT WINDOWSTART, WINDOWEND, SUM(km) FROM bike-trips WINDOW TUMBLING (SIZE 3 SECONDS)", "0 3000 13; 3000 6000 3")]
    [InlineData("SELECT SUM(km) FROM bike-trips WINDOW HOPPING (SIZE 4 SECONDS, ADVANCE BY 2 SECONDS) ORDER BY WINDOWSTART", "14; 3; 2")]
    [InlineData("SELECT km FROM bike-trips WHERE dock = 'pier' EMIT CHANGES LIMIT 2", "4; 1")]
    [InlineData("SELECT dock, SUM(km) FROM bike-trips GROUP BY dock EMIT CHANGES LIMIT 3", "pier 4; mill 9; pier 5")]
    public async Task A_topic_is_queried_without_a_stream(string sql, string rows) => Assert.Equal(rows, await session.QueryAsync(sql));

    [Theory]
    [InlineData("SELECT dcok FROM bike-trips", "Did you mean DOCK?")]
    [InlineData("SELECT * FROM bike-trip", "Did you mean bike-trips?")]
    [InlineData("SELECT cont(*) FROM bike-trips", "Did you mean COUNT(*)?")]
    [InlineData("SELECT km FROM bike-trips WHERE dock = \"pier\"", "single quotes")]
    [InlineData("SELECT km * 2 AS twice FROM bike-trips WHERE twice > 1", "the alias TWICE")]
    [InlineData("SELECT km FROM bike-trips LIMIT 1 ORDER BY km", "in the order")]
    [InlineData("SELECT weather FROM bike-trips", "EXTRACTJSONFIELD")]
    [InlineData("SELECT rider.age FROM bike-trips", "RIDER->field")]
    [InlineData("SELECT km, COUNT(*) FROM bike-trips GROUP BY dock", "KM must be in GROUP BY")]
    [InlineData("SELECT km FROM bike-trips WHERE COUNT(*) > 1", "COUNT")]
    [InlineData("SELECT km FROM bike-trips ORDER BY 2", "from 1 to 1")]
    [InlineData("SELECT km, km FROM bike-trips", "two columns")]
    [InlineData("SELECT DISTINCT dock FROM bike-trips ORDER BY km", "only selected columns")]
    [InlineData("SELECT km FROM bike-trips ORDER BY km EMIT CHANGES", "EMIT")]
    [InlineData("SELECT km FROM bike-trips WHERE ROWTIME > 'noon'", "TIMESTAMP")]
    [InlineData("INSERT INTO bike-trips SELECT * FROM bike-trips", "another topic")]
    [InlineData("INSERT INTO other WITH (PARTITIONS=0) SELECT * FROM bike-trips", "from 1 to")]
    public async Task A_mistake_has_a_position_and_advice(string sql, string advice)
    {
        var error = await Assert.ThrowsAsync<SqlException>(() => session.QueryAsync(sql));
        Assert.Contains(advice, error.Message, StringComparison.OrdinalIgnoreCase);
        Assert.True(error.Span.IsKnown);
    }

    [Theory]
    [InlineData("ROWOFFSET BETWEEN 3 AND 3", "1", 1)]
    [InlineData("ROWPARTITION <> 0", "", 0)]
    [InlineData("(ROWPARTITION = 0 AND 1 > ROWOFFSET) OR ROWPARTITION = 1", "4", 1)]
    [InlineData("ROWTIME >= '1970-01-01T00:00:03'", "1; 2", 2)]
    [InlineData("FROM_UNIXTIME(ROWTIME) > TIMESTAMP '1970-01-01T00:00:03'", "2", 1)]
    [InlineData("ROWTIME > UNIX_TIMESTAMP() - 60000", "", 0)]
    [InlineData("ROWOFFSET = 0 OR km = 2", "4; 2", 5)]
    public async Task Conditions_on_position_and_time_skip_records(string condition, string rows, long read) => Assert.Equal(
        (rows, read), (await session.QueryAsync($"SELECT km FROM bike-trips WHERE {condition}"), session.Last.Progress.Records));

    [Theory]
    [InlineData("SELECT COUNT(*) FROM bike-trips")]
    [InlineData("SELECT dock FROM bike-trips WHERE km > 0")]
    [InlineData("SELECT dock, SUM(km) FROM bike-trips GROUP BY dock EMIT CHANGES LIMIT 3")]
    public async Task A_malformed_record_is_counted_and_logged_once(string sql)
    {
        List<long> logged = [];
        session.Context = session.Context with { OnError = (_, record) => logged.Add(record!.Offset) };
        await session.QueryAsync(sql);
        Assert.Equal([2], logged);
        Assert.Equal(1, session.Last.Progress.Skipped);
    }

    [Theory]
    [InlineData("SELECT n FROM many", "sql.max-result-rows")]
    [InlineData("SELECT n FROM many ORDER BY n", "sql.max-query-memory")]
    [InlineData("SELECT DISTINCT n FROM many", "sql.max-query-memory")]
    [InlineData("SELECT COUNT(*) FROM many GROUP BY n", "sql.max-query-memory")]
    [InlineData("SELECT COUNT(DISTINCT n) FROM many", "sql.max-query-memory")]
    [InlineData("SELECT COUNT(*) FROM many GROUP BY n EMIT CHANGES", "sql.max-query-memory")]
    public async Task A_query_past_a_limit_names_the_setting(string sql, string setting)
    {
        FillBeyondLimits();
        Assert.Contains(setting, (await Assert.ThrowsAsync<SqlLimitException>(() => session.QueryAsync(sql))).Message);
    }

    [Fact]
    public async Task A_limit_bounds_the_memory_of_a_sort()
    {
        FillBeyondLimits();
        Assert.Equal("2999; 2998", await session.QueryAsync("SELECT DISTINCT n FROM many ORDER BY n DESC LIMIT 2"));
    }

    [Fact]
    public async Task The_newest_records_contribute_columns()
    {
        session.Fill("grown", Enumerable.Repeat("""{"a":1}""", 3000).Append("""{"a":0.5,"b":true}"""));
        Assert.Equal("0.5", await session.QueryAsync("SELECT a FROM grown WHERE b"));
    }

    [Fact]
    public async Task Conflicting_columns_are_renamed()
    {
        session.Topics.Create("both", 1);
        session.Topics.Append(new("both", """{"id":1}""", """{"id":2,"rowtime":3}"""));
        Assert.Equal("1 2 3", await session.QueryAsync("SELECT * FROM `both`"));
        Assert.Equal(["ROWKEY_ID", "ID", "ROWVAL_ROWTIME"], session.Last.Columns.Select(static column => column.Name));
        Assert.Equal("2 1", await session.QueryAsync("SELECT id, COUNT(*) FROM `both` GROUP BY id EMIT CHANGES LIMIT 1"));
    }

    [Fact]
    public async Task Print_shows_every_nth_record_even_if_it_is_malformed() => Assert.EndsWith(
        "; 1970-01-01T00:00:02.000 0 2 null {oops", await session.QueryAsync("PRINT 'bike-trips' FROM BEGINNING INTERVAL 2 LIMIT 2"));

    [Fact]
    public async Task A_push_query_repartitions_and_joins_in_memory()
    {
        await session.ExecuteAsync("""
            CREATE TABLE docks (id STRING PRIMARY KEY, area STRING) WITH (KAFKA_TOPIC='docks', PARTITIONS=3, VALUE_FORMAT='JSON');
            CREATE STREAM rides (id INT KEY, dock STRING) WITH (KAFKA_TOPIC='rides', PARTITIONS=3, VALUE_FORMAT='AVRO');
            INSERT INTO docks VALUES ('pier', 'west');
            INSERT INTO docks VALUES ('mill', 'west');
            """);
        for (var id = 0; id <= 60; id++)
        {
            await session.ExecuteAsync($"INSERT INTO rides (ROWTIME, id, dock) VALUES ({id * 50}, {id}, '{(id < 9 ? "pier" : "mill")}')");
        }

        Assert.Equal("west 20; west 20; west 20", await session.QueryAsync("""
            SELECT area, COUNT(*) FROM rides JOIN docks ON dock = docks.id WINDOW TUMBLING (SIZE 1 SECOND) GROUP BY area EMIT FINAL LIMIT 3
            """));
        Assert.EndsWith("""0 {"DOCK":"pier"}""", await session.QueryAsync("PRINT rides FROM BEGINNING LIMIT 1"));
    }

    [Theory]
    [InlineData("a = 1 AND 'x' = b", "[1, x]")]
    [InlineData("a IN (1, 2, 1) AND b = 'x' AND v > 0", "[1, x][2, x]")]
    [InlineData("a = 1", null)]
    [InlineData("a = 1 AND (b = 'x' OR v = 1)", null)]
    public async Task A_table_is_scanned_unless_its_whole_key_is_known(string condition, string? keys)
    {
        session.Fill("t");
        await session.ExecuteAsync(
            "CREATE TABLE t (a BIGINT PRIMARY KEY, b STRING PRIMARY KEY, v INT) WITH (KAFKA_TOPIC='t', FORMAT='JSON')");
        var lookup = SqlTableLookup.For(session.Context.Catalog.Sources["T"], SqlParser.ParseExpression(condition), session.Context);
        Assert.Equal(keys, lookup.Keys is null ? null : string.Concat(lookup.Keys.Select(SqlValues.ToText)));
    }

    private void FillBeyondLimits()
    {
        session.Fill("many", Enumerable.Range(0, 3000).Select(static n => $$"""{"n":{{n}}}"""));
        var limits = SqlLimits.Default;
        limits = limits with { QueryMemory = limits.QueryMemory with { Value = 20_000 } };
        limits = limits with { ResultRows = limits.ResultRows with { Value = 999 } };
        session.Context = session.Context with { Limits = limits };
    }
}
