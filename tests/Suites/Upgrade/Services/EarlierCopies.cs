using System.Diagnostics;
using ActorBroker.Client;
using ActorBroker.Harness;
using ActorBroker.Upgrade.Kept;

namespace ActorBroker.Upgrade.Services;

/// <summary>An earlier release's standby and its backup command copy a node of this build, with the state of its services.</summary>
internal sealed class EarlierCopies(string program, string earlier, string work, CheckReport report)
{
    private const string Tuned = "tuned";

    private static readonly string[] Definitions =
    [
        "_actorbroker-queues", "_actorbroker-connect-configs", "_actorbroker-connect-offsets", "_confluent-ksql-actorbroker__command_topic",
    ];

    private static readonly Dictionary<string, string?> OwnSettings = new()
    {
        ["flush.mode"] = "interval",
        ["segment.bytes"] = "65536",
        ["schema.validation.level"] = "payload",
    };

    private readonly string files = Directory.CreateDirectory(Path.Combine(work, "copied-files")).FullName;
    private readonly string backup = Path.Combine(work, "copied-files", "backup");

    public async Task RunAsync()
    {
        var source = await StartAsync("source", program);
        using var client = new ServiceClient(source);
        await client.CreateTopicAsync(Tuned, OwnSettings);
        IKeptService[] services =
            [new KeptSchemas(client), new KeptConnector(client, files), new KeptQuery(client), new KeptQueues(client)];
        foreach (var service in services)
        {
            await service.CreateAsync();
            await service.WriteAsync(1);
            var difference = await service.FindDifferenceAsync(service.Expect(1));
            report.Add($"{service.Name} has state to copy", difference is null, difference ?? "");
        }

        var ends = await ReadEndsAsync(client);
        report.Add("the services' topics have records", Definitions.All(topic => ends.GetValueOrDefault(topic) > 0), "");
        client.Run(earlier, "backup", "create", "--dir", backup);
        await CheckStandbyAsync(source, ends);
        source.Stop();
        await CheckRestoreAsync(ends);
    }

    /// <summary>Returns the sum of each topic's end offsets, without the topics that are valid in only one cluster.</summary>
    private static async Task<Dictionary<string, long>> ReadEndsAsync(ServiceClient client)
    {
        await using var admin = client.CreateAdmin();
        var topics = (await admin.ListTopicsAsync(includeInternal: true)).Where(static topic =>
            !topic.Name.StartsWith("__", StringComparison.Ordinal) && !topic.Name.EndsWith("_processing_log", StringComparison.Ordinal));
        return (await admin.Survey.OffsetsAsync(topics, OffsetSpec.Latest)).GroupBy(static end => end.Key.Topic)
            .ToDictionary(static topic => topic.Key, static topic => topic.Sum(static end => end.Value));
    }

    private async Task CheckStandbyAsync(Nodes source, Dictionary<string, long> ends)
    {
        var standby = await StartAsync("standby", earlier);
        using var client = new ServiceClient(standby);
        client.Run(earlier, "links", "create", "dr", "--source", source.Bootstrap, "--topics", ".*");
        await CompareAsync("the earlier release's standby", client, ends);
        standby.Stop();
    }

    private async Task CheckRestoreAsync(Dictionary<string, long> ends)
    {
        const string Queue = "/rabbitmq/api/queues/shop/dead";
        const string Topic = "vhost.shop.queue.dead";
        var target = await StartAsync("restored", program);
        using var client = new ServiceClient(target);
        client.Run(earlier, "restore", "--dir", backup, "--keep-offsets");
        await CompareAsync("the earlier release's backup", client, ends);

        // The restore of a single queue appends to the definitions of a running cluster.
        await Nodes.Await("the queue is restored", HasMessageAsync);
        await client.SendAsync(HttpMethod.Delete, Queue, null);
        await Nodes.Await("the queue's topic is deleted", async () => !(await ReadEndsAsync(client)).ContainsKey(Topic));
        var (isDone, output) = CommandLine.Run(earlier, target.Bootstrap, "restore", "--dir", backup, "--topic", Topic);
        report.Add("the earlier release restores a deleted queue", isDone, output.Split('\n')[^1]);
        await Nodes.Await("the deleted queue is back", HasMessageAsync);
        target.Stop();

        async Task<bool> HasMessageAsync()
        {
            try
            {
                return (long?)(await client.GetAsync(Queue))["messages"] == 1;
            }
            catch (HttpRequestException)
            {
                return false;
            }
        }
    }

    private async Task CompareAsync(string copy, ServiceClient client, Dictionary<string, long> ends)
    {
        var clock = Stopwatch.StartNew();
        List<string> behind = [];
        await Nodes.Await($"{copy} is compared", async () =>
        {
            var copied = await ReadEndsAsync(client);
            behind = [.. ends.Where(end => copied.GetValueOrDefault(end.Key, -1) < end.Value).Select(static end => end.Key)];
            return behind is [] || clock.Elapsed > Eventually.Deadline;
        });
        report.Add($"{copy} has all {ends.Count} topics", behind is [], string.Join(", ", behind));

        await using var admin = client.CreateAdmin();
        var found = (await admin.DescribeConfigsAsync([ConfigResource.Topic(Tuned)]))[0].Entries;
        var missing = OwnSettings.Except(found.Select(static entry => KeyValuePair.Create(entry.Name, entry.Value))).ToList();
        report.Add($"{copy} has the settings that Kafka rejects", missing is [], string.Join(", ", missing));
    }

    private async Task<Nodes> StartAsync(string name, string version)
    {
        var nodes = new Nodes(Path.Combine(work, $"copied-{name}"), 1, Nodes.FreePort());
        await nodes.StartAsync(
            version,
            [
                .. KeptData.Settings, Nodes.HttpSetting, $"connect.allowed-paths={files}", "connect.offset-partitions=1",
                "connect.status-partitions=1", "connect.offset-flush-interval=200ms",
            ]);
        return nodes;
    }
}
