using ActorBroker.Amqp.Tests.Management;

namespace ActorBroker.Azure.Tests.EventGrid;

[Collection(nameof(AzureClusters))]
public sealed class DeclarationTests(AzureClusters clusters)
{
    private const string Hook = "'endpoint':'http://127.0.0.1:9/hook'";

    [Fact]
    public async Task The_simulator_s_file_is_imported_once_and_its_unused_keys_are_named()
    {
        await using var topic = new TestTopic(clusters.Single);
        var file = $$$"""
            // Saved by an editor that allows comments.
            {'Serilog':{},'Topics':[{'Name':'{{{topic.Name}}}','port':60101,'key':'k','inputSchema':'CloudEventV1_0','subscribers':{
              'http':[{'name':'off',{{{Hook}}},'disabled':true,'deadLetter':{'folderPath':'.'},'retryPolicy':{'maxDeliveryAttempts':'3'}}],
              'serviceBus':[{'name':'bus','queue':'q','connectionString':'c'}], 'eventHub':[{'name':'hub','eventHubName':'h'}],
              'storageQueue':[{'name':'storage','queueName':'q'}],}}]}
            """;

        var trial = await topic.Management.ExpectAsync(200, "POST azure-config?dry_run=true", file);
        var report = await topic.Management.ExpectAsync(200, "POST azure-config", file);
        var again = await topic.Management.ExpectAsync(200, "POST azure-config", file);

        Assert.Equal($"{trial["entities"]}", $"{report["entities"]}");
        Assert.Equal("4 4 1", $"{report["created"]} {again["unchanged"]} {again["rejected"]}");
        Assert.Equal($"{topic.EndpointOf()}", $"{report["entities"]![0]!["url"]}");
        Assert.Contains("Storage queues are not supported", $"{report["entities"]![4]!["detail"]}");
        Assert.Equal(
            ["Serilog", "Topics[0].key", "Topics[0].port", "Topics[0].subscribers.http[0].deadLetter",
                "Topics[0].subscribers.serviceBus[0].connectionString"],
            report["unused"]!.AsArray().Select(static place => $"{place}").Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Workleap_s_webhooks_are_named_after_their_URLs_without_the_secrets()
    {
        await using var topic = new TestTopic(clusters.Single);
        const string Function = "http://127.0.0.1:9/runtime/webhooks/EventGrid?functionName=Audit&code=classified";

        var report = await topic.Management.ExpectAsync(200, "POST azure-config", $$"""
            {'Topics':{'{{topic.Name}}':['pull://Work','{{Function}}','{{Function}}2']},
             'Filters':[{'Subscription':'work','IncludedEventTypes':['Other']},{'Subscription':'gone'}]}
            """);
        await topic.PublishAsync("1");

        Assert.Equal(
            ["Work", "127-0-0-1-9-runtime-webhooks-EventGrid-Audit", "127-0-0-1-9-runtime-webhooks-EventGrid-Audit-2"],
            ManagementUser.Rows(report["entities"], "name").Skip(1).Select(static name => name.Split('/')[^1]));
        Assert.Equal("Filters[1]", $"{Assert.Single(report["unused"]!.AsArray())}");
        await topic.WaitForCountAsync("work", "total", 0);
    }

    [Theory]
    [InlineData("{'domains':[]}", "domains are not supported")]
    [InlineData("{'$schema':'deploymentTemplate.json','resources':[]}", "ARM templates are not supported")]
    [InlineData("{'topics':[{'name':'t','inputSchemaMapping':{}}]}", "input mappings are not supported")]
    [InlineData($"{{'topics':[{{'name':'t','subscribers':[{{'name':'s',{Hook},'maxEventsPerBatch':5}}]}}]}}", "batched delivery")]
    [InlineData($"{{'topics':[{{'name':'t','subscribers':[{{'name':'s',{Hook},'filtre':{{}}}}]}}]}}", "subscribers[0].filtre")]
    [InlineData("{'topics':[{'name':'a/Subscriptions/b'}]}", "ASCII letters")]
    public async Task What_is_not_built_is_named(string file, string reason)
    {
        using var user = new ManagementUser(clusters.Single.Amqp);

        Assert.Contains(reason, (await user.SendAsync("POST azure-config?dry_run=true", file)).Text);
    }

    [Theory]
    [InlineData("'endpoint':'ftp://host/?code=classified'", "http or https")]
    [InlineData("'endpoint':'http://me:classified@127.0.0.1:9/'", "Authorization header")]
    [InlineData("'endpoint':'http://127.0.0.1:9/?[hidden]'", "Put the secret in its place")]
    [InlineData($"{Hook},'deliverySchema':'EventGridSchema'", "cannot be converted")]
    [InlineData($"{Hook},'retryPolicy':{{'maxDeliveryAttempts':31}}", "from 1 to 30")]
    [InlineData($"{Hook},'properties':{{'Host':{{'type':'static','value':'classified'}}}}", "reserved")]
    [InlineData($"{Hook},'filter':{{'advancedFilters':[{{'operatorType':'NumberIn','key':'k','values':['x']}}]}}", "expected a number")]
    [InlineData($"{Hook},'filter':{{'advancedFilters':[{{'operatorType':'3','key':'k'}}]}}", "expected one of")]
    [InlineData("'serviceBus':'TOPIC.event-grid'", "Event Grid itself")]
    [InlineData("'eventHub':'queue.TOPIC.event-grid'", "Event Grid itself")]
    [InlineData("'disabled':true", "needs endpoint")]
    public async Task A_bad_subscription_is_rejected_without_quoting_its_secrets(string fields, string reason)
    {
        await using var topic = await TestTopic.CreateAsync(clusters.Single, "CloudEventSchemaV1_0");

        var result = await topic.DeclareAsync($"'subscription':'s',{fields.Replace("TOPIC", topic.Name)}");

        Assert.Contains(reason, $"{result["detail"]}");
        Assert.DoesNotContain("classified", $"{result}");
    }

    [Fact]
    public async Task Secrets_are_encrypted_and_stay_with_their_URL()
    {
        var encryptionKey = Convert.ToBase64String(System.Security.Cryptography.RandomNumberGenerator.GetBytes(32));
        await using var cluster = await AzureCluster.StartAsync(1, options => options.Config("encryption.keys", encryptionKey));
        await using var topic = await TestTopic.CreateAsync(cluster);
        await using var webhook = await TestWebhook.StartAsync(TimeProvider.System);
        await topic.SubscribeAsync("s", Fields(webhook.Url, "code=classified", "classified"));
        await topic.PublishAsync("1");
        await webhook.WaitAsync(1);

        Assert.Equal("unchanged", await ChangeAsync(Fields(webhook.Url, "code=classified", "classified")));
        Assert.Equal("unchanged", await ChangeAsync(Fields(webhook.Url, "[hidden]", "[hidden]")));
        Assert.Equal("rejected", await ChangeAsync(Fields($"{webhook.Url}/other", "[hidden]", "[hidden]")));
        Assert.Equal("updated properties", await ChangeAsync(Fields(webhook.Url, "[hidden]", "rotated")));

        await Eventually.Holds(async () =>
        {
            await topic.PublishAsync("2");
            return webhook.Deliveries.Last() is { Target: "/hook?code=classified" } last && last.Headers["X-Key"] == "rotated";
        });
        Assert.Single(webhook.Handshakes);
        var stored = cluster.Amqp.QueuesOf(0).Topology.State.FindEntity($"{topic.Name}.event-grid/subscriptions/s")!.Bus!.Grid!;
        Assert.All(stored.Secrets, static secret => Assert.NotNull(Model.Security.KeyRing.KeyIdOf(secret.Value)));

        static string Fields(string url, string query, string key) =>
            $"'endpoint':'{url}?{query}','properties':{{'X-Key':{{'type':'static','value':'{key}'}}}}";

        async Task<string> ChangeAsync(string fields) => await topic.DeclareAsync($"'subscription':'s',{fields}") is var result
            && $"{result["result"]}" == "updated" ? $"updated {result["detail"]}" : $"{result["result"]}";
    }
}
