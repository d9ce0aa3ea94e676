using System.Text.RegularExpressions;

namespace ActorBroker.Guarantees.Flows;

internal abstract class SqlFlow(string name, string title, FlowRoles roles) : Flow(name, title, roles, "sql")
{
    protected override Task CreateAsync(CancellationToken cancellation) =>
        RunAsync($"CREATE STREAM IF NOT EXISTS {Name} (id STRING) WITH (kafka_topic='{Name}', value_format='JSON');", cancellation);

    protected async Task<string> RunAsync(string statement, CancellationToken cancellation)
    {
        var properties = new Dictionary<string, string> { ["auto.offset.reset"] = "earliest", ["commit.interval.ms"] = "100" };
        return (await Site.CallAsync("POST", "/sql/ksql", new { ksql = statement, streamsProperties = properties }, cancellation))!
            .ToJsonString();
    }
}

internal sealed class SqlQueryFlow() : SqlFlow("sql_query", "SQL query", FlowRoles.Reader)
{
    private string query = "";

    protected override bool CommitsLater => true;

    protected override async Task CreateAsync(CancellationToken cancellation)
    {
        await base.CreateAsync(cancellation);
        await RunAsync($"CREATE STREAM IF NOT EXISTS copied WITH (kafka_topic='copied') AS SELECT id FROM {Name};", cancellation);
        query = Regex.Match(await RunAsync("SHOW QUERIES;", cancellation), @"CSAS_\w+").Value;
    }

    protected override Task SetPausedAsync(bool pauses, CancellationToken cancellation) =>
        RunAsync($"{(pauses ? "PAUSE" : "RESUME")} {query};", cancellation);

    protected override async Task ReadAsync(CancellationToken cancellation)
    {
        Recorder.ReceiveAll(await Site.ReadAllAsync("copied", cancellation));
        if (await RunAsync($"EXPLAIN {query};", cancellation) is var state && state.Contains("\"ERROR\"", StringComparison.Ordinal))
        {
            throw new ReaderStoppedException(state);
        }
    }
}

internal sealed class SqlInsertFlow() : SqlFlow("sql_insert", "SQL `INSERT`", FlowRoles.Writer)
{
    protected override Task WriteAsync(string body, CancellationToken cancellation) =>
        RunAsync($"INSERT INTO {Name} (id) VALUES ('{body}');", cancellation);
}
