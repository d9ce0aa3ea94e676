using System.Diagnostics;
using System.IO.Compression;
using System.Net;
using System.Text.Json;
using System.Text.RegularExpressions;
using ActorBroker.Client;

namespace ActorBroker.Tests.Deploy;

/// <summary>Runs the program with the variables and the command of the Dockerfile. tests/Suites/Image runs the image itself.</summary>
public sealed class ImageTests : IDisposable
{
    private readonly DirectoryInfo directory = Scratch.Create("image-");
    private readonly List<Process> processes = [];
    private readonly int port = FreePorts.One();
    private readonly int consolePort = FreePorts.One();

    private string Volume => directory.CreateSubdirectory("var/lib/actorbroker").FullName;

    public void Dispose()
    {
        foreach (var process in processes)
        {
            process.Kill();
            process.WaitForExit();
            process.Dispose();
        }

        directory.Delete(recursive: true);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Without_settings_each_client_is_told_the_address_by_which_it_arrived()
    {
        var banner = await StartAsync([]);

        Assert.Contains("[KafkaServer id=1] started", banner);
        Assert.Contains("add -e ACTORBROKER__CONSOLE__ALLOW_REMOTE_ANONYMOUS=true", banner);
        Assert.Equal("localhost", await AdvertisedHostAsync($"127.0.0.1:{port}"));
        Assert.Equal("127.0.0.2", await AdvertisedHostAsync($"127.0.0.2:{port}"));
        Assert.Equal(0, (await RunAsync([], "--image-health")).ExitCode);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Kafkas_variables_apply_and_a_service_accepts_a_containers_name()
    {
        var (advertised, registry) = (FreePorts.One(), FreePorts.One());
        var banner = await StartAsync(
        [
            "CLUSTER_ID=the-shop", $"KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://127.0.0.3:{advertised}",
            $"SCHEMA_REGISTRY_LISTENERS=http://127.0.0.1:{registry}",
        ]);

        Assert.Contains("the-shop", banner);
        Assert.Equal("127.0.0.3", await AdvertisedHostAsync($"127.0.0.1:{advertised}"));
        Assert.Equal(HttpStatusCode.OK, await GetAsync(registry, "/subjects", "schema-registry:8081"));
        Assert.Equal(HttpStatusCode.MisdirectedRequest, await GetAsync(registry, "/subjects", "other.example.com:8081"));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Security_variables_keep_out_a_client_without_a_password()
    {
        var banner = await StartAsync(
            [$"KAFKA_LISTENERS=SASL_PLAINTEXT://127.0.0.1:{port}", "KAFKA_SASL_ENABLED_MECHANISMS=SCRAM-SHA-512"]);

        var (exitCode, output) = await RunAsync([], "topics", "create", "open", "-b", $"127.0.0.1:{port}");

        Assert.Equal(1, exitCode);
        Assert.Contains("SASL", output);
        Assert.Contains($"at http://127.0.0.1:{consolePort} listens on 0.0.0.0:{consolePort} and receives passwords unencrypted", banner);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_mounted_file_of_RabbitMQ_keeps_Kafkas_port_on_loopback()
    {
        var settings = Path.Combine(directory.CreateSubdirectory("etc/rabbitmq").FullName, "rabbitmq.conf");
        await File.WriteAllTextAsync(settings, $"listeners.tcp.default = {FreePorts.One()}\n");

        var banner = await StartAsync(
            [$"ACTORBROKER__AMQP__MANAGEMENT_LISTENER=127.0.0.1:{FreePorts.One()}", "ACTORBROKER__METRICS__LISTENER=127.0.0.1:0"]);

        Assert.Contains($"listeners  PLAINTEXT://127.0.0.1:{port}", banner);
        Assert.Contains(Path.Combine(Volume, "rabbitmq"), banner);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Our_own_variable_overrides_the_default_listener_and_a_local_console_rejects_other_names()
    {
        var own = FreePorts.One();
        await StartAsync([$"ACTORBROKER__LISTENERS=PLAINTEXT://127.0.0.1:{own}"]);

        Assert.Equal("127.0.0.1", await AdvertisedHostAsync($"127.0.0.1:{own}"));
        Assert.Equal(HttpStatusCode.MisdirectedRequest, await GetAsync(consolePort, "/api/v1/topics", "neighbour"));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task An_open_console_accepts_the_name_that_the_node_advertises()
    {
        await StartAsync(
        [
            $"ACTORBROKER__ADVERTISED_LISTENERS=PLAINTEXT://broker-1.example.test:{port}", "ACTORBROKER__NETWORK__CHECK_ADVERTISED=false",
            "ACTORBROKER__CONSOLE__ALLOW_REMOTE_ANONYMOUS=true",
        ]);

        await Eventually.Holds(async () => await GetAsync(consolePort, "/api/v1/session", "Broker-1.example.test") == HttpStatusCode.OK);
        Assert.Equal(HttpStatusCode.MisdirectedRequest, await GetAsync(consolePort, "/api/v1/session", "broker-2.example.test"));
    }

    [Theory]
    [InlineData(false, "actorbroker storage import")]
    [InlineData(true, "with ZooKeeper")]
    [Trait("Category", "Slow")]
    public async Task A_volume_with_kafkas_data_is_left_unchanged(bool usesZooKeeper, string expected)
    {
        var archive = Path.Combine(Checkout.Root, "tests/Unit/ActorBroker.Migration.Tests/KafkaDirectories/kraft-4.4.zip");
        await ZipFile.ExtractToDirectoryAsync(archive, Volume);
        if (usesZooKeeper)
        {
            Directory.Delete(Path.Combine(Volume, "__cluster_metadata-0"), recursive: true);
            await File.WriteAllTextAsync(Path.Combine(Volume, "meta.properties"), "version=0\nbroker.id=1\n");
        }

        var before = Files();

        var (exitCode, output) = await RunAsync([], "start").WaitAsync(Eventually.Deadline);

        Assert.Equal(1, exitCode);
        Assert.Contains(expected, output);
        Assert.Equal(before, Files());

        List<(string, DateTime)> Files() =>
            [.. directory.GetFiles("*", SearchOption.AllDirectories).Select(static file => (file.FullName, file.LastWriteTimeUtc)).Order()];
    }

    [Fact]
    public async Task The_command_can_be_another_program_only_in_the_image()
    {
        Assert.Equal((7, "a b\n"), await RunAsync([], "sh", "-c", "echo 'a b'; exit 7"));
        Assert.Contains("did you mean topics?", (await RunAsync([], "topcs")).Output);
        Assert.Equal(2, (await RunAsync(["ACTORBROKER_IMAGE="], "sh", "-c", "exit 7")).ExitCode);
    }

    [Theory]
    [InlineData("redpanda start --smp 2", 2, "Remove the command:")]
    [InlineData("start --mode dev-container", 2, "Remove the command:")]
    [InlineData("--image-rabbitmq rabbitmqctl -n rabbit@127.0.0.2 ping", 2, "rabbitmqadmin --host")]
    public async Task A_command_for_another_image_or_node_names_the_edit(string command, int exitCode, string advice)
    {
        var result = await RunAsync([], command.Split(' '));

        Assert.Equal(exitCode, result.ExitCode);
        Assert.Contains(advice, result.Output);
    }

    [Fact]
    public async Task The_health_check_of_a_container_without_a_node_advises_disabling_it()
    {
        var (exitCode, output) = await RunAsync([], "--image-health");

        Assert.Equal(1, exitCode);
        Assert.Contains("disable its health check", output);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Category", "Slow")]
    public async Task A_node_is_not_ready_before_its_imported_users_exist(bool usesHttp)
    {
        const int Users = 1000;
        var metrics = FreePorts.One();
        var path = Path.Combine(directory.FullName, "users.json");
        await File.WriteAllTextAsync(path, JsonSerializer.Serialize(
            new { users = Enumerable.Range(0, Users).Select(static index => new { name = $"u{index}", password = "secret" }) }));
        var node = Spawn(
        [
            $"ACTORBROKER__AMQP__LISTENER=127.0.0.1:{FreePorts.One()}", "ACTORBROKER__AMQP__REQUIRE_LOGIN=true",
            $"ACTORBROKER__AMQP__DEFINITIONS={path}", $"ACTORBROKER__METRICS__LISTENER=127.0.0.1:{metrics}",
        ], "start");
        _ = node.StandardOutput.ReadToEndAsync();
        await using var admin = new KafkaAdmin(new ClientOptions { BootstrapServers = $"127.0.0.1:{port}" });

        // Kafka's port serves during the import.
        await admin.DescribeClusterAsync();
        await Eventually.Holds(async () => usesHttp
            ? await GetAsync(metrics, "/health/ready", "localhost") == HttpStatusCode.OK
            : (await RunAsync([], "--image-health")).ExitCode == 0);

        Assert.Equal(Users, (await admin.Users.DescribeAsync()).Count);
    }

    [Fact]
    public async Task Any_user_can_write_the_data_directories()
    {
        // Only root can change an owner, and the modes are what lets other users in.
        var tools = directory.CreateSubdirectory("tools").FullName;
        File.CreateSymbolicLink(Path.Combine(tools, "chown"), "/bin/true");
        var start = new ProcessStartInfo(Path.Combine(Checkout.Root, "deploy", "image", "assemble"), [directory.FullName]);
        start.Environment["PATH"] = $"{tools}:{start.Environment["PATH"]}";
        using var assemble = Process.Start(start)!;
        await assemble.WaitForExitAsync();

        string[] paths = ["var/lib/actorbroker", "var/lib/kafka/data", "bitnami/kafka/data", "kafka", "var/lib/redpanda/data"];
        const UnixFileMode Others = UnixFileMode.OtherRead | UnixFileMode.OtherWrite | UnixFileMode.OtherExecute;
        Assert.Equal(0, assemble.ExitCode);
        Assert.All(paths, path => Assert.Equal(Others, new DirectoryInfo(Path.Combine(directory.FullName, path)).UnixFileMode & Others));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_request_that_arrives_as_the_port_opens_is_served()
    {
        var management = FreePorts.One();
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        http.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String("admin:pw"u8));
        HttpStatusCode? first = null;

        var starting = StartAsync(
        [
            "RABBITMQ_DEFAULT_USER=admin", "RABBITMQ_DEFAULT_PASS=pw", $"RABBITMQ_NODE_PORT={FreePorts.One()}",
            $"ACTORBROKER__AMQP__MANAGEMENT_LISTENER=127.0.0.1:{management}", "ACTORBROKER__METRICS__LISTENER=127.0.0.1:0",
        ]);
        await Eventually.Holds(async () =>
        {
            try
            {
                using var response = await http.GetAsync($"http://127.0.0.1:{management}/api/queues");
                first = response.StatusCode;
                return true;
            }
            catch (HttpRequestException)
            {
                return false;
            }
        });
        await starting;

        Assert.Equal(HttpStatusCode.OK, first);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Rabbitmqs_variables_and_tools_set_up_users_and_queues()
    {
        var management = FreePorts.One();
        Assert.Equal(69, (await ToolAsync("rabbitmq-diagnostics -q ping")).ExitCode);
        await StartAsync(
        [
            "RABBITMQ_DEFAULT_USER=admin", "RABBITMQ_DEFAULT_PASS=pw", $"RABBITMQ_NODE_PORT={FreePorts.One()}",
            $"ACTORBROKER__AMQP__MANAGEMENT_LISTENER=127.0.0.1:{management}", "ACTORBROKER__METRICS__LISTENER=127.0.0.1:0",
        ]);
        Assert.Equal((0, "admin\n"), await ToolAsync("rabbitmqctl -s list_users name"));
        string[] script =
        [
            "rabbitmq-diagnostics -q ping", "rabbitmqctl add_vhost shop", "rabbitmqctl add_user ann secret",
            "rabbitmqctl set_user_tags ann management", "rabbitmqctl set_permissions -p shop ann .* .* .*",
            $"rabbitmqadmin -P {management} -u ann -p secret --vhost=shop declare queue name=orders durable=true",
        ];
        foreach (var line in script)
        {
            var (exitCode, output) = await ToolAsync(line);
            Assert.True(exitCode == 0, $"{line}: {output}");
        }

        Assert.Equal((0, "orders\t0\n"), await ToolAsync("rabbitmqctl -s list_queues -p shop"));
        Assert.Contains($"port: {management},", (await ToolAsync("rabbitmq-diagnostics listeners")).Output);
        Assert.Equal(2, (await ToolAsync("rabbitmqctl delete_queue -p shop orders --if-empty")).ExitCode);
        Assert.Contains("authentication failed", (await ToolAsync($"rabbitmqadmin -P {management} list queues")).Output);

        Task<(int ExitCode, string Output)> ToolAsync(string line) => RunAsync([], ["--image-rabbitmq", .. line.Split(' ')]);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task The_topics_of_a_variable_exist_when_the_node_reports_that_it_is_ready()
    {
        await StartAsync(["KAFKA_CREATE_TOPICS=orders:3:1:compact"]);

        await using var admin = new KafkaAdmin(new ClientOptions { BootstrapServers = $"127.0.0.1:{port}" });
        Assert.Equal(3, (await admin.DescribeTopicsAsync(["orders"]))[0].Partitions.Count);
    }

    private static async Task<string> AdvertisedHostAsync(string address)
    {
        await using var admin = new KafkaAdmin(new ClientOptions { BootstrapServers = address });
        return Assert.Single((await admin.DescribeClusterAsync()).Brokers).Host;
    }

    private static async Task<HttpStatusCode> GetAsync(int httpPort, string path, string host)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { DefaultRequestHeaders = { Host = host } };
        using var response = await http.GetAsync($"http://127.0.0.1:{httpPort}{path}");
        return response.StatusCode;
    }

    /// <summary>Returns the output up to the end of the banner.</summary>
    private async Task<string> StartAsync(string[] variables)
    {
        var node = Spawn(variables, "start");
        var output = "";
        while (!output.Contains("  console  "))
        {
            output += await node.StandardOutput.ReadLineAsync().WaitAsync(Eventually.Deadline)
                ?? throw new InvalidOperationException(output + await node.StandardError.ReadToEndAsync());
        }

        _ = node.StandardOutput.ReadToEndAsync();
        return output;
    }

    private async Task<(int ExitCode, string Output)> RunAsync(string[] variables, params string[] arguments)
    {
        var process = Spawn(variables, arguments);
        var output = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync();
        return (process.ExitCode, string.Concat(output));
    }

    private Process Spawn(string[] variables, params string[] arguments)
    {
        var dockerfile = File.ReadAllText(Path.Combine(Checkout.Root, "deploy", "Dockerfile"));
        Assert.Contains("CMD [\"start\"]", dockerfile);
        var defaults = Regex.Matches(dockerfile, @"ACTORBROKER_IMAGE\w*=\S+").Select(match => match.Value
            .Replace(":9092", $":{port}").Replace(":8080", $":{consolePort}"));
        var start = new ProcessStartInfo(ScriptRun.Program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true };
        start.Environment["DOTNET_ROOT"] = ScriptRun.DotnetRoot;

        // This machine may have /etc/rabbitmq or /etc/kafka, which the image would take for mounted files.
        start.Environment["ACTORBROKER_IMAGE_ROOT"] = directory.FullName;
        foreach (var parts in defaults.Concat(variables).Select(static one => one.Split('=', 2)))
        {
            start.Environment[parts[0]] = parts[1];
        }

        processes.Add(Process.Start(start)!);
        return processes[^1];
    }
}
