using ActorBroker.Sql.Language.Diagnostics;

namespace ActorBroker.Sql.Tests.Scans;

public sealed class OneOffInsertTests
{
    private const string Trip = """{ "dockId": "pier", "km": 4.50, "n": 3000000000 }""";

    private readonly ScanSession session = new();

    public OneOffInsertTests()
    {
        session.Topics.Create("trips", 3);
        foreach (var value in new[] { Trip, null, "{oops" })
        {
            session.Topics.Append(new("trips", "k", value) { Partition = 1, TimestampMs = 77, Headers = [new("trace", new byte[] { 5 })] });
        }
    }

    [Theory]
    [InlineData("* FROM trips", Trip + "|null|{oops")]
    [InlineData("* FROM trips WHERE km > 1", Trip)]
    [InlineData("* FROM trips ORDER BY ROWOFFSET DESC LIMIT 2", "{oops|null")]
    [InlineData("km, dockid FROM trips", """{"km":4.50,"dockId":"pier"}|null""")]
    [InlineData("*, UCASE(dockid) dockid, 1 `v` FROM trips", """{"dockId":"PIER","km":4.50,"n":3000000000,"v":1}|null""")]
    [InlineData("REPLACE(ROWVAL, 'oops', '}') AS ROWVAL FROM trips", Trip + "|null|{}")]
    public async Task Whatever_the_query_does_not_change_is_kept(string query, string values)
    {
        var result = await session.QueryAsync($"INSERT INTO fixed SELECT {query}");
        var records = session.Topics.RecordsOf("fixed");
        Assert.Equal(values, string.Join('|', records.Select(static record => record.ValueText ?? "null")));
        Assert.Equal($"fixed {records.Count}", result);
        Assert.All(records, static record => Assert.Equal(
            ("k", 1, 77L, 5),
            (record.KeyText, record.Partition.Partition, record.TimestampMs, (int)record.Headers[0].Value!.Value.Span[0])));
    }

    [Theory]
    [InlineData("SELECT * FROM trips WHERE km > 1 PARTITION BY dockid", "pier 77 " + Trip)]
    [InlineData("SELECT *, dockid AS ROWKEY, 5 AS ROWTIME FROM trips WHERE km > 1", "pier 5 " + Trip)]
    [InlineData("SELECT dockid AS ROWKEY, COUNT(*) AS c FROM trips WHERE km > 1 GROUP BY dockid", """pier 0 {"C":1}""")]
    [InlineData("WITH (VALUE_FORMAT='DELIMITED', KEY_FORMAT='JSON') SELECT dockid, km FROM trips LIMIT 1", "\"k\" 77 pier,4.5")]
    public async Task The_key_time_and_format_can_change(string query, string record)
    {
        await session.QueryAsync($"INSERT INTO fixed {query}");
        var written = Assert.Single(session.Topics.RecordsOf("fixed"));
        Assert.Equal(record, $"{written.KeyText} {written.TimestampMs} {written.ValueText}");
    }

    [Theory]
    [InlineData("*, COALESCE(userid, 'z') AS userid", "", """{"id":1,"n":2} {"n":3,"userId":"z"}""")]
    [InlineData("*, STRUCT(zipcode := 5) AS home", "", """{"id":1,"n":2} {"n":3,"home":{"zipCode":5}}""")]
    [InlineData("*, id + 6 AS id", "", """{"id":7,"n":2} {"n":3}""")]
    [InlineData("*, 'x' AS ROWKEY", "", """x {"n":3}""")]
    [InlineData("id, n", "PARTITION BY 'x'", """x {"ID":1,"n":3}""")]
    public async Task A_repaired_record_has_the_names_of_the_others(string items, string clause, string record)
    {
        session.Fill("users", """{"userId":"a","home":{"zipCode":1}}""");
        session.Topics.Append(new("users", """{"id":1,"n":2}""", """{"n":3}"""));
        await session.QueryAsync($"INSERT INTO fixed SELECT {items} FROM users WHERE n = 3 {clause}");
        var written = Assert.Single(session.Topics.RecordsOf("fixed"));
        Assert.Equal(record, $"{written.KeyText} {written.ValueText}");
    }

    [Theory]
    [InlineData("AVRO")]
    [InlineData("PROTOBUF")]
    [InlineData("JSON_SR")]
    public async Task A_repair_keeps_the_schema(string format)
    {
        await session.QueryAsync($"INSERT INTO typed WITH (VALUE_FORMAT='{format}') SELECT dockid, km FROM trips LIMIT 1");
        await session.QueryAsync("INSERT INTO fixed SELECT *, 7 AS km FROM typed");
        Assert.Equal("k pier 7.0", await session.QueryAsync("SELECT * FROM fixed"));
        Assert.Single(session.Registry.Schemas);
    }

    [Fact]
    public async Task A_stream_takes_columns_by_name_and_rejects_overflow()
    {
        await session.ExecuteAsync(
            "CREATE STREAM s (id STRING KEY, n INT, km DECIMAL(3, 2)) WITH (KAFKA_TOPIC='s', PARTITIONS=1, FORMAT='JSON')");
        await session.QueryAsync("INSERT INTO s SELECT km FROM trips");
        Assert.Equal("k null 4.50", await session.QueryAsync("SELECT * FROM s"));
        var error = await Assert.ThrowsAsync<SqlException>(() => session.QueryAsync("INSERT INTO s SELECT n FROM trips"));
        Assert.Contains("Invalid value for N", error.Message);
    }

    [Theory]
    [InlineData("(total) VALUES (1)", "primary key")]
    [InlineData("(id, totl) VALUES (1, 1)", "Did you mean TOTAL?")]
    [InlineData("(id, id) VALUES (1, 1)", "twice")]
    [InlineData("VALUES (1)", "ID, TOTAL")]
    [InlineData("(id, ROWTIME) VALUES (1, -1)", "negative")]
    public async Task Invalid_values_are_not_written(string values, string advice)
    {
        await session.ExecuteAsync("CREATE TABLE t (id INT PRIMARY KEY, total INT) WITH (KAFKA_TOPIC='t', PARTITIONS=1, FORMAT='JSON')");
        Assert.Contains(advice, (await Assert.ThrowsAsync<SqlException>(() => session.ExecuteAsync($"INSERT INTO t {values}"))).Message);
        Assert.Empty(session.Topics.RecordsOf("t"));
    }
}
