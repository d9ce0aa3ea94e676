using System.Text.RegularExpressions;
using ActorBroker.Client;
using ActorBroker.Tests.Deploy;

namespace ActorBroker.Tests.Start;

public sealed partial class UnusedServicesTests
{
    // Offsets from a node's client port. deploy/local-cluster defines the first two.
    private const int ClusterPort = 101;
    private const int LinksPort = 201;
    private const int ConsolePort = 300;

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [Trait("Category", "Slow")]
    public async Task Unused_services_load_no_assembly_open_no_port_and_create_no_topic(short nodes)
    {
        if (!OperatingSystem.IsLinux())
        {
            return;
        }

        int[] offsets = nodes == 1 ? [0, ConsolePort] : [0, ClusterPort, LinksPort, ConsolePort];
        var port = FreePorts.With([.. offsets.SelectMany(offset => Enumerable.Range(offset, nodes)).Skip(1)]);
        var (directory, script) = (Scratch.Create("unused-"), Path.Combine(Checkout.Root, "deploy/local-cluster"));
        var cluster = new Launcher(script, directory.FullName, port, [$"console.listener=127.0.0.1:{{port+{ConsolePort}}}"], nodes)
        {
            Executable = ScriptRun.Program,
        };
        try
        {
            await Task.Run(cluster.Start);
            foreach (var id in Enumerable.Range(1, nodes))
            {
                await Task.Run(() => BrokerCalls.AwaitMetadata(cluster.AddressOf(id), Eventually.Deadline));
            }

            await using var admin = new KafkaAdmin(new ClientOptions { BootstrapServers = cluster.Address.ToString() });
            await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = cluster.Address.ToString() });
            (await admin.CreateTopicsAsync([new NewTopic("orders", Partitions: nodes, ReplicationFactor: nodes)]))[0].ThrowIfFailed();
            await producer.ProduceAsync(new ProducerRecord("orders", "key", "value"));

            // The audit log has recorded the topic's creation.
            await Eventually.Holds(async () =>
                (await admin.ListTopicsAsync(includeInternal: true)).Select(static topic => topic.Name).ToHashSet()
                    .SetEquals(["orders", "__audit"]));
            foreach (var (index, process) in cluster.Processes.Index())
            {
                var mapped = await File.ReadAllTextAsync($"/proc/{process.Id}/maps");
                Assert.Contains("ActorBroker.Services.dll", mapped);
                Assert.Empty(ServiceAssembly().Matches(mapped).Select(static match => match.Value).Distinct());
                await Eventually.Holds(
                    () => ListeningPorts(process.Id).Order().SequenceEqual(offsets.Select(offset => port + index + offset)),
                    details: () => string.Join(", ", ListeningPorts(process.Id)));
            }

            // The console loads the queues only when one of their pages calls the management API.
            using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
            http.BaseAddress = new($"http://127.0.0.1:{port + ConsolePort}");
            foreach (var path in (string[])["/queues", "/api/v1/session", "/api/v1/overview", "/api/v1/topics", "/api/v1/flow"])
            {
                await http.GetStringAsync(path);
            }

            await http.GetStringAsync("/api/v1/mqtt/clients");
            var maps = $"/proc/{cluster.Processes.First().Id}/maps";
            Assert.DoesNotMatch(@"ActorBroker\.(Amqp|Queues|Mqtt)", await File.ReadAllTextAsync(maps));
            Assert.Equal("[]", await http.GetStringAsync("/rabbitmq/api/queues"));
            Assert.Contains("ActorBroker.Queues.dll", await File.ReadAllTextAsync(maps));
        }
        finally
        {
            await Task.Run(cluster.Stop);
            directory.Delete(recursive: true);
        }
    }

    private static IEnumerable<int> ListeningPorts(int processId)
    {
        const string Listening = "0A";
        var open = new DirectoryInfo($"/proc/{processId}/fd").GetFileSystemInfos().Select(static file => file.LinkTarget).ToHashSet();
        var ports = from table in Directory.GetFiles($"/proc/{processId}/net", "tcp*")
                    from line in File.ReadLines(table)
                    let columns = line.Split(' ', StringSplitOptions.RemoveEmptyEntries)
                    where columns[3] == Listening && open.Contains($"socket:[{columns[9]}]")
                    select Convert.ToInt32(columns[1].Split(':')[1], 16);
        return ports.Distinct();
    }

    [GeneratedRegex(@"/(ActorBroker\.(Backup|Balancing|Client|Connect|Console|Http|Mirroring|Rest|Schema|Sql|Streams|Tiering)"
        + @"|ActorBroker\.(Amqp|Mqtt|Queues|Services\.Runtime)|AWSSDK|Microsoft\.AspNetCore)[\w.]*\.dll")]
    private static partial Regex ServiceAssembly();
}
