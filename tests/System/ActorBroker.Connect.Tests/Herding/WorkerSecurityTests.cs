using ActorBroker.Client;
using ActorBroker.Connect.Runtime;
using ActorBroker.Connect.Security;
using ActorBroker.Model.Options;
using ActorBroker.Protocol;

namespace ActorBroker.Connect.Tests.Herding;

[Collection(nameof(SecuredWorker))]
public sealed class WorkerSecurityTests(SecuredWorker worker)
{
    private const string Careless = "connector.class=CarelessSource";
    private static readonly string ConfigTopic = new ConnectOptions().ConfigTopic;

    private readonly WorkerApi api = worker.As("admin");

    [Fact]
    public async Task Viewing_and_managing_need_their_cluster_permissions()
    {
        (await worker.As("wil").GetAsync("/connectors")).Expect(403);
        (await worker.As("vic").GetAsync("/connectors")).Expect(200);
        (await worker.As("vic").PutAsync("denied", Careless)).Expect(403);
        (await api.SendAsync("POST", "/internal/append", "{}")).Expect(403);
    }

    [Fact]
    public async Task A_connector_has_its_authors_ACLs_and_recovers_when_they_are_granted()
    {
        var topic = await worker.Kafka.NewTopicAsync();
        await File.WriteAllTextAsync(worker.PathOf("ann.txt"), "hello\n");
        (await worker.As("ann").PutSourceAsync("anns", "ann.txt", topic)).Expect(201);
        await api.UntilTaskAsync("anns", "FAILED");
        Assert.Empty(await worker.Kafka.RecordsAsync(topic));

        await worker.Kafka.Admin.Acls.CreateAsync([new(new(AclResourceType.Topic, topic), "User:ann", AclOperation.Write)]);

        await WorkerApi.ExpectValuesAsync(worker.Kafka, topic, "hello");
        await api.UntilTaskAsync("anns", "RUNNING");
        var metrics = (await api.GetAsync("/connectors/anns/metrics")).Expect(200, "User:ann").Json;
        Assert.NotEqual(0, (int)metrics["tasks"]![0]!["restarts"]!);
    }

    [Fact]
    public async Task A_wildcard_ACL_does_not_cover_the_config_topic()
    {
        (await api.PutAsync("guarded", Careless)).Expect(201);
        await using var producer =
            new KafkaProducer(new() { BootstrapServers = worker.Kafka.BootstrapServers, Security = worker.Kafka.SecurityOf("wil") });

        var error = await Assert.ThrowsAnyAsync<KafkaException>(() => producer.ProduceAsync(new(ConfigTopic, "connector-x", "{}")));

        Assert.Equal(ErrorCode.TopicAuthorizationFailed, error.Error);
    }

    [Fact]
    public async Task A_connector_without_a_principal_runs_only_after_a_user_saves_it()
    {
        (await api.PutAsync("orphan", Careless)).Expect(201);
        await using var producer =
            new KafkaProducer(new() { BootstrapServers = worker.Kafka.BootstrapServers, Security = worker.Kafka.SecurityOf("admin") });

        await producer.ProduceAsync(new(ConfigTopic, "connector-orphan", $"{{\"properties\":{WorkerApi.Settings(Careless)}}}"));
        await api.UntilAsync("/connectors/orphan/status", "connect.default-principal");

        (await api.SendAsync("PATCH", "/connectors/orphan/config", "{}")).Expect(200);
        await api.UntilAsync("/connectors/orphan/status", "\"connector\":{\"state\":\"RUNNING\"");
    }

    [Fact]
    public async Task Secrets_appear_in_no_response_log_or_console_page()
    {
        (await api.PutAsync("leaky", Careless, "fail=true", "pin=swordfish1", "target=db://u:swordfish2@h/?sslpassword=swordfish3"))
            .Expect(201);
        (await api.UntilTaskAsync("leaky", "FAILED")).Expect(200, "db://u:[hidden]@h/?sslpassword=[hidden] rejected [hidden]");
        var console = new WorkerApi($"{worker.Kafka.Nodes[0].HttpAddress}api/v1", "admin:pw");

        WorkerReply[] replies =
        [
            await api.GetAsync("/connectors?expand=info&expand=status"), await api.GetAsync("/connectors/leaky/tasks"),
            await api.GetAsync("/connectors/leaky/errors"),
            await api.SendAsync("PUT", "/connector-plugins/CarelessSource/config/validate", WorkerApi.Settings("pin=swordfish1")),
            await console.UntilAsync($"/topics/{ConfigTopic}/messages", "connector-leaky"), // A page ends early on a busy machine.
        ];
        (await api.SendAsync("DELETE", "/connectors/leaky")).Expect(204);

        Assert.All(replies, static reply => Assert.DoesNotContain("swordfish", reply.Expect(200).Text));
        Assert.Contains("Using [hidden] ", worker.Lines);
        Assert.DoesNotContain("swordfish", string.Concat(worker.Lines));
    }

    [Fact]
    public async Task A_masked_secret_is_kept_unless_its_destination_could_change()
    {
        (await api.PutAsync("masked", Careless, "pin=[hidden]")).Expect(400, "Enter the secret");
        (await api.PutAsync("masked", Careless, "pin=4711", "target=a")).Expect(201, "[hidden]");
        await Eventually.Holds(static () => CarelessSource.Starts.Contains(("masked", "4711")));

        (await api.PutAsync("masked", Careless, "pin=[hidden]", "target=b")).Expect(400, "Enter pin again");
        (await api.SendAsync("PATCH", "/connectors/masked/config", WorkerApi.Settings("target=b"))).Expect(400, "Enter pin again");
        (await api.PutAsync("masked", Careless, "pin=[hidden]", "target=a", "tasks.max=2", "fail=false")).Expect(200);

        await Eventually.Holds(static () => CarelessSource.Starts.Count(static start => start == ("masked", "4711")) == 2);
    }

    [Fact]
    public async Task Placeholders_are_resolved_at_each_start_and_never_stored()
    {
        const string Pin = "${env:CONNECT_TEST_PIN}/${file:pins.properties:pin}/${dir:.:pin}/${other:x}";
        Environment.SetEnvironmentVariable("CONNECT_TEST_PIN", "marlin1");
        await File.WriteAllTextAsync(worker.PathOf("pins.properties"), "pin = marlin2\r\n", System.Text.Encoding.Unicode);
        await File.WriteAllTextAsync(worker.PathOf("pin"), "marlin3\n");
        (await api.PutAsync("provided", Careless, $"pin={Pin}")).Expect(201);
        await Eventually.Holds(static () => CarelessSource.Starts.Contains(("provided", "marlin1/marlin2/marlin3/${other:x}")));

        await File.WriteAllTextAsync(worker.PathOf("pin"), "marlin4");
        (await api.SendAsync("POST", "/connectors/provided/tasks/0/restart")).Expect(204);

        await Eventually.Holds(static () => CarelessSource.Starts.Contains(("provided", "marlin1/marlin2/marlin4/${other:x}")));
        Assert.DoesNotContain("marlin", (await api.PutAsync("bad", Careless, "key.converter=${dir:.:pin}")).Expect(400).Text);
        Assert.DoesNotContain("marlin", string.Concat((await worker.Kafka.RecordsAsync(ConfigTopic)).Select(static one => one.ValueText)));
    }

    [Fact]
    public async Task Compaction_can_remove_every_secret_of_a_deleted_connector()
    {
        (await api.PutAsync("erased", Careless, "pin=barracuda")).Expect(201);
        await api.UntilTaskAsync("erased", "RUNNING");
        (await api.SendAsync("PUT", "/connectors/erased/stop")).Expect(204);

        (await api.SendAsync("DELETE", "/connectors/erased")).Expect(204);

        var keys = (await worker.Kafka.RecordsAsync(ConfigTopic)).GroupBy(static record => record.KeyText);
        Assert.DoesNotContain("barracuda", string.Concat(keys.Select(static records => records.Last().ValueText)));
    }

    [Fact]
    public async Task Changes_are_audited_without_their_settings()
    {
        var body = $$"""{"name":"audited","config":{{WorkerApi.Settings(Careless, "pin=halibut")}}}""";
        (await worker.As("ann").SendAsync("POST", "/connectors", body)).Expect(201);
        (await api.SendAsync("DELETE", "/connectors/audited")).Expect(204);

        var (path, entries) = (worker.PathOf("../audit.log"), "");
        await Eventually.Holds(() => File.Exists(path));
        using var log = new StreamReader(File.Open(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
        await Eventually.Holds(() => (entries += log.ReadToEnd()).Contains("/connectors/audited", StringComparison.Ordinal));

        Assert.Matches("User:ann.*connector audited.*POST", entries);
        Assert.Matches("User:admin.*connector audited.*DELETE", entries);
        Assert.DoesNotContain("halibut", entries);
    }

    [Theory]
    [InlineData("http://ours.invalid", true)]
    [InlineData("http://theirs.invalid", false)]
    public void The_workers_registry_credentials_are_inherited_only_with_its_URL(string url, bool isInherited)
    {
        var defaults = new Dictionary<string, string>
        {
            ["value.converter"] = "AvroConverter",
            ["value.converter.schema.registry.url"] = "http://ours.invalid",
            ["value.converter.basic.auth.user.info"] = "worker:pw",
            ["value.converter.auto.register.schemas"] = "false",
        };
        var reader = new ConnectorSettingsReader(new Dictionary<string, string?>
        {
            ["name"] = "n",
            ["connector.class"] = "CarelessSource",
            ["value.converter.schema.registry.url"] = url,
        });

        var pipeline = new PipelineSpec(reader, reader.Bind<FrameworkOptions>(), new([], worker), defaults);

        var settings = pipeline.Converters[ConverterRole.Value].Settings;
        Assert.Equal((isInherited, "false"), (settings.ContainsKey("basic.auth.user.info"), settings["auto.register.schemas"]));
    }

    [Theory]
    [InlineData("db://me@corp:swordfish@h/", "db://me@corp:[hidden]@h/")]
    [InlineData("db://${file:/users:name}:swordfish@h/", "db://${file:/users:name}:[hidden]@h/")]
    [InlineData("db://h/?password=sword;fi sh&user=u", "db://h/?password=[hidden]&user=u")]
    [InlineData("Password='sword; fish';User=u", "Password=[hidden];User=u")]
    public async Task A_password_inside_a_setting_is_masked_whole(string target, string masked) =>
        (await api.SendAsync("PUT", "/connector-plugins/CarelessSource/config/validate", WorkerApi.Settings($"target={target}")))
            .Expect(200, masked);

    [Theory]
    [InlineData("../outside.txt", "connect.allowed-paths")]
    [InlineData("../files2/in.txt", "connect.allowed-paths")]
    [InlineData("link/outside.txt", "connect.allowed-paths")]
    [InlineData("${file:link/outside.txt:key}", "connect.providers.allowed-paths")]
    [InlineData("${dir:.:../outside.txt}", "connect.providers.allowed-paths")]
    [InlineData("${env:NOT_CONNECT_TEST_PIN}", "connect.providers.allowed-variables")]
    public async Task Files_and_variables_are_confined(string file, string setting)
    {
        if (!Directory.Exists(worker.PathOf("link")))
        {
            await File.WriteAllTextAsync(worker.PathOf("../outside.txt"), "key=value\n");
            Directory.CreateSymbolicLink(worker.PathOf("link"), worker.Root.FullName);
        }

        (await api.PutSourceAsync("confined", file, "t")).Expect(400, setting);
    }

    [Fact]
    public void A_data_directory_inside_an_allowed_one_is_excluded()
    {
        var policy = new PathPolicy("paths", [worker.Root.FullName]) { Excluded = [worker.PathOf("")] };

        Assert.EndsWith("in.txt", policy.Resolve("in.txt", isTrusted: false));
        Assert.Throws<UnauthorizedAccessException>(() => policy.Resolve("files/0.log", isTrusted: false));
    }
}
