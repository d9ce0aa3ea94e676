using System.Text.Json;
using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Tests.Scans;

namespace ActorBroker.Sql.Tests.Planning;

/// <summary>CREATE STREAM and CREATE TABLE without columns, on JSON.</summary>
public sealed class SampledColumnTests
{
    private const string With = "WITH (KAFKA_TOPIC='trips', VALUE_FORMAT='JSON'";

    private readonly ScanSession session = new();

    [Theory]
    [InlineData(null, """{"dock":"a","km":2.5,"rider":{"age":30},"tags":["x"],"first name":true}""")]
    [InlineData("k1", """{"dock":"a"}""")]
    [InlineData("""{"id":7}""", """{"dock":"a"}""")]
    [InlineData("""{"id":7,"zone":"n"}""", """{"dock":"a"}""")]
    [InlineData(null, """{"schema":{"type":"struct","fields":[{"field":"dock","type":"string"}]},"payload":{"dock":"a"}}""")]
    public async Task A_stream_has_the_columns_and_rows_of_its_topic(string? key, string value)
    {
        Produce(key, value);
        var (rows, columns) = (await session.QueryAsync("SELECT * FROM trips"), session.Last.Columns);

        await session.ExecuteAsync($"CREATE STREAM rides {With})");

        Assert.Equal(columns, session.Context.Catalog.Sources["RIDES"].Columns);
        Assert.Equal(rows, await session.QueryAsync("SELECT * FROM rides"));
        Assert.Equal(rows, await session.QueryAsync("SELECT * FROM rides EMIT CHANGES LIMIT 1"));
    }

    [Theory]
    [InlineData("k1", "", "k1 7")]
    [InlineData("""{"id":7}""", "", "Struct{ID=7} 7")]
    [InlineData("""{"id":7}""", ", KEY_FORMAT='KAFKA'", """{"id":7} 7""")]
    public async Task A_table_takes_its_key_from_the_records(string key, string properties, string expected)
    {
        Produce(key, """{"id":7}""");

        await session.ExecuteAsync($"CREATE TABLE docks {With}{properties})");

        Assert.Equal(expected, await session.QueryAsync("SELECT ROWKEY, id FROM docks EMIT CHANGES LIMIT 1"));
    }

    [Fact]
    public async Task A_later_fraction_is_reported_instead_of_truncated_also_after_a_replay()
    {
        Produce(null, """{"km":1}""");
        await session.ExecuteAsync($"CREATE STREAM rides {With})");
        var stored = new SqlCommand("", "") { Source = session.Context.Catalog.Sources["RIDES"] }.ToJson();
        session.Context = session.Context with { Catalog = SqlCatalog.Empty.Apply(SqlCommand.FromJson(stored)) };
        Produce(null, """{"km":2.5}""");
        Produce(null, """{"km":"007"}""");
        Produce(null, """{"km":3,"new":true}""");

        Assert.True(JsonElement.Parse(stored).GetProperty("source").GetProperty("hasSampledTypes").GetBoolean());
        Assert.Equal("1; 3", await session.QueryAsync("SELECT * FROM rides"));
        Assert.Equal(2, session.Last.Progress.Skipped);
    }

    [Theory]
    [InlineData("STREAM", null, "has no values")]
    [InlineData("STREAM", "plain text", "are not JSON objects")]
    [InlineData("STREAM", """{"rowtime":1}""", "ROWTIME is reserved")]
    [InlineData("TABLE", """{"km":1}""", "PRIMARY KEY")]
    public async Task A_topic_without_suitable_records_is_rejected(string kind, string? value, string message)
    {
        Produce(null, value);

        var error = await Assert.ThrowsAsync<SqlException>(() => session.ExecuteAsync($"CREATE {kind} rides {With})"));

        Assert.Contains(message, error.Message);
    }

    private void Produce(string? key, string? value)
    {
        session.Topics.Create("trips", 1);
        session.Topics.Append(new("trips", key, value));
    }
}
