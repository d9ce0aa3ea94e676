using System.Diagnostics;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Harness;
using ActorBroker.Upgrade.Kept;

namespace ActorBroker.Upgrade.Services;

/// <summary>The part of a fixture with one node that holds paused groups, an unfinished live reset and a deleted topic.</summary>
internal static class SteeringFixture
{
    private const string ClusterName = "steering";

    private static readonly string[] Rewind = ["groups", "reset-offsets", "billing", "-t", "orders:1", "--shift-by", "-2", "--live",
        "--execute"];

    /// <summary>
    /// Pauses one partition, starts to rewind another while its consumer is frozen, and deletes a topic that a group has read.
    /// </summary>
    public static async Task KeepAsync(string program, string work, Release release, string kept)
    {
        var nodes = NodesOf(work, release);
        await StartAsync(nodes, program);
        Run(program, nodes, "topics", "create", "orders", "refunds", "-p", "2");
        Run(program, nodes, "topics", "protect", "orders");
        await ProduceAsync(nodes);
        Run(program, nodes, "consume", "refunds", "-g", "accounting", "--to-end", "--from-beginning");
        Run(program, nodes, "topics", "delete", "refunds", "--yes");
        Run(program, nodes, "share-groups", "reset-offsets", "mailer", "-t", "orders", "--to-earliest", "--execute");
        Run(program, nodes, "groups", "pause", "mailer");

        using var consumer = Process.Start(program, ["consume", "orders", "-g", "billing", "--from-beginning", "-b", nodes.Bootstrap,
            "--command-property", "session.timeout.ms=15000"]);
        try
        {
            await Nodes.Await("the orders are consumed", () => Task.FromResult(ListOffsets(program, nodes, "billing") == "3 3"));
            Run(program, nodes, "groups", "pause", "billing", "-t", "orders:0");
            Run(program, nodes, "groups", "reset-offsets", "billing", "-t", "orders:0", "--to-offset", "2", "--live", "--execute");
            CommandLine.Execute("kill", "-STOP", $"{consumer.Id}");
            CommandLine.Run(program, nodes.Bootstrap, [.. Rewind, "--wait-ms", "2000"]);
            Keeper.Collect(nodes, Path.Combine(kept, ClusterName), DescribeSteering(program, nodes, "billing"));
        }
        finally
        {
            consumer.Kill();
        }
    }

    public static async Task CheckAsync(string program, string work, Release release, CheckReport report)
    {
        var nodes = NodesOf(work, release);
        var steering = Keeper.Unpack(release, ClusterName, nodes);
        await StartAsync(nodes, program);

        Add("the pause and the unfinished reset remain", steering, DescribeSteering(program, nodes, "billing"));
        Run(program, nodes, Rewind);
        Add("the reset can be finished", "2 1", ListOffsets(program, nodes, "billing"));
        Add("the pause outlasts the reset", "orders:0|", DescribeSteering(program, nodes, "billing"));
        Add("the share group is paused", "True", $"{Run(program, nodes, "share-groups", "describe", "mailer").Contains("paused")}");
        Add("the protection remains", "False",
            $"{CommandLine.Run(program, nodes.Bootstrap, "topics", "delete", "orders", "--yes").IsDone}");
        Run(program, nodes, "topics", "undelete", "refunds");
        var lines = Run(program, nodes, "consume", "refunds", "-p", "1", "--to-end").Split('\n');
        Add("the deleted topic has its records", "0 1 2", string.Join(' ', lines.SkipLast(1))); // The last line is the count.
        await Nodes.Await("the positions have returned", () => Task.FromResult(ListOffsets(program, nodes, "accounting") != ""));
        Add("its group has its positions", "3 3", ListOffsets(program, nodes, "accounting"));
        nodes.Stop();

        void Add(string check, string expected, string found) => report.Add($"{release.Name} steering: {check}", found == expected, found);
    }

    private static async Task ProduceAsync(Nodes nodes)
    {
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = nodes.Bootstrap });
        foreach (var topic in (string[])["orders", "refunds"])
        {
            for (var index = 0; index < 6; index++)
            {
                await producer.ProduceAsync(new ProducerRecord(topic, null, $"{index / 2}") { Partition = index % 2 });
            }
        }
    }

    private static string Run(string program, Nodes nodes, params string[] arguments) =>
        CommandLine.Run(program, nodes.Bootstrap, arguments) is var result && result.IsDone
            ? result.Output
            : throw new InvalidOperationException($"{string.Join(' ', arguments)}: {result.Output}");

    private static JsonNode? Describe(string program, Nodes nodes, string group)
    {
        // Warnings follow the JSON.
        var output = CommandLine.Run(program, nodes.Bootstrap, "groups", "describe", group, "--json").Output;
        var reader = new Utf8JsonReader(Encoding.UTF8.GetBytes(output));
        return output is ['[', ..] && JsonNode.Parse(ref reader) is JsonArray and [var found] ? found : null;
    }

    private static string ListOffsets(string program, Nodes nodes, string group) =>
        string.Join(' ', Describe(program, nodes, group)?["offsets"]!.AsArray().Select(static row => row!["currentOffset"]) ?? []);

    private static string DescribeSteering(string program, Nodes nodes, string group) =>
        Describe(program, nodes, group)?["steering"] is { } found ? $"{found["paused"]}|{found["move"]?["request"]}" : "none";

    private static Nodes NodesOf(string work, Release release) =>
        new(Path.Combine(work, $"{release.Name}-{ClusterName}"), 1, Nodes.FreePort());

    private static Task StartAsync(Nodes nodes, string program) =>
        nodes.StartAsync(program, [.. KeptData.Settings, "log.retention.ms=-1", "topics.deleted-retention=36500d"]);
}
