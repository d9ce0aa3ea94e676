using System.Text.Json.Nodes;
using Azure.Messaging;
using Azure.Messaging.EventGrid;

namespace ActorBroker.Azure.Tests.EventGrid;

[Collection(nameof(AzureClusters))]
public sealed class WebhookTests(AzureClusters clusters)
{
    private AzureCluster Single => clusters.Single;

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task The_SDK_parses_deliveries_in_both_schemas(int nodes)
    {
        await using var topic = await TestTopic.CreateAsync(clusters.Of(nodes), "EventGridSchema");
        await using var plain = await TestWebhook.StartAsync(TimeProvider.System);
        await using var cloud = await TestWebhook.StartAsync(TimeProvider.System, static _ => 202);
        const string Headers = "{'X-Key':{'type':'static','value':'s3'},'X-Who':{'type':'dynamic','value':'data.Who'}}";
        await topic.SubscribeAsync("Audit", $"'endpoint':'{plain.Url}?code=a%2Bb==','properties':{Headers}");
        await topic.SubscribeAsync("cloud", $"'endpoint':'{cloud.Url}','deliverySchema':'CloudEventSchemaV1_0'");
        var sent = TestTopic.Event("1", new { who = "a\r\nInjected: b", total = 1.10m });

        await topic.Publisher(nodes - 1).SendEventAsync(sent);

        var delivery = Assert.Single(await plain.WaitAsync(1));
        var parsed = Assert.Single(EventGridEvent.ParseMany(new(delivery.Body)));
        Assert.Equal((sent.Subject, sent.EventTime, $"{sent.Data}"), (parsed.Subject, parsed.EventTime, $"{parsed.Data}"));
        Assert.EndsWith($"/topics/{topic.Name}", parsed.Topic);
        Assert.Equal("/hook?code=a%2Bb==", delivery.Target);
        string[] names = ["aeg-subscription-name", "aeg-delivery-count", "aeg-data-version", "aeg-metadata-version", "X-Key", "X-Who"];
        Assert.Equal(["AUDIT", "0", "2.0", "1", "s3", "a  Injected: b"], names.Select(name => delivery.Headers[name]));
        var structured = Assert.Single(await cloud.WaitAsync(1));
        var converted = CloudEvent.Parse(new(structured.Body))!;
        Assert.Equal((parsed.Topic, "Order.Paid", sent.EventTime), (converted.Source, converted.Type, converted.Time));
        Assert.StartsWith("application/cloudevents+json", structured.Headers["Content-Type"]);
        Assert.Equal("eventgrid.azure.net", cloud.Handshakes.First().Headers["WebHook-Request-Origin"]);
        await topic.WaitForCountAsync("cloud", "total", 0);
    }

    [Fact]
    public async Task Events_wait_for_a_receiver_that_starts_late()
    {
        await using var topic = await TestTopic.CreateAsync(Single);
        await using var webhook = new TestWebhook(Single.Kafka.Time);
        await topic.SubscribeAsync("late", $"'endpoint':'{webhook.Url}?code=classified'");
        await topic.PublishAsync("1", "2");
        await Eventually.Holds(() => Single.Kafka.Nodes[0].ServiceProblems.Any(problem => problem.Contains("2 undelivered event(s)")));
        var described = await topic.Management.GetAsync(topic.QueueOf("late"));
        Assert.Contains("the handshake with", $"{described["problem"]}");
        Assert.DoesNotContain("classified", $"{described}{await topic.Management.GetAsync("service-bus")}");

        await webhook.StartAsync();

        var deliveries = await webhook.WaitAsync(2);
        Assert.Equal(["1 0", "2 0"], deliveries.Select(static one => $"{one.Id} {one.Headers["aeg-delivery-count"]}").Order());
    }

    [Fact]
    public async Task A_bare_200_is_no_consent_until_the_URL_is_opened()
    {
        await using var topic = await TestTopic.CreateAsync(Single);
        await using var webhook = await TestWebhook.StartAsync(Single.Kafka.Time);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        webhook.Consents = false;
        await topic.SubscribeAsync("manual", $"'endpoint':'{webhook.Url}'");
        await topic.PublishAsync("1");
        await Eventually.Holds(() => !webhook.Handshakes.IsEmpty);
        var old = UrlOf(webhook.Handshakes.First());
        Single.Kafka.Advance(TimeSpan.FromMinutes(11));

        Assert.Equal(400, (int)(await http.GetAsync(old)).StatusCode);
        Assert.Equal(400, (int)(await http.GetAsync(new Uri(old, $"?id={Guid.NewGuid()}"))).StatusCode);
        Assert.Empty(webhook.Deliveries);
        (await http.GetAsync(UrlOf(webhook.Handshakes.Last()))).EnsureSuccessStatusCode();

        Assert.Equal("1", (await webhook.WaitAsync(1))[0].Id);
        Assert.Equal(400, (int)(await http.GetAsync(old)).StatusCode);

        static Uri UrlOf(Delivery handshake) => new($"{JsonNode.Parse(handshake.Body)![0]!["data"]!["validationUrl"]}");
    }

    [Theory]
    [InlineData(500, "InternalServerError", 10, 30, 60, 300)]
    [InlineData(302, "Found", 10, 30, 60, 300)]
    [InlineData(503, "Busy", 30, 30, 60, 300)]
    [InlineData(408, "TimedOut", 120, 120, 120, 300)]
    [Trait("Category", "Slow")]
    public async Task The_clock_drives_the_retries_until_the_attempts_run_out(int status, string outcome, params int[] seconds)
    {
        await using var topic = await TestTopic.CreateAsync(Single);
        await using var webhook = await TestWebhook.StartAsync(Single.Kafka.Time, one => one.Id == "stuck" ? status : 200);
        await topic.SubscribeAsync("retried", $"'endpoint':'{webhook.Url}','retryPolicy':{{'maxDeliveryAttempts':5}}");
        await topic.PublishAsync("stuck");
        await webhook.WaitAsync(1);
        await topic.PublishAsync("next");
        await webhook.WaitAsync(2);

        Single.Kafka.Advance(TimeSpan.FromHours(1));
        await Single.Kafka.SettleAsync();

        var attempts = webhook.Deliveries.Where(static one => one.Id == "stuck").ToList();
        Assert.Equal(["0", "1", "2", "3", "4"], attempts.Select(static one => one.Headers["aeg-delivery-count"]));
        Assert.All(seconds.Index(), delay =>
            Assert.InRange((attempts[delay.Index + 1].Time - attempts[delay.Index].Time).TotalSeconds, delay.Item - 0.1, delay.Item + 9));
        var headers = Assert.Single(await topic.WaitForDeadLettersAsync("retried", 1))!["properties"]!["headers"]!;
        Assert.Equal(
            $"MaxDeliveryAttemptsExceeded 5 {outcome}",
            $"{headers["DeadLetterReason"]} {headers["deliveryAttempts"]} {headers["lastDeliveryOutcome"]}");
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task An_event_expires_between_its_attempts_and_can_be_replayed()
    {
        await using var topic = await TestTopic.CreateAsync(Single);
        var status = 500;
        await using var webhook = await TestWebhook.StartAsync(Single.Kafka.Time, _ => status);
        await topic.SubscribeAsync("brief", $"'endpoint':'{webhook.Url}','retryPolicy':{{'eventTimeToLiveInMinutes':3}}");
        await topic.PublishAsync("1");
        await webhook.WaitAsync(1);

        Single.Kafka.Advance(TimeSpan.FromSeconds(185));

        Assert.Equal("TimeToLiveExceeded",
            $"{(await topic.WaitForDeadLettersAsync("brief", 1))[0]!["properties"]!["headers"]!["DeadLetterReason"]}");
        Assert.Equal(4, webhook.Deliveries.Count);
        status = 200;
        await topic.Management.ExpectAsync(200, $"POST {topic.QueueOf("brief")}/replay", "{}");
        Assert.Equal("0", (await webhook.WaitAsync(5))[4].Headers["aeg-delivery-count"]);
        await topic.WaitForCountAsync("brief", "total", 0);
    }

    [Fact]
    public async Task Final_statuses_are_not_retried_and_a_purge_includes_the_retries()
    {
        await using var topic = await TestTopic.CreateAsync(Single);
        await using var webhook = await TestWebhook.StartAsync(Single.Kafka.Time, static one => int.Parse(one.Id, null));
        await topic.SubscribeAsync("final", $"'endpoint':'{webhook.Url}'");

        await topic.PublishAsync("200", "201", "204", "205", "400", "401", "403", "404", "413", "429");

        var letters = await topic.WaitForDeadLettersAsync("final", 4);
        Assert.Equal(["400", "401", "403", "413"], letters.Select(static one => $"{JsonNode.Parse($"{one!["payload"]}")!["id"]}").Order());
        await topic.WaitForCountAsync("final", "scheduled", 3);
        await topic.Management.ExpectAsync(204, $"DELETE {topic.QueueOf("final")}/contents");
        await topic.WaitForCountAsync("final", "total", 4);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_silent_or_endless_response_holds_back_nothing()
    {
        await using var topic = await TestTopic.CreateAsync(Single);
        await using var webhook = await TestWebhook.StartAsync(Single.Kafka.Time);
        webhook.Respond = async (delivery, http) =>
        {
            while (delivery.Id == "endless" && !http.RequestAborted.IsCancellationRequested)
            {
                await http.Response.Body.WriteAsync(new byte[65_536]);
            }

            await Task.Delay(delivery.Id == "silent" ? Timeout.Infinite : 0, http.RequestAborted);
        };
        await topic.SubscribeAsync("slow", $"'endpoint':'{webhook.Url}','retryPolicy':{{'enabled':false}}");

        await topic.PublishAsync(["silent", "endless", .. Enumerable.Range(0, 500).Select(static number => $"{number}")]);

        await topic.WaitForCountAsync("slow", "total", 1);
        Single.Kafka.Advance(TimeSpan.FromSeconds(31));
        Assert.Equal(
            "TimedOut", $"{(await topic.WaitForDeadLettersAsync("slow", 1))[0]!["properties"]!["headers"]!["lastDeliveryOutcome"]}");
        Assert.Equal(502, webhook.Deliveries.Count);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_backlog_keeps_its_attempts_during_an_outage()
    {
        await using var topic = await TestTopic.CreateAsync(Single);
        await using var dead = new TestWebhook(Single.Kafka.Time);
        await using var healthy = await TestWebhook.StartAsync(Single.Kafka.Time);
        await topic.SubscribeAsync("dead", $"'endpoint':'{dead.Url}','disableValidation':true");
        await topic.SubscribeAsync("healthy", $"'endpoint':'{healthy.Url}'");
        await topic.PublishAsync([.. Enumerable.Range(0, 3000).Select(static number => $"{number}")]);
        await healthy.WaitAsync(3000);

        Single.Kafka.Advance(TimeSpan.FromMinutes(5));
        await dead.StartAsync();
        Single.Kafka.Advance(TimeSpan.FromMinutes(1));

        await topic.WaitForCountAsync("dead", "total", 0);
        Assert.Equal(3000, dead.Deliveries.DistinctBy(static one => one.Id).Count());
        Assert.InRange(dead.Deliveries.Sum(static one => int.Parse(one.Headers["aeg-delivery-count"], null)), 256, 400);
    }

    [Theory]
    [InlineData(404, 600)]
    [InlineData(503, 600)]
    [InlineData(0, 200)]
    [Trait("Category", "Slow")]
    public async Task Many_stuck_events_hold_back_no_other(int status, int count)
    {
        await using var topic = await TestTopic.CreateAsync(Single);
        await using var webhook = await TestWebhook.StartAsync(Single.Kafka.Time, _ => status);
        webhook.Respond = status == 0 ? static (_, http) => Task.Delay(Timeout.Infinite, http.RequestAborted) : webhook.Respond;
        await topic.SubscribeAsync("stuck", $"'endpoint':'{webhook.Url}'");

        await topic.PublishAsync([.. Enumerable.Range(0, count).Select(static number => $"{number}"), "last"]);

        await Eventually.Holds(() => webhook.Deliveries.Any(static one => one.Id == "last"));
        Assert.True(
            webhook.Deliveries.First(static one => one.Id == "last").Time - webhook.Deliveries.First().Time < TimeSpan.FromSeconds(30));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [Trait("Category", "Slow")]
    public async Task Retries_resume_after_a_kill_without_another_handshake(int nodes)
    {
        await using var cluster = await AzureCluster.StartAsync(nodes);
        await using var topic = await TestTopic.CreateAsync(cluster);
        await using var webhook = await TestWebhook.StartAsync(cluster.Kafka.Time, static one =>
            one.Headers["aeg-delivery-count"] == "0" ? 500 : 200);
        await topic.SubscribeAsync("durable", $"'endpoint':'{webhook.Url}'");
        await topic.PublishAsync("1", "2", "3");
        await topic.WaitForCountAsync("durable", "scheduled", 3);
        var queues = cluster.Amqp.QueuesOf(0);
        var leader = queues.Outlets.Queues.Locate(queues.Topology.State.FindEntity($"{topic.Name}.event-grid/subscriptions/durable")!);
        var handshakes = webhook.Handshakes.Count;

        await cluster.Kafka.Nodes[leader - 1].KillAsync();
        await (nodes == 1 ? cluster.Kafka.Nodes[0].StartAsync() : Task.CompletedTask);

        var retries = (await webhook.WaitAsync(6)).Skip(3);
        Assert.Equal(["1 1", "2 1", "3 1"], retries.Select(static one => $"{one.Id} {one.Headers["aeg-delivery-count"]}").Order());
        Assert.Equal(handshakes, webhook.Handshakes.Count);
        await (nodes == 1 ? Task.CompletedTask : cluster.Kafka.Nodes[leader - 1].StartAsync());
    }

    [Fact]
    public async Task A_denied_network_gets_no_request()
    {
        await using var cluster = await AzureCluster.StartAsync(1, static options =>
            options.Config("event-grid.denied-networks", "127.0.0.0/8"));
        await using var topic = await TestTopic.CreateAsync(cluster);
        await using var webhook = await TestWebhook.StartAsync(cluster.Kafka.Time);

        await topic.SubscribeAsync("denied", $"'endpoint':'{webhook.Url}'");

        await Eventually.Holds(async () =>
            $"{(await topic.Management.GetAsync(topic.QueueOf("denied")))["problem"]}".Contains("event-grid.denied-networks"));
        Assert.Empty(webhook.Handshakes);
    }
}
