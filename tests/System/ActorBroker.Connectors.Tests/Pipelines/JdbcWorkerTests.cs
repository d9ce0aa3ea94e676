using ActorBroker.Connectors.Tests.Jdbc;

namespace ActorBroker.Connectors.Tests.Pipelines;

[Trait("Category", "Server")]
public sealed class JdbcWorkerTests(PostgresTestDatabase database) : JdbcTestBase(database), IClassFixture<PostgresTestDatabase>
{
    private const string PlainSink = "connector.class=JdbcSink|value.converter.schemas.enable=false|table.name.format=@t_${topic}";

    [Theory]
    [InlineData("CREATE TABLE @t_a (n int CONSTRAINT small CHECK (n <> 2))", "ALTER TABLE @t_a DROP CONSTRAINT small")]
    [InlineData("SELECT 1", "CREATE TABLE @t_a (n int)")]
    public async Task A_failed_table_waits_for_its_fix_while_the_others_continue(string fault, string fix)
    {
        await SqlAsync($"CREATE TABLE @t_b (n int); {fault}");
        await using var node = await PipelineNode.StartAsync(options => options.Topic("a", 1).Topic("b", 1));
        for (var n = 1; n <= 3; n++)
        {
            await node.ProduceAsync("a", $$"""{"n":{{n}}}""");
        }

        await node.CreateAsync("sink", Settings($"{PlainSink}|topics=a,b"));
        await Eventually.Holds(async () => (await node.StatusAsync("sink")).StartsWith("RUNNING a-0 is suspended"));
        await node.SendAsync(HttpMethod.Post, "sink/tasks/0/restart");
        await node.ProduceAsync("b", """{"n":9}""");
        await Eventually.Holds(async () => await SqlAsync("SELECT n FROM @t_b") == "9");
        await SqlAsync(fix);

        await Eventually.Holds(async () => await SqlAsync("SELECT n FROM @t_a") == "1;2;3" && await node.StatusAsync("sink") == "RUNNING");
    }

    [Fact]
    public async Task A_declared_column_still_rounds_an_applications_records_and_the_status_says_so()
    {
        await SqlAsync("CREATE TABLE @t_a (n numeric(5,1))");
        await using var node = await PipelineNode.StartAsync(options => options.Topic("a", 1));
        await node.ProduceAsync("a", """{"n":1.26}""");
        await node.CreateAsync("sink", Settings($"{PlainSink}|topics=a"));

        await Eventually.Holds(async () => await SqlAsync("SELECT n FROM @t_a") == "1.3");
        await Eventually.Holds(async () => (await node.StatusAsync("sink")).Contains("numeric(5,1), which rounds"));
    }

    [Theory]
    [InlineData("mode=incrementing|incrementing.column.name=id")]
    [InlineData("mode=timestamp|timestamp.column.name=at")]
    public async Task A_row_that_appears_behind_the_sources_position_is_reported(string mode)
    {
        await SqlAsync("CREATE TABLE @t (id int NOT NULL, at timestamp NOT NULL); INSERT INTO @t VALUES (2, '2024-01-02')");
        await using var node = await PipelineNode.StartAsync();
        await node.CreateAsync("source", Settings($"connector.class=JdbcSource|table.whitelist=@t|poll.interval.ms=20|{mode}"));
        await node.Kafka.ExpectAsync(Table, _ => true, Eventually.Deadline);
        await SqlAsync("INSERT INTO @t VALUES (1, '2024-01-01')");

        await Eventually.Holds(async () => (await node.StatusAsync("source")).Contains("1 row(s) appeared after"));
    }
}
