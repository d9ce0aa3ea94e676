using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using ActorBroker.Cli;
using ActorBroker.Configuration;
using ActorBroker.Model.Security;
using Azure.Messaging.ServiceBus;
using Azure.Messaging.ServiceBus.Administration;

namespace ActorBroker.Guarantees.Tests.Encryption;

/// <summary>Clusters on disk with one secret of each kind, and an operator's commands for them.</summary>
public abstract class SecretSite : IAsyncLifetime
{
    protected const string Password = "open-sesame";

    private readonly DirectoryInfo scratch = Scratch.Create("encryption");
    private readonly List<IAsyncDisposable> clusters = [];

    protected string OldKey { get; } = NewRandomKey();

    protected string NewKey { get; } = NewRandomKey();

    /// <summary>Gets a valid key that JSON stores without escapes.</summary>
    protected static string EntityKey { get; } = $"{new string('k', 42)}A=";

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await Task.WhenAll(clusters.Select(cluster => cluster.DisposeAsync().AsTask()));
        scratch.Delete(recursive: true);
    }

    protected static string IdOf(string key) => KeyRing.IdOf(Convert.FromBase64String(key));

    protected static async Task<(int Code, string Text)> RunAsync(params string[] arguments)
    {
        using var text = new StringWriter();
        var output = TextWriter.Synchronized(text);
        var code = await CommandLine.RunAsync(arguments, new CommandContext(() => Stream.Null, output, output, false, false));
        return (code, $"{text}");
    }

    protected static async Task RestartAsync(TestNode node, params string[] keys)
    {
        await node.EndAsync(closesLogs: true);
        var ring = keys is [] ? KeyRing.Empty : EncryptionBinder.Parse(string.Join(',', keys), "keys");
        node.Reconfigure = options => options with { Encryption = new() { Keys = ring } };
        await node.StartAsync().WaitAsync(Eventually.Deadline);
    }

    protected string PathOf(string name) => Path.Combine(scratch.FullName, name);

    /// <summary>Returns the files below a folder that contain one of the texts, or that were replaced during the search.</summary>
    protected List<string> FilesWith(string folder, params string[] texts) =>
    [
        .. new DirectoryInfo(PathOf(folder)).GetFiles("*", SearchOption.AllDirectories).Where(file =>
        {
            try
            {
                return file.Length > 0 && File.ReadAllBytes(file.FullName) is var bytes
                    && texts.Any(text => bytes.AsSpan().IndexOf(Encoding.UTF8.GetBytes(text)) >= 0);
            }
            catch (FileNotFoundException)
            {
                return true;
            }
        }).Select(file => file.FullName),
    ];

    private protected static async Task<string> DoctorAsync(Site site) =>
        (await RunAsync("doctor", "--watch-ms", "0", "--bootstrap-server", site.Kafka.BootstrapServers)).Text;

    private protected static async Task<SecretsReport> ReportOfAsync(Site site) => SecretsReport.Parse(
        (await site.Admin.DescribeConfigsAsync([ConfigResource.Broker(1)], [SecretsReport.EntryName]))[0].Entries[0].Value)!;

    private protected static Task UntilAllUseAsync(Site site, string? key)
    {
        var id = key is null ? null : IdOf(key);
        SecretsReport? report = null;
        return Eventually.Holds(
            async () =>
            {
                report = await ReportOfAsync(site);
                return report is { UnreadTopics: [], Secrets: [_, ..] secrets } && secrets.All(one => one.KeyId == id);
            },
            $"all secrets use the key {id}",
            () => $"{report?.Format()} {site.Problems}");
    }

    private protected async Task<Site> StartAsync(string folder, string? key, int nodes = 1, Action<TestKafkaOptions>? configure = null)
    {
        var site = await Site.StartAsync(nodes, options =>
        {
            options.DataDirectory = PathOf(folder);
            options.HasMachineClocks = false;
            options.Config("connect.allowed-paths", scratch.FullName).Config("encryption.keys", key ?? "")
                .Config("log.cleaner.backoff.ms", "100").Config("log.segment.delete.delay.ms", "0");
            configure?.Invoke(options);
        });
        clusters.Add(site);
        return site;
    }

    /// <summary>Creates a connector with a password in one of its settings, and an entity with a key.</summary>
    private protected async Task AddServiceSecretsAsync(Site site)
    {
        await site.CreateTopicAsync("lines");
        await File.AppendAllTextAsync(PathOf("lines.txt"), "");
        var settings = new JsonObject
        {
            ["connector.class"] = "FileStreamSource",
            ["topic"] = "lines",
            ["transforms"] = "route",
            ["transforms.route.type"] = "org.apache.kafka.connect.transforms.RegexRouter",
            ["transforms.route.regex"] = $"password={Password}",
            ["transforms.route.replacement"] = "unused",
            ["file"] = PathOf("lines.txt"),
        };
        await site.CallAsync("PUT", "/connect/connectors/lines/config", settings, default);
        var administration = new ServiceBusAdministrationClient(site.Entry.AzureConnectionString);
        QueueProperties queue = await administration.QueueExistsAsync("jobs")
            ? await administration.GetQueueAsync("jobs")
            : await administration.CreateQueueAsync("jobs");
        queue.AuthorizationRules.Add(new SharedAccessAuthorizationRule("sender", EntityKey, [AccessRights.Send]));
        QueueProperties updated = await administration.UpdateQueueAsync(queue);
        Assert.Equal(EntityKey, ((SharedAccessAuthorizationRule)updated.AuthorizationRules[0]).PrimaryKey);
    }

    private protected async Task UseServiceSecretsAsync(Site site)
    {
        var line = $"{Guid.NewGuid()}";
        await File.AppendAllLinesAsync(PathOf("lines.txt"), [line]);
        await Eventually.Holds(async () => (await site.ReadAllAsync("lines")).Contains(line, StringComparison.Ordinal));
        await using var bus = new ServiceBusClient($"Endpoint=sb://127.0.0.1:{site.Entry.AmqpAddress.Port};SharedAccessKeyName=sender;"
            + $"SharedAccessKey={EntityKey};UseDevelopmentEmulator=true");
        await bus.CreateSender("jobs").SendMessageAsync(new(line));
    }

    /// <summary>Creates a link and a dynamic password. Returns a function that sends a record through the link.</summary>
    private protected async Task<Func<Task>> AddMetadataSecretsAsync(Site site)
    {
        var source = await TestKafka.StartAsync(options => options.User("mirror", Password).Topic("orders"));
        clusters.Add(source);
        await site.RunAsync(
            "links", "--create", "--link", "east", "--source", source.BootstrapServers, "--topics", "orders",
            "--source-property", "security.protocol=SASL_PLAINTEXT", "--source-property", "sasl.mechanism=PLAIN",
            "--source-property", "sasl.username=mirror", "--source-property", $"sasl.password={Password}");
        Assert.True(await site.TrySetAsync(ConfigResource.Broker(1), "listener.name.plaintext.plain.sasl.jaas.config", Password));
        await Eventually.Holds(async () => (await site.Admin.ListTopicsAsync()).Any(topic => topic.Name == "orders"));
        return async () =>
        {
            var value = $"{Guid.NewGuid()}";
            await using var producer = new KafkaProducer(
                new() { BootstrapServers = source.BootstrapServers, Security = source.SecurityOf("mirror") });
            await producer.ProduceAsync(new("orders", null, value));
            await Eventually.Holds(async () => (await site.ReadAllAsync("orders")).Contains(value, StringComparison.Ordinal));
        };
    }

    private static string NewRandomKey() => Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));
}
