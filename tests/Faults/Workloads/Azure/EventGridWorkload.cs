using System.Collections.Concurrent;
using System.Net;
using System.Net.Http.Json;
using System.Text;
using System.Text.Json.Nodes;
using Azure;
using Azure.Messaging.EventGrid;
using Azure.Messaging.ServiceBus;
using Azure.Messaging.ServiceBus.Administration;

namespace ActorBroker.FaultHarness;

/// <summary>Event Grid's publishers. Every accepted event must reach each matching subscription, or its dead letters.</summary>
/// <remarks>
/// The history has the pull subscription's deliveries. The audit compares the other subscriptions with what was accepted.
/// </remarks>
internal sealed class EventGridWorkload(SecuredCluster cluster) : NodeWorkload(cluster, "event-grid"), IDisposable
{
    private const int Port = 6500;
    private const string Receiver = $"http://{BridgeNetwork.ClientAddress}:8080/";

    private readonly SecuredCluster secured = cluster;
    private readonly HttpListener webhooks = new() { Prefixes = { Receiver } };
    private readonly ConcurrentDictionary<(string Subscription, string Id), bool> pushed = [];

    [Site("event-grid")]
    public static ISite CreateSite(Run run) =>
        new SecuredCluster(run.Work, run.SecureConfig, $"event-grid.tls-listener={BridgeNetwork.NodeAddress}:{Port}");

    [Workloads("event-grid")]
    public static Workload[] Create(SecuredCluster cluster) => [new EventGridWorkload(cluster) { Pace = TimeSpan.FromMilliseconds(100) }];

    public override async Task CreateAsync()
    {
        webhooks.Start();
        _ = ServeWebhooksAsync();
        var client = Cluster.Client;
        await client.CreateTopicAsync(Name, partitions: 3);
        await new ServiceBusAdministrationClient(secured.AzureConnectionOf(1)).CreateQueueAsync(Name);
        var even = new { advancedFilters = new[] { new { operatorType = "BoolEquals", key = "data.isEven", value = true } } };
        object[] entries =
        [
            new { topic = Name },
            new { topic = Name, subscription = "pull", pull = true, receiveLockDurationInSeconds = 5 },
            new { topic = Name, subscription = "even", endpoint = $"{Receiver}even", filter = even },
            new { topic = Name, subscription = "flaky", endpoint = $"{Receiver}flaky", retryPolicy = new { maxDeliveryAttempts = 2 } },
            new { topic = Name, subscription = "bus", serviceBus = Name },
            new { topic = Name, subscription = "hub", eventHub = Name },
        ];
        var report = await client.SendAsync(HttpMethod.Post, "/rabbitmq/api/event-grid", entries);
        History.Expect((int)report["created"]! == entries.Length, $"the declarations failed: {report}");
    }

    public override async Task<List<string>> FindLostStateAsync()
    {
        await StopSendersAsync();
        var accepted = History.Acknowledged;
        using var client = new ServiceClient(Cluster.Nodes);
        foreach (var path in new[] { "even", "flaky", "bus", "hub" }.Select(PathOf).Prepend($"{Name}.event-grid"))
        {
            await Retry.UntilAsync($"{path} has no events left", async () =>
                (await client.GetAsync(
                    $"/rabbitmq/api/queues/%2F/{Uri.EscapeDataString(path.ToLowerInvariant())}"))["service_bus"]!["counts"]
                    is { } counts && (int)counts["total"]! == (int)counts["dead_letters"]!);
        }

        var dead = (await PeekAsync($"{PathOf("flaky")}/$DeadLetterQueue")).ToHashSet();
        var queued = (await PeekAsync(Name)).ToHashSet();
        var stored = (await client.ConsumeAsync(Name)).Select(static record => IdOf(record.Value!.Value)).ToHashSet();
        History.ExpectNone(dead.Where(static id => !IsDoomed(id)), "events are dead letters although their receiver would accept them");
        History.ExpectNone(
            pushed.Keys.Where(static one => one.Subscription == "even" && NumberOf(one.Id) % 2 != 0).Select(static one => one.Id),
            "events have passed a filter that they do not match");
        return accepted.FindAll(id => !queued.Contains(id) || !stored.Contains(id)
            || (NumberOf(id) % 2 == 0 && !pushed.ContainsKey(("even", id)))
            || !(IsDoomed(id) ? dead.Contains(id) : pushed.ContainsKey(("flaky", id))));
    }

    public void Dispose() => webhooks.Close();

    protected override bool IsPermanent(Exception error) =>
        error is RequestFailedException { Status: >= 400 and < 500 and not (408 or 429) };

    protected override Task SendAsync(int node, CancellationToken stop)
    {
        var publisher = new EventGridPublisherClient(
            new(AddressOf(node), $"{Name}/api/events"), new AzureKeyCredential(SecuredCluster.Password),
            new EventGridPublisherClientOptions { Retry = { MaxRetries = 0 } });
        return SendBatchesAsync(node, 3, ids => publisher.SendEventsAsync(ids.Select(ToEvent), stop), stop);

        static EventGridEvent ToEvent(string id) => new(id, "Drill", "1", new { isEven = NumberOf(id) % 2 == 0 }) { Id = id };
    }

    protected override async Task ReceiveAsync(int node, CancellationToken stop)
    {
        using var http = new HttpClient { BaseAddress = AddressOf(node), Timeout = 2 * RequestTimeout };
        http.DefaultRequestHeaders.Authorization = new("SharedAccessKey", SecuredCluster.Password);
        while (true)
        {
            var events = (await CallAsync("receive?maxEvents=100&maxWaitTime=10", null))["value"]!.AsArray();
            foreach (var one in events)
            {
                History.Deliver($"{one!["event"]!["id"]}");
            }

            var lockTokens = events.Select(static one => $"{one!["brokerProperties"]!["lockToken"]}").ToList();
            await (lockTokens is [] ? Task.CompletedTask : CallAsync("acknowledge", new { lockTokens }));
        }

        async Task<JsonNode> CallAsync(string action, object? body)
        {
            using var response = await http.PostAsJsonAsync($"/topics/{Name}/eventsubscriptions/pull:{action}", body, stop);
            var text = await response.Content.ReadAsStringAsync(stop);
            return response.IsSuccessStatusCode ? JsonNode.Parse(text)! : throw new RequestFailedException((int)response.StatusCode, text);
        }
    }

    /// <summary>Returns whether the flaky webhook rejects an event finally, or at each attempt.</summary>
    private static bool IsDoomed(string id) => NumberOf(id) % 7 is 0 or 1;

    private static string IdOf(ReadOnlyMemory<byte> json) => EventGridEvent.ParseMany(new(json))[0].Id;

    private Uri AddressOf(int node) => new($"https://{Cluster.Nodes.HostOf(node)}:{Port}/");

    private string PathOf(string subscription) => $"{Name}.event-grid/Subscriptions/{subscription}";

    private async Task<List<string>> PeekAsync(string path)
    {
        await using var client = new ServiceBusClient(secured.AzureConnectionOf(1));
        var receiver = client.CreateReceiver(path);
        List<string> ids = [];
        while (await receiver.PeekMessagesAsync(1000) is [_, ..] page)
        {
            ids.AddRange(page.Select(static message => IdOf(message.Body)));
        }

        return ids;
    }

    private async Task ServeWebhooksAsync()
    {
        while (webhooks.IsListening)
        {
            var context = await webhooks.GetContextAsync();
            _ = Task.Run(() => RespondAsync(context));
        }
    }

    private async Task RespondAsync(HttpListenerContext context)
    {
        var request = context.Request;
        var received = (await JsonNode.ParseAsync(request.InputStream))![0]!;
        var (subscription, id) = (request.Url!.AbsolutePath[1..], $"{received["id"]}");
        if (received["data"]!["validationCode"] is { } code)
        {
            context.Response.Close(Encoding.UTF8.GetBytes($$"""{"validationResponse":"{{code}}"}"""), willBlock: true);
            return;
        }

        var status = subscription != "flaky" ? 200 : (NumberOf(id) % 7) switch
        {
            0 => 400,
            1 => 500,
            2 when request.Headers["aeg-delivery-count"] == "0" => 500,
            _ => 200,
        };
        if (status == 200)
        {
            pushed[(subscription, id)] = true;
        }

        context.Response.StatusCode = status;
        context.Response.Close();
    }
}
