using System.Text.Json;
using System.Text.Json.Nodes;

namespace ActorBroker.Tests.Cli;

/// <summary>The commands with which a cluster is operated, against a node in this process.</summary>
public sealed class OperatingCommandsTests(RunningNode node) : IClassFixture<RunningNode>, IDisposable
{
    private readonly DirectoryInfo files = Scratch.Create("operating");

    public void Dispose() => files.Delete(recursive: true);

    [Fact]
    public async Task Records_are_deleted_up_to_an_offset()
    {
        await WriteAsync("old", "a\nb\nc\n");
        var file = Write("""{"partitions":[{"topic":"old","partition":0,"offset":2}],"version":1}""");

        var run = await node.Run("", "delete-records", "--offset-json-file", file);

        Assert.Equal(new CommandRun(0, "Executing records delete operation\nRecords delete operation completed:\npartition: old-0\tlow_watermark: 2\n", ""), run);
        Assert.Equal("old:0:2\n", (await node.Run("", "get-offsets", "--topic", "old", "--time", "earliest")).Out);
        Assert.Equal("old:0:3\n", (await node.Run("", "get-offsets", "--topic-partitions", "ol.:0-1")).Out);
        Assert.Equal(1, (await node.Run("", "get-offsets", "--topic", "none")).ExitCode);
    }

    [Fact]
    public async Task A_leader_that_is_the_right_one_stays()
    {
        await node.Run("", "topics", "--create", "--topic", "led");
        var file = Write("""{"partitions":[{"topic":"led","partition":0}]}""");

        Assert.Equal(
            new CommandRun(0, "Valid replica already elected for partitions led-0\n", ""), await node.Run("", "elect", "--election-type", "PREFERRED", "--path-to-json-file", file));
        Assert.Equal(1, (await node.Run("", "elect", "--election-type", "preferred", "--topic", "led", "--partition", "7")).ExitCode);
    }

    [Fact]
    public async Task Moves_are_proposed_started_and_verified()
    {
        await node.Run("", "topics", "--create", "--topic", "moved");
        var proposal = await node.Run("", "reassign", "--generate", "--broker-list", "1", "--topics-to-move-json-file", Write("""{"topics":[{"topic":"moved"}],"version":1}"""));
        var plan = proposal.Out.Split('\n', StringSplitOptions.RemoveEmptyEntries)[^1];
        Assert.Equal("""{"version":1,"partitions":[{"topic":"moved","partition":0,"replicas":[1],"log_dirs":["any"]}]}""", plan);

        var started = await node.Run("", "reassign", "--execute", "--reassignment-json-file", Write(plan));
        var verified = await node.Run("", "reassign", "--verify", "--wait", "--preserve-throttles", "--reassignment-json-file", Write(plan));

        Assert.True(started.ExitCode == 0, started.Error);
        Assert.EndsWith("Successfully started partition reassignment for moved-0\n", started.Out);
        Assert.Equal(new CommandRun(0, "Status of partition reassignment:\nReassignment of partition moved-0 is completed.\n", ""), verified);
        Assert.Equal("No partition reassignments found.\n", (await node.Run("", "reassign", "--list")).Out);
    }

    [Fact]
    public async Task Each_reassign_verb_prints_one_json_value()
    {
        await node.Run("", "topics", "create", "scripted");
        var plan = await Reassign("generate", Write("""{"topics":[{"topic":"scripted"}]}"""), "--broker-list", "1");

        Assert.Equal("""{"version":1,"partitions":[{"topic":"scripted","partition":0,"replicas":[1],"log_dirs":["any"]}]}""", plan);
        Assert.Equal(plan, await Reassign("execute", Write(plan), "--throttle", "1000000"));
        Assert.Equal(plan, await Reassign("execute", Write(plan), "--wait"));
        Assert.Equal(
            """{"completed":true,"partitions":[{"topic":"scripted","partition":0,"replicas":[1],"status":"completed"}],"directories":[]}""",
            await Reassign("verify", Write(plan)));
        Assert.Equal("[]", await Reassign("list"));
        Assert.Equal("""{"partitions":[],"directories":[]}""", await Reassign("cancel", Write(plan)));

        async Task<string> Reassign(params string[] arguments)
        {
            var run = await node.Run("", ["reassign", .. arguments, "--json"]);
            Assert.True(run.ExitCode == 0, run.Error);
            return JsonNode.Parse(run.Out)!.ToJsonString();
        }
    }

    [Fact]
    public async Task Verifying_a_plan_that_was_not_executed_fails_in_json()
    {
        await node.Run("", "topics", "create", "unmoved");
        var plan = Write("""{"partitions":[{"topic":"unmoved","partition":0,"replicas":[2]}]}""");

        var run = await node.Run("", "reassign", "verify", plan, "--json");

        Assert.Equal(1, run.ExitCode);
        Assert.Equal("different", (string?)JsonNode.Parse(run.Out)!["partitions"]![0]!["status"]);
        Assert.Contains("1 rather than 2", (string?)JsonNode.Parse(run.Error)!["error"]);
    }

    [Fact]
    public async Task A_bundle_reports_its_missing_parts_in_json()
    {
        var path = Path.Combine(files.FullName, "json.tar.gz");

        var run = await node.Run("", "bundle", "--output", path, "--data-dir", node.DataDirectory, "--log", path + ".absent", "--json");

        var result = JsonNode.Parse(run.Out)!;
        Assert.Equal(path, (string?)result["path"]);
        Assert.Contains(".absent", (string?)Assert.Single(result["missing"]!.AsArray()));
    }

    [Theory]
    [InlineData("pw = hush-hush-hush-hush-hush\nactorbroker.delegation-tokens.secret-key = ${pw}", "pw = (hidden)")]
    [InlineData("actorbroker.node.idd = 1", "node.idd = 1")]
    public async Task A_bundle_has_the_settings_without_secrets_even_if_they_are_invalid(string settings, string expected)
    {
        var (file, path) = (Write(settings), Path.Combine(files.FullName, $"{Guid.NewGuid():N}.tar.gz"));

        var run = await node.Run("", "bundle", "--output", path, "--data-dir", node.DataDirectory, "--config", file);

        Assert.True(run.ExitCode == 0, run.Error);
        using var archive = new StreamReader(
            new System.IO.Compression.GZipStream(File.OpenRead(path), System.IO.Compression.CompressionMode.Decompress));
        var text = await archive.ReadToEndAsync();
        Assert.Contains(expected, text, StringComparison.Ordinal);
        Assert.DoesNotContain("hush-hush", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Log_directories_and_features_are_shown()
    {
        await node.Run("", "topics", "--create", "--topic", "kept");

        using var json = JsonDocument.Parse((await node.Run("", "log-dirs", "--json", "--topic-list", "kept")).Out);
        var directory = json.RootElement.GetProperty("brokers")[0].GetProperty("logDirs")[0];
        Assert.Equal(node.DataDirectory, directory.GetProperty("logDir").GetString());
        Assert.Equal("kept-0", directory.GetProperty("partitions")[0].GetProperty("partition").GetString());
        Assert.Matches(@"\nmetadata\.version +4\.4-IV2 ", (await node.Run("", "features")).Out);
        Assert.Contains("\tProduce(0): 0 to 13 [usable: 13],\n", (await node.Run("", "api-versions")).Out);
    }

    [Fact]
    public async Task Settings_of_users_and_clients_are_quotas_and_passwords()
    {
        string[] who = ["--entity-type", "users", "--entity-name", "al", "--entity-type", "clients", "--entity-default"];

        Assert.Equal("Completed updating config for user al.\nCompleted updating default config for clients in the cluster.\n", (await node.Run("", ["configs", "--alter", "--add-config", "producer_byte_rate=1024", .. who])).Out);
        Assert.Equal("Completed updating config for user al.\n", (await node.Run("", "configs", "--alter", "--user", "al", "--add-config", "SCRAM-SHA-256=[iterations=8192,password=p]")).Out);

        Assert.Equal("Quota configs for user-principal 'al', the default client-id are producer_byte_rate=1024.0\n", (await node.Run("", ["configs", "--describe", .. who])).Out);
        Assert.Equal("SCRAM credential configs for user-principal 'al' are SCRAM-SHA-256=iterations=8192\n", (await node.Run("", "configs", "--describe", "--user", "al")).Out);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_share_group_gets_records_and_begins_where_it_is_told()
    {
        await node.Run("", "configs", "--alter", "--group", "workers", "--add-config", "share.auto.offset.reset=earliest");
        await WriteAsync("jobs", "a\nb\n");

        var first = await node.Run("", "share-consume", "--topic", "jobs", "--group", "workers", "--max-messages", "2", "--property", "print.delivery=true");
        Assert.Equal(new CommandRun(0, "Delivery:1\ta\nDelivery:1\tb\n", "Processed a total of 2 messages\n"), first);
        Assert.Equal("workers\n", (await node.Run("", "share-groups", "--list")).Out);

        var reset = new CommandRun(1, "", "");
        await Eventually.Holds(async () => (reset = await node.Run("", "share-groups", "--reset-offsets", "--group", "workers", "--topic", "jobs", "--to-earliest", "--execute")).ExitCode == 0, "the group has no members", () => reset.ToString());
        Assert.Equal("a\nb\n", (await node.Run("", "share-consume", "--topic", "jobs", "--group", "workers", "--max-messages", "2")).Out);
    }

    [Fact]
    public async Task Speed_is_measured_in_kafkas_words()
    {
        var produced = await node.Run("", "perf-produce", "--topic", "fast", "--num-records", "100", "--record-size", "10", "--producer-props", "acks=all", "linger.ms=0");
        var consumed = await node.Run("", "perf-consume", "--topic", "fast", "--num-records", "100", "--hide-header");
        var delay = await node.Run("", "e2e-latency", "--topic", "delay", "--num-records", "2", "--record-size", "10");

        Assert.Matches(@"^100 records sent, [0-9.]+ records/sec \([0-9.]+ MB/sec\), [0-9.]+ ms avg latency, [0-9.]+ ms max latency, \d+ ms 50th, \d+ ms 95th, \d+ ms 99th, \d+ ms 99\.9th\.\n$", produced.Out);
        Assert.Matches(@"^[^,]+, [^,]+, [0-9.]+, [0-9.]+, 100, ([0-9.]+, ){4}[0-9.]+\n$", consumed.Out);
        Assert.Matches(@"^0\t[0-9.]+\nAvg latency: [0-9.]+ ms\nPercentiles: 50th = \d+, 99th = \d+, 99\.9th = \d+\n$", delay.Out);
    }

    [Fact]
    public async Task What_is_produced_and_consumed_is_told_as_events()
    {
        var produced = await node.Run("", "verify-producer", "--topic", "told", "--max-messages", "3", "--repeating-keys", "2");
        var consumed = await node.Run("", "verify-consumer", "--topic", "told", "--group-id", "tellers", "--max-messages", "3");

        Assert.Equal(["startup_complete", "producer_send_success", "producer_send_success", "producer_send_success", "shutdown_complete", "tool_data"], Names(produced));
        Assert.Equal((0, 0), (produced.ExitCode, consumed.ExitCode));
        Assert.Equal(["startup_complete", "partitions_assigned"], Names(consumed).Take(2));
        Assert.Contains("\"name\":\"offsets_committed\",\"offsets\":[{\"topic\":\"told\",\"partition\":0,\"offset\":3}],\"success\":true}", consumed.Out);

        static IEnumerable<string> Names(CommandRun run) =>
            run.Out.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(static line => JsonDocument.Parse(line).RootElement.GetProperty("name").GetString()!);
    }

    [Fact]
    public async Task What_is_wrong_is_said_with_what_to_do()
    {
        await node.Run("", "topics", "--create", "--topic", "strict", "--config", "min.insync.replicas=2");

        var write = await node.Run("one\n", "produce", "--topic", "strict", "--command-property", "acks=all");
        var run = await node.Run("", "doctor", "--watch-ms", "1", "--data-dir", node.DataDirectory);

        Assert.Equal(0, write.ExitCode);
        Assert.Contains(
            "WARNING  Writes to strict with acks=all get only 1 replica(s), although min.insync.replicas is 2.\n         "
            + "Add replicas with actorbroker topics alter --replication-factor, or lower the setting.\n",
            run.Out);
    }

    [Fact]
    public async Task A_bundle_has_what_helpers_need()
    {
        var path = Path.Combine(files.FullName, "help.tar.gz");

        var run = await node.Run("", "bundle", "--output", path, "--data-dir", node.DataDirectory, "--log", Write("a line"));

        Assert.True(run.ExitCode == 0, run.Error);
        Assert.DoesNotContain("Not in the bundle", run.Error);
        await using var archive = new System.Formats.Tar.TarReader(new System.IO.Compression.GZipStream(File.OpenRead(path), System.IO.Compression.CompressionMode.Decompress));
        var names = new List<string>();
        while (await archive.GetNextEntryAsync() is { } entry)
        {
            names.Add(entry.Name);
        }

        Assert.Superset(new HashSet<string> { "help/node.json", "help/threads.txt", "help/actors.txt", "help/topics.json", "help/configs.json" }, names.ToHashSet());
    }

    private async Task WriteAsync(string topic, string records)
    {
        await node.Run("", "topics", "--create", "--topic", topic);
        Assert.Equal(0, (await node.Run(records, "produce", "--topic", topic, "--timeout", "0")).ExitCode);
    }

    private string Write(string text)
    {
        var path = Path.Combine(files.FullName, Path.GetRandomFileName());
        File.WriteAllText(path, text);
        return path;
    }
}
