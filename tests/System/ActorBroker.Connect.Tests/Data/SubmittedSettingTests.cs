using ActorBroker.Connect.Tests.Herding;

namespace ActorBroker.Connect.Tests;

[Collection(nameof(SecuredWorker))]
public sealed class SubmittedSettingTests(SecuredWorker worker)
{
    private string[] Sink => ["name=submitted", "connector.class=FileStreamSink", "topics=t", $"file={worker.PathOf("submitted")}"];

    [Theory]
    [InlineData("Key", "whitelist", "include")]
    [InlineData("Value", "blacklist", "exclude")]
    public async Task An_obsolete_field_list_is_rejected_with_its_replacement(string part, string obsolete, string current)
    {
        string[] chain = [.. Sink, "transforms=r", $"transforms.r.type=org.apache.kafka.connect.transforms.ReplaceField${part}"];
        var advice = $"transforms.r.{obsolete} is obsolete. Rename it to {current}";

        (await worker.As("admin").PutAsync("submitted", [.. chain, $"transforms.r.{obsolete}=ssn"])).Expect(400, advice);
        (await ValidateAsync(WorkerApi.Settings([.. chain, $"transforms.r.{obsolete}=ssn"]))).Expect(200, advice);
        (await ValidateAsync(WorkerApi.Settings([.. chain, $"transforms.r.{current}=ssn"]))).Expect(200, "\"error_count\":0");
    }

    [Theory]
    [InlineData("colour=red")]
    [InlineData("taks.max=2")]
    [InlineData("_transforms=off")]
    [InlineData("key.converter.schema.registry.url=http://127.0.0.1:1", "key.converter=StringConverter")]
    [InlineData("transforms.unused.type=com.example.Gone")]
    [InlineData("transforms.f.reason=why", "transforms=f", "transforms.f.type=Filter")]
    [InlineData("consumer.override.client.dns.lookup=use_all_dns_ips")]
    [InlineData("consumer.override.interceptor.classes=io.confluent.monitoring.clients.interceptor.MonitoringConsumerInterceptor")]
    public async Task A_setting_without_effect_is_a_warning(params string[] settings)
    {
        var (name, body) = (settings[0].Split('=')[0], WorkerApi.Settings([.. Sink, .. settings]));

        var plain = (await ValidateAsync(body)).Expect(200, "\"error_count\":0").Json;
        var extended = (await ValidateAsync(body, "?warnings=true")).Json;

        Assert.Equal(["name", "error_count", "groups", "configs"], plain.AsObject().Select(member => member.Key));
        var entry = Assert.Single(plain["configs"]!.AsArray(), config => $"{config!["value"]!["name"]}" == name)!;
        Assert.StartsWith("Warning: ", $"{entry["definition"]!["documentation"]}");
        Assert.Equal(name, $"{Assert.Single(extended["warnings"]!.AsArray())!["name"]}");
    }

    [Theory]
    [InlineData("transform=mask")]
    [InlineData("errors.deadletterqueue.topics.name=dead", "errors.tolerance=all")]
    [InlineData("transforms.f.predicat=p", "transforms=f", "transforms.f.type=Filter")]
    [InlineData("transforms.r.excludes=ssn", "transforms=r", "transforms.r.type=org.apache.kafka.connect.transforms.ReplaceField$Value")]
    [InlineData("consumer.override.isolation.levl=read_committed")]
    [InlineData("consumer.override.bootstrap.servers=127.0.0.1:1")]
    [InlineData("consumer.override.sasl.mechanism=PLAIN")]
    [InlineData("consumer.override.interceptor.classes=com.example.Decrypt")]
    [InlineData("value.converter.rule.executors=encrypt", "value.converter=AvroConverter")]
    public async Task A_setting_whose_loss_would_harm_data_is_an_error(params string[] settings)
    {
        var result = (await ValidateAsync(WorkerApi.Settings([.. Sink, .. settings]))).Json;

        var invalid = result["configs"]!.AsArray().Select(config => config!["value"]!).Where(value => value["errors"]!.AsArray().Count > 0);
        Assert.Equal(settings[0].Split('=')[0], $"{Assert.Single(invalid)["name"]}");
    }

    [Fact]
    public async Task A_connector_with_unknown_settings_runs_and_reveals_none_of_their_secrets()
    {
        var api = worker.As("admin");
        string[] secrets =
        [
            "confluent.topic.sasl.jaas.config", "legacy.pwd", "service.key", "dbPass", "password.value", "private.key.pem", "headers",
            "oauth2.client.headers", "iceberg.catalog.header.X-Id", "query.masked", "sts.role.external.id",
        ];
        string[] unknown = [.. secrets.Select(name => name + "=hunter2"), "colour=red"];

        (await api.PutAsync("submitted", [.. Sink, .. unknown, "header.converter=StringConverter"]))
            .Expect(201, "\"colour\":\"red\"").Expect(201, "\"header.converter\":\"StringConverter\"");
        await api.UntilTaskAsync("submitted", "RUNNING");

        var warnings = await api.GetAsync("/connectors/submitted/warnings");
        Assert.Equal(unknown.Length, warnings.Json.AsArray().Count);
        WorkerReply[] replies =
        [
            warnings, await api.GetAsync("/connectors/submitted"), await api.GetAsync("/connectors/submitted/tasks"),
            await ValidateAsync(WorkerApi.Settings([.. Sink, .. unknown]), "?warnings=true"),
        ];
        Assert.All(replies, reply => Assert.DoesNotContain("hunter2", reply.Expect(200).Text));
        (await api.SendAsync("DELETE", "/connectors/submitted")).Expect(204);
    }

    [Fact]
    public async Task Comments_are_accepted() =>
        (await ValidateAsync("""{"_comment":"a","_comment":"b",""" + WorkerApi.Settings(Sink)[1..])).Expect(200, "\"error_count\":0");

    private Task<WorkerReply> ValidateAsync(string body, string query = "") =>
        worker.As("admin").SendAsync("PUT", "/connector-plugins/FileStreamSink/config/validate" + query, body);
}
