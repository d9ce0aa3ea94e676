using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using ActorBroker.Amqp.Tests.Management;
using ActorBroker.Client;
using ActorBroker.Testing;
using Azure;
using Azure.Messaging;
using Azure.Messaging.EventGrid;

namespace ActorBroker.Azure.Tests.EventGrid;

[Collection(nameof(AzureClusters))]
public sealed class PublishingTests(AzureClusters clusters)
{
    private const string Valid = "{'id':'1','subject':'s','eventType':'t','eventTime':'2030-01-02T03:04:05Z'}";
    private const string Cloud = "{'id':'1','source':'s','type':'t','specversion':'1.0'";
    private const string CloudBatch = "application/cloudevents-batch+json; charset=utf-8";

    [Theory]
    [InlineData("EventGridSchema", $"[{Valid},{{'id':'2','eventType':'t','eventTime':'2030-01-02T03:04:05Z'}}]", 400, "Event 2", "subject")]
    [InlineData(null, "[{'id':'1','subject':'s','eventType':'t','eventTime':'soon'}]", 400, "eventTime")]
    [InlineData(null, "[{'id':'1','subject':'s','eventType':'t','eventTime':'2030-01-02','metadataVersion':'2'}]", 400, "metadataVersion")]
    [InlineData(null, @"[{'id':'1','subject':'s','eventType':'t','eventTime':'2030-01-02','\ud800':1}]", 400, "Event 1")]
    [InlineData(null, Valid, 400, "array")]
    [InlineData(null, $"[{Valid}", 400, "not valid JSON")]
    [InlineData(null, "", 400, "not valid JSON")]
    [InlineData("CloudEventSchemaV1_0", $"[{Valid}]", 400, "source")]
    [InlineData(null, $"[{Cloud}}},{Cloud},'time':'never'}}]", 400, "Event 2", "time")]
    [InlineData(null, $"[{Cloud},'data':1,'data_base64':'AA=='}}]", 400, "both")]
    [InlineData("CustomEventSchema", "[{},7]", 400, "Event 2", "object")]
    public async Task A_bad_event_rejects_its_batch(string? schema, string body, int status, params string[] words)
    {
        await using var topic = await TestTopic.CreateAsync(clusters.Single, schema);
        await topic.SubscribeAsync("all", "'serviceBus':'absent'");

        var (found, error) = await topic.PostAsync("@/api/events", body);

        Assert.Equal((status, "BadRequest"), (found, $"{error!["error"]!["code"]}"));
        Assert.All(words, word => Assert.Contains(word, $"{error["error"]!["message"]}"));
        await topic.WaitForCountAsync("all", "total", 0);
    }

    [Fact]
    public async Task Sizes_types_and_paths_have_Azure_s_statuses()
    {
        await using var topic = await TestTopic.CreateAsync(clusters.Single, "EventGridSchema");

        Assert.Equal(200, (await topic.PostAsync("@/api/events", $"[{Sized(1_000_000)}]")).Status);
        Assert.Equal(413, (await topic.PostAsync("@/api/events", $"[{Sized(1_049_600)}]")).Status);
        Assert.Equal(413, (await topic.PostAsync("@/api/events", $"[{Sized(800_000)},{Sized(800_000)}]")).Status);
        Assert.Equal(415, (await topic.PostAsync("@/api/events", $"[{Valid}]", "text/plain")).Status);
        Assert.Equal(415, (await topic.PostAsync("@/api/events", $"[{Cloud}}}]", CloudBatch)).Status);
        Assert.Equal(410, (await topic.PostAsync("/topics/absent:publish", $"[{Cloud}}}]", CloudBatch)).Status);
        Assert.Equal("NotFound", $"{(await topic.PostAsync("absent/api/events", $"[{Valid}]")).Body!["error"]!["code"]}");
        Assert.Contains("/TOPIC/api/events", $"{(await topic.PostAsync("api/events", $"[{Valid}]")).Body}");

        static string Sized(int length) => $"{Valid[..^1]},'data':'{new string('x', length)}'}}";
    }

    [Theory]
    [InlineData("CustomEventSchema", "{ 'b': 1.10, 'a': [] }", "[{ 'b': 1.10, 'a': [] }]")]
    [InlineData(null, $"[{Cloud},'ext':7,'data_base64':'AAE='}}]", $"{Cloud},'ext':7,'data_base64':'AAE='}}")]
    [InlineData(null, "\ufeff[{'Id':'1','Subject':'é','EventType':'t','EventTime':'1/2/2030 3:04 AM','Topic':'mine','More':1}]",
        "[{'id':'1','subject':'é','eventType':'t','eventTime':'2030-01-02T03:04:00.0000000+00:00','data':null,'dataVersion':'',"
        + "'metadataVersion':'1','topic':'mine','More':1}]")]
    public async Task An_event_is_delivered_as_it_was_published(string? schema, string body, string expected)
    {
        await using var topic = await TestTopic.CreateAsync(clusters.Single, schema);
        await using var webhook = await TestWebhook.StartAsync(TimeProvider.System);
        await topic.SubscribeAsync("all", $"'endpoint':'{webhook.Url}','disableValidation':true");

        Assert.Equal((200, null), await topic.PostAsync("@/api/events?api-version=2018-01-01", body));

        Assert.Equal(expected.Replace('\'', '"'), (await webhook.WaitAsync(1))[0].Body);
        Assert.Empty(webhook.Handshakes);
    }

    [Fact]
    public async Task Keys_are_matched_by_value_and_tokens_by_path_and_time()
    {
        // The SDK cannot decode this key on .NET 11, so it signs with the canonical form of the same bytes.
        const string Key = "TheLocal+DevelopmentKey=", SigningKey = "TheLocal+DevelopmentKew=";
        await using var cluster = await AzureCluster.StartAsync(1, static options => options.Config("azure.keys.signing", Key)
            .Config("azure.keys.reader.primary", "cmVhZGVy").Config("azure.keys.reader.rights", "Listen"));
        await using var topic = await TestTopic.CreateAsync(cluster);
        var later = DateTimeOffset.Now.AddHours(1).ToOffset(TimeSpan.FromHours(-5));

        await topic.Publisher(key: Key).SendEventAsync(new CloudEvent("s", "t", 1));
        await SendSignedAsync(topic.EndpointOf(), later, SigningKey);
        await SendSignedAsync(cluster.Kafka.EventGridAddress, later, SigningKey);
        Assert.Equal(200, (await topic.PostAsync($"@/api/events?aeg-sas-key={Key}", $"[{Valid}]", headers: ("Authorization", ""))).Status);

        await DeniedAsync(topic.Publisher(key: "wrong").SendEventAsync(TestTopic.Event("1")), "not one of");
        await DeniedAsync(topic.Publisher(key: "cmVhZGVy").SendEventAsync(TestTopic.Event("1")), "right Send");
        await DeniedAsync(SendSignedAsync(topic.EndpointOf(), later.AddHours(-2), SigningKey), "expired");
        await DeniedAsync(SendSignedAsync(topic.EndpointOf(), later, "b3RoZXI="), "not signed");
        await DeniedAsync(SendSignedAsync(new(cluster.Kafka.EventGridAddress, topic.Name[..^1]), later, SigningKey), "is for");
        Assert.Equal(401, (await topic.PostAsync("@/api/events", $"[{Valid}]", headers: ("Authorization", ""))).Status);

        Task SendSignedAsync(Uri resource, DateTimeOffset expiry, string key) => new EventGridPublisherClient(
            topic.EndpointOf(), new AzureSasCredential(new EventGridSasBuilder(resource, expiry).GenerateSas(new(key))),
            topic.Options()).SendEventAsync(TestTopic.Event("1"));
    }

    [Theory]
    [InlineData("1%2f2%2f2130+1%3a04%3a05%e2%80%afPM+%2b02%3a00", 404)]
    [InlineData("12%2F31%2F2130%201%3A04%3A05%20PM", 404)]
    [InlineData("2130-01-02T13%3A04%3A05", 404)]
    [InlineData("1%2F2%2F2020%201%3A04%3A05%20PM", 401)]
    [InlineData("never", 401)]
    public async Task A_token_s_expiry_has_the_form_of_any_SDK_and_is_checked_before_the_topic(string expiry, int status)
    {
        await using var kafka = await TestKafka.StartAsync(static options => options.Config("azure.keys.app", "a2V5").EventGrid = true);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var signed = $"r={Uri.EscapeDataString($"{kafka.EventGridEndpointOf("absent")}?apiVersion=2018-01-01")}&e={expiry}";
        var signature = Convert.ToBase64String(HMACSHA256.HashData("key"u8, Encoding.UTF8.GetBytes(signed)));
        http.DefaultRequestHeaders.Authorization = new("SharedAccessSignature", $"{signed}&s={Uri.EscapeDataString(signature)}");

        using var response = await http.PostAsync(kafka.EventGridEndpointOf("absent"), null);

        Assert.Equal(status, (int)response.StatusCode);
    }

    [Fact]
    public async Task ACLs_decide_about_publishing_and_about_a_subscription_s_destination()
    {
        var cluster = clusters.Secured;
        await using var topic = await TestTopic.CreateAsync(cluster);
        using var alice = new ManagementUser(cluster.Amqp, $"{AzureCluster.Alice}:{AzureClusters.Password}");
        var publisher = topic.Publisher(key: AzureCluster.KeyOf(AzureCluster.Alice));
        await DeniedAsync(publisher.SendEventAsync(TestTopic.Event("1")), $"queue.{topic.Name}.event-grid");

        var acl = new AclBinding(
            new(AclResourceType.Topic, $"queue.{topic.Name}", AclPatternType.Prefixed), "User:alice", AclOperation.All);
        (await cluster.Kafka.Admin.Acls.CreateAsync([acl]))[0].ThrowIfFailed();

        await Eventually.Holds(async () => await Record.ExceptionAsync(() => publisher.SendEventAsync(TestTopic.Event("1"))) is null);
        Assert.Contains("not authorized to write topic secret", await DeclareAsync("'eventHub':'secret'"));
        Assert.Contains("queue.secret", await DeclareAsync("'serviceBus':'secret'"));
        Assert.Contains("Alter on the cluster", await DeclareAsync("'endpoint':'http://127.0.0.1:9/','disableValidation':true"));
        Assert.Equal("", await DeclareAsync($"'serviceBus':'{topic.Name}'"));
        await topic.SubscribeAsync("s", "'endpoint':'http://127.0.0.1:9/?a','disableValidation':true");
        Assert.Contains("Alter on the cluster", await DeclareAsync("'endpoint':'http://127.0.0.1:9/?b','disableValidation':true"));

        async Task<string> DeclareAsync(string fields)
        {
            var report = await alice.ExpectAsync(200, "POST event-grid", $"[{{'topic':'{topic.Name}','subscription':'s',{fields}}}]");
            return $"{report["entities"]![0]!["detail"]}";
        }
    }

    [Fact]
    public async Task The_test_broker_imports_a_file_and_gives_the_endpoint_and_a_key()
    {
        await using var webhook = await TestWebhook.StartAsync(TimeProvider.System);
        var directory = Scratch.Create("event-grid");
        var path = Path.Combine(directory.FullName, "appsettings.json");
        await File.WriteAllTextAsync(
            path, new JsonObject { ["Topics"] = new JsonObject { ["Orders"] = new JsonArray(webhook.Url) } }.ToJsonString());
        await using var kafka = await TestKafka.StartAsync(options => options.AzureConfig(path));
        directory.Delete(recursive: true);

        await new EventGridPublisherClient(kafka.EventGridEndpointOf("orders"), new AzureKeyCredential(kafka.EventGridKey))
            .SendEventAsync(TestTopic.Event("1"));
        await kafka.SettleAsync();

        Assert.Equal("1", Assert.Single(webhook.Deliveries).Id);
    }

    private static async Task DeniedAsync(Task call, string reason)
    {
        var error = await Assert.ThrowsAsync<RequestFailedException>(() => call);
        Assert.Equal((401, "Unauthorized"), (error.Status, error.ErrorCode));
        Assert.Contains(reason, error.Message);
    }
}
