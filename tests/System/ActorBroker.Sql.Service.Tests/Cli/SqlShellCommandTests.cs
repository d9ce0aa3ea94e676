using System.Text;
using ActorBroker.Cli;
using ActorBroker.Cli.Sql;
using ActorBroker.Testing;

namespace ActorBroker.Sql.Service.Tests.Cli;

/// <summary>Runs <c>actorbroker sql</c> against a node that requires authentication.</summary>
public sealed class SqlShellCommandTests(SqlShellCommandTests.Broker broker) : IClassFixture<SqlShellCommandTests.Broker>
{
    private const string Totals = "SELECT city, SUM(n) AS total FROM sales GROUP BY city ORDER BY total";

    [Theory]
    [InlineData("--no-history", "CITY | TOTAL\n-----+------\n=1,2 |    -4\n東京 |    12\n")]
    [InlineData("--csv", "CITY,TOTAL\n\"'=1,2\",-4\n東京,12\n")]
    [InlineData("--json", "{\"CITY\":\"=1,2\",\"TOTAL\":-4}\n{\"CITY\":\"東京\",\"TOTAL\":12}\n")]
    public async Task A_topic_is_queried_without_the_service(string option, string expected)
    {
        var (code, output, error) = await broker.RunAsync([], "sql", "--local", broker.Registry, option, "-e", Totals);

        Assert.True(code == 0, error);
        Assert.Equal(expected, output);
        Assert.Contains("sales, partition 0, offset 3", error);
        Assert.Contains("skipped 1 record ", error);
    }

    [Fact]
    public async Task Describe_lists_the_sampled_columns_of_a_topic() => Assert.Equal(
        "NAME,TYPE\nCITY,STRING\nN,BIGINT\n", (await broker.RunAsync([], "sql", broker.Service, "--csv", "-e", "DESCRIBE sales")).Output);

    [Fact]
    public async Task A_UTF16_script_uses_the_service_and_stops_at_its_first_error()
    {
        var script = """
            -- A comment; with a semicolon
            create stream s (city string, n decimal(4, 1)) with (kafka_topic='${topic}', value_format='json');
            describe s;
            set 'auto.offset.reset' = 'earliest';
            select n from s emit changes limit 1;
              select citty from s;
            show streams
            """.ReplaceLineEndings("\r\n");

        var (code, output, error) = await broker.RunAsync(
            Encoding.Unicode.GetBytes($"\uFEFF{script}"), "sql", broker.Service, "--csv", "--define", "topic=sales");

        Assert.Matches(@"Line 6, column 10: .*CITY.*\n  select citty from s;?\n {9}\^{5}\n", error);
        Assert.Equal((1, "NAME,TYPE\nCITY,STRING\nN,\"DECIMAL(4, 1)\"\nN\n5.0\n"), (code, output));
    }

    [Theory]
    [InlineData(1, "Did you mean", "-e", "SELECT * FROM saless")]
    [InlineData(1, "needs the SQL service", "-e", "SHOW STREAMS")]
    [InlineData(1, "Line 1, column 1: Unknown property", "-e", "SET 'a' = 'b'")]
    [InlineData(1, "sql.max-result-rows", "-e", Totals, "--set", "sql.max-result-rows=1")]
    [InlineData(2, "unknown limit sql.enabled", "-e", Totals, "--set", "sql.enabled=false")]
    [InlineData(2, "--json cannot be used with --csv", "--json", "--csv")]
    public async Task A_mistake_is_explained(int expectedCode, string message, params string[] arguments)
    {
        var (code, _, error) = await broker.RunAsync([], ["sql", "--local", broker.Registry, .. arguments]);

        Assert.Contains(message, error);
        Assert.Equal(expectedCode, code);
    }

    [Fact]
    public async Task A_topic_joins_a_table_on_the_service_which_reports_failed_expressions()
    {
        var (code, output, error) = await broker.RunAsync([], "sql", broker.Service, "--csv", "--from-beginning", "-e", """
            CREATE TABLE cities (name STRING PRIMARY KEY, zone INT) WITH (KAFKA_TOPIC='cities', PARTITIONS=1, VALUE_FORMAT='JSON');
            INSERT INTO cities (ROWTIME, name, zone) VALUES (1, '東京', 9);
            SELECT zone FROM sales JOIN cities ON city = name EMIT CHANGES LIMIT 1;
            SELECT name, zone / 0 AS bad FROM cities EMIT CHANGES LIMIT 1;
            """);

        Assert.Contains("Division by zero", error);
        Assert.Equal((0, "ZONE\n9\nNAME,BAD\n東京,\n"), (code, output));
    }

    [Fact]
    public async Task A_query_is_cancelled_when_its_reader_exits()
    {
        var context = new CommandContext(() => Stream.Null, TextWriter.Null, TextWriter.Null, false, false) { IsOutputClosed = () => true };
        using var output = new SqlOutput(context, SqlOutputFormat.Json, isContinuous: true);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
            output.FollowAsync(static token => Task.Delay(TimeSpan.FromMinutes(2), token), onlyReads: true, default));
    }

    [Fact]
    public void A_table_wraps_to_the_terminal_and_escapes_control_characters()
    {
        using var output = new StringWriter { NewLine = "\n" };
        var table = new SqlTextTable(output, ["N", "TEXT"], maxWidth: 14);

        table.Add([new("1", IsString: false), new("\e[2J and\nso")]);
        table.Flush();

        Assert.Equal("N | TEXT\n--+-----------\n1 | \\u001B[2J\n  | and\\nso\n", output.ToString());
    }

    [Theory]
    [InlineData("SELECT ';", false)]
    [InlineData("SELECT 1 -- ;", false)]
    [InlineData("SELECT 1\nFROM t; -- done", true)]
    [InlineData("Exit", true)]
    public void Enter_submits_only_complete_input(string text, bool submits) => Assert.Equal(submits, SqlShell.IsReady(text));

    public sealed class Broker : IAsyncLifetime
    {
        private static readonly string[] Login =
            ["security.protocol=SASL_PLAINTEXT", "sasl.mechanism=PLAIN", "sasl.username=admin", "sasl.password=secret"];

        private TestKafka kafka = null!;

        public string Service => $"--sql-url={new Uri(kafka.Nodes[0].HttpAddress, "sql")}";

        public string Registry => $"--schema-registry={new Uri(kafka.Nodes[0].HttpAddress, "registry")}";

        public async Task InitializeAsync()
        {
            kafka = await TestKafka.StartAsync(options => options.User("admin", "secret").Topic("sales", 1).Http = true);
            var lines = """
                {"city":"東京","n":5}
                {"city":"=1,2","n":-4}
                {"city":"東京","n":7}
                not JSON
                """u8.ToArray();
            Assert.Equal(0, (await RunAsync(lines, "produce", "--topic", "sales")).Code);
        }

        public async Task DisposeAsync() => await kafka.DisposeAsync();

        public async Task<(int Code, string Output, string Error)> RunAsync(byte[] input, params string[] arguments)
        {
            using StringWriter output = new() { NewLine = "\n" }, error = new() { NewLine = "\n" };
            var code = await CommandLine.RunAsync(
                [.. arguments, "--bootstrap-server", kafka.BootstrapServers, .. Login.Select(static one => $"--command-property={one}")],
                new CommandContext(() => new MemoryStream(input), output, error, false, false));
            return (code, output.ToString(), error.ToString());
        }
    }
}
