using ActorBroker.Testing;

namespace ActorBroker.Tests.Cli.Declarations;

public sealed class WholeClusterTests : IAsyncLifetime
{
    private const string Messaging = """
        vhosts: [{name: east, description: Tokyo, defaultQueueType: quorum}]
        policies: [{name: short, pattern: ^j, applyTo: queues, priority: -2, definition: {max-length: 50}}]
        exchanges: [{name: work, type: headers}, {name: lost, type: fanout, internal: true}]
        queues:
          - {name: jobs, arguments: {x-message-ttl: 900000, x-dead-letter-exchange: lost}}
          - {name: "a/b é", vhost: east}
          - {name: history, type: stream}
        bindings:
          - {source: work, destination: jobs, arguments: {zone: "7", x-match: any, rank: 7, set: null}}
          - {source: work, destination: lost, destinationType: exchange}
          - {source: amq.topic, destination: bills, routingKey: "bill.#"}
        serviceBus:
          - topic: Events
            subscription: Large
            settings: {ForwardTo: Bills}
            rules:
              - {name: a, sql: "total > @min", parameters: {"@min": {type: int64, value: 5}}, action: "SET seen = 1"}
              - {name: b, correlation: {Label: urgent}, properties: {region: "1", level: 2}}
              - {name: c, sql: false}
          - {topic: Events, subscription: none, rules: []}
          - {topic: Events, subscription: all, settings: {ForwardTo: jobs}}
          - {topic: Events}
          - {queue: Bills, settings: {LockDuration: PT90S, MaxDeliveryCount: 3}}
        mqttRules: [{filter: "plant/a,b/#", topic: plant}, {filter: "+/heat", topic: heat}]

        """;

    private const string Events = """
        serviceBus: [{queue: orders}]
        eventGrid:
          - {topic: orders, subscription: bus, serviceBus: orders, properties: {Label: {type: dynamic, value: subject}}}
          - {topic: orders, inputSchema: EventGridSchema}
          - topic: orders
            subscription: Audit
            endpoint: http://127.0.0.1:9/audit
            retryPolicy: {maxDeliveryAttempts: 5}
            filter: {advancedFilters: [{operatorType: NumberInRange, key: data.total, values: [[1, 2.5]]}]}
          - {topic: orders, subscription: work, pull: true, receiveLockDurationInSeconds: 90}

        """;

    private const string Queries = """
        topics: [{name: sales, partitions: 2}, {name: staff}]
        schemas: [{subject: staff-value, schema: '{"type": "record", "name": "Clerk", "fields": [{"name": "id", "type": "int"}]}'}]
        sql:
          - create type place as struct<city varchar>
          - create stream sales (shop varchar, total int, site place) with (kafka_topic='sales', value_format='AVRO', partitions=2)
          - CREATE STREAM large AS SELECT shop, total FROM sales WHERE total > 100
          - statement: CREATE TABLE counts AS SELECT shop, COUNT(*) AS n FROM large GROUP BY shop
            properties: {auto.offset.reset: earliest}
            state: paused
          - INSERT INTO large SELECT shop, total FROM sales WHERE total < 0
          - CREATE STREAM staff WITH (KAFKA_TOPIC='staff', VALUE_FORMAT='AVRO')
          - ALTER SYSTEM 'linger.ms'='7'

        """;

    private TestKafka kafka = null!;

    public async Task InitializeAsync() => kafka = await StartAsync();

    public async Task DisposeAsync() => await kafka.DisposeAsync();

    [Theory]
    [InlineData(Messaging, "zone: \"7\"", "rank: 7", "type: quorum", "type: int64", "rules: []", "PT1M30S", "bill.#", "plant/a,b/#")]
    [InlineData(Events, "127.0.0.1:9/audit", "NumberInRange", "2.5", "pull: true", "maxDeliveryAttempts: 5")]
    [InlineData(Queries, "state: paused", "auto.offset.reset: earliest", "total < 0", "linger.ms", "CREATE TYPE")]
    [InlineData(
        "topics: [{name: t}]\nqueues: [{name: q}]\nbindings: [{source: amq.kafka.t, destination: q, routingKey: '#'}]\n", "kafka.t")]
    [Trait("Category", "Slow")]
    public async Task An_empty_cluster_gets_the_same_export(string file, params string[] expected)
    {
        var empty = await ExportAsync(kafka);
        await ApplyAsync(kafka, file, "--dry-run");
        Assert.Equal(empty, await ExportAsync(kafka));

        await ApplyAsync(kafka, file);

        Assert.Equal("No changes.\n", await ApplyAsync(kafka, file, "--prune"));
        var export = await CopyAsync();
        Assert.All(expected, text => Assert.Contains(text, export));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task An_export_has_what_happened_after_a_statement()
    {
        await RunAsync(kafka, """{"price": 1.5}""", "produce", "sampled");
        await RunAsync(kafka, "", "sql", "--sql-url", $"{kafka.Nodes[0].HttpAddress}sql", "-e", """
            SET 'ksql.persistence.default.format.value'='JSON';
            CREATE TYPE tags AS ARRAY<STRING>;
            CREATE STREAM visits (page STRING, labels tags) WITH (KAFKA_TOPIC='visits', PARTITIONS=1);
            CREATE STREAM sampled WITH (KAFKA_TOPIC='sampled');
            CREATE TABLE hourly AS SELECT page, COUNT(*) AS n FROM visits WINDOW TUMBLING (SIZE 1 HOUR) GROUP BY page;
            TERMINATE ALL; DROP TYPE tags; ALTER STREAM visits ADD COLUMN agent STRING;
            """);
        await kafka.Admin.CreatePartitionsAsync([new("visits", 3)]);

        var export = await CopyAsync();

        Assert.All(["AGENT", "PRICE", "ARRAY<", "WINDOW_SIZE"], text => Assert.Contains(text, export));
        Assert.DoesNotContain("SELECT", export);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Objects_are_updated_in_place_and_then_pruned()
    {
        await ApplyAsync(kafka, Messaging + Queries);
        var changed = (Messaging + Queries).Replace("50}", "60}").Replace("value: 5", "value: 6").Replace("> 100", "> 200")
            .Replace("paused", "running").Replace("topic: heat", "topic: warmth").Replace(", MaxDeliveryCount: 3", "");

        Assert.Contains("0 created, 6 updated, 0 deleted", await ApplyAsync(kafka, changed, "--prune"));
        Assert.Equal("No changes.\n", await ApplyAsync(kafka, changed, "--prune"));

        string[] kinds = ["vhosts", "policies", "exchanges", "queues", "bindings", "serviceBus", "mqttRules", "sql"];
        await ApplyAsync(kafka, string.Concat(kinds.Select(static kind => $"{kind}: []\n")), "--prune");
        var export = await ExportAsync(kafka);
        Assert.All(kinds[..^1], kind => Assert.DoesNotContain($"{kind}:", export));
        Assert.DoesNotContain("CREATE", export);
        Assert.Contains("name: LARGE", export);
    }

    [Theory]
    [InlineData("topics: []", "")]
    [InlineData("vhosts: []", "")]
    [InlineData("queues: []", "queue history|queue a/b é in vhost east")]
    [InlineData("serviceBus: [{topic: events, subscription: large, settings: {ForwardTo: bills}}]",
        "entity Events/Subscriptions/all|entity Events/Subscriptions/none")]
    public async Task Pruning_keeps_other_kinds_and_what_remaining_objects_need(string file, string deleted)
    {
        await ApplyAsync(kafka, Messaging);
        await ApplyAsync(kafka, "queues: [{name: replies, autoDelete: true}]");

        var lines = (await ApplyAsync(kafka, file, "--prune")).Split('\n');

        Assert.Equal(deleted, string.Join('|', lines.Where(static line => line.StartsWith('-')).Select(static line => line[2..])));
    }

    [Theory]
    [InlineData("queues: [{name: old, durable: false}]", "durable is true, and cannot become false")]
    [InlineData("queues: [{name: q, arguments: {x-message-ttl: soon}}]", "x-message-ttl")]
    [InlineData("queues: [{name: q}, {name: q, vhost: /}]", "already declared")]
    [InlineData("bindings: [{source: absent, destination: old}]", "no exchange 'absent'")]
    [InlineData("policies: [{name: p, pattern: x, definition: {max-lenght: 1}}]", "max-lenght")]
    [InlineData("serviceBus: [{queue: q, settings: {LockDuration: 5}}]", "ISO 8601")]
    [InlineData("eventGrid: [{topic: absent, subscription: s, pull: true}]", "could not be found")]
    [InlineData("eventGrid: [{topic: t, inputShema: x}]", "inputSchema")]
    [InlineData("mqttRules: [{filter: a/#/b, topic: t}]", "a rule needs a filter")]
    [InlineData("serviceBus: [{queue: twin}]\nqueues: [{name: twin}]", "the same name")]
    [InlineData("sql: [DROP STREAM s]", "expected CREATE")]
    [InlineData("sql: [CREATE STREAM s AS SELECT a FROM absent]", "ABSENT")]
    [InlineData("sql: [INSERT INTO other SELECT * FROM fresh]", "would run once")]
    public async Task A_mistake_names_its_line_and_changes_nothing(string entry, string message)
    {
        await ApplyAsync(kafka, "queues: [{name: old}]");

        var run = await CommandRun.Of(
            $"topics: [{{name: fresh}}]\n{entry}\n",
            ["apply", "-f", "-", "--http-url", $"{kafka.Nodes[0].HttpAddress}", "-b", kafka.BootstrapServers]);

        Assert.NotEqual(0, run.ExitCode);
        Assert.Contains("line 2", run.Error);
        Assert.Contains(message, run.Error);
        Assert.DoesNotContain(await kafka.Admin.ListTopicsAsync(), static topic => topic.Name == "fresh");
    }

    [Fact]
    public async Task A_webhook_s_secrets_are_in_no_plan_or_export_and_a_prune_leaves_Service_Bus_alone()
    {
        var plan = await ApplyAsync(kafka, """
            serviceBus: [{queue: kept}]
            eventGrid:
              - {topic: t}
              - topic: t
                subscription: s
                endpoint: http://127.0.0.1:9/?code=classified
                properties: {K: {type: static, value: classified}}

            """);
        var export = await ExportAsync(kafka);

        Assert.DoesNotContain("classified", plan + export);
        Assert.Equal("No changes.\n", await ApplyAsync(kafka, export));
        var pruned = (await ApplyAsync(kafka, "eventGrid: [{topic: t}]\n", "--prune")).Split('\n');
        Assert.Equal("- entity t.event-grid/Subscriptions/s", Assert.Single(pruned, static line => line.StartsWith('-')));
    }

    [Fact]
    public async Task Rules_from_a_node_s_settings_are_exported_and_stay_behind_declared_ones()
    {
        await using var node = await TestKafka.StartAsync(static options => options.Config("mqtt.rules", "a/+=first").Http = true);

        await ApplyAsync(node, "mqttRules: [{filter: a/b, topic: second}]");

        Assert.Matches("(?s)topic: second.*topic: first", await ExportAsync(node));
    }

    [Fact]
    public async Task A_broader_rule_does_not_hide_an_existing_one()
    {
        await ApplyAsync(kafka, "mqttRules: [{filter: a/+/t, topic: narrow}]");
        await ApplyAsync(kafka, "mqttRules: [{filter: a/#, topic: broad}]");

        Assert.Matches("(?s)topic: narrow.*topic: broad", await ExportAsync(kafka));
    }

    [Fact]
    public async Task Pruning_keeps_the_topics_of_objects_that_the_file_does_not_manage()
    {
        await ApplyAsync(kafka, """
            topics: [{name: ruled}, {name: bound}, {name: unused}]
            mqttRules: [{filter: a, topic: ruled}]
            queues: [{name: q}]
            bindings: [{source: amq.kafka.bound, destination: q}]
            sql: ["CREATE STREAM s (a INT) WITH (KAFKA_TOPIC='read', FORMAT='JSON', PARTITIONS=1)"]
            """);

        Assert.StartsWith("- topic unused\n0 created", await ApplyAsync(kafka, "topics: []", "--prune"));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task An_edited_insert_does_not_run_next_to_the_old_one()
    {
        await ApplyAsync(kafka, Queries);

        var run = await CommandRun.Of(
            Queries.Replace("< 0", "< 1"),
            ["apply", "-f", "-", "--http-url", $"{kafka.Nodes[0].HttpAddress}", "-b", kafka.BootstrapServers]);

        Assert.Equal(1, run.ExitCode);
        Assert.Contains("rows could arrive twice", run.Error);
    }

    private static Task<TestKafka> StartAsync() => TestKafka.StartAsync(static options => options.Http = true);

    private static Task<string> ExportAsync(TestKafka cluster, params string[] options) =>
        RunAsync(cluster, "", ["export", "--http-url", $"{cluster.Nodes[0].HttpAddress}", .. options]);

    private static Task<string> ApplyAsync(TestKafka cluster, string file, params string[] options) =>
        RunAsync(cluster, $"{file}\n# end\n", ["apply", "-f", "-", "--http-url", $"{cluster.Nodes[0].HttpAddress}", .. options]);

    private static async Task<string> RunAsync(TestKafka cluster, string input, params string[] arguments)
    {
        var run = await CommandRun.Of(input, [.. arguments, "-b", cluster.BootstrapServers]);
        Assert.True(run.ExitCode == 0 && !run.Error.Contains("the export has no"), run.Error);
        return run.Out;
    }

    private async Task<string> CopyAsync()
    {
        var export = await ExportAsync(kafka);
        Assert.Equal("No changes.\n", await ApplyAsync(kafka, await ExportAsync(kafka, "--json"), "--prune"));
        await using var copy = await StartAsync();
        await ApplyAsync(copy, export);
        Assert.Equal(export, await ExportAsync(copy));
        return export;
    }
}
