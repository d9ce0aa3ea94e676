using System.Net.Http.Json;
using System.Text;
using ActorBroker.Client;
using ActorBroker.Connect;
using ActorBroker.Connect.Data;
using ActorBroker.Connect.Testing;
using ActorBroker.Testing;

namespace ActorBroker.Connectors.Tests.Http;

/// <summary>Creates sinks from name=value settings, of which the last one counts.</summary>
internal static class SinkSetup
{
    public const string Tolerant = "errors.tolerance=all";

    public static T Create<T>(params string[] settings)
        where T : SinkConnector, new() =>
        PluginHarness.Create<T>(Parse(settings.Except([Tolerant])), new() { ConnectorSettings = Parse(settings) });

    public static SinkHarness Run<T>(params string[] settings)
        where T : SinkConnector, new() => new(() => Create<T>(settings)) { ToleratesErrors = settings.Contains(Tolerant) };

    public static ConnectData Parsed(string? text) =>
        text is null ? default : new(null, new ConnectJsonReader().Payload(Encoding.UTF8.GetBytes(text), null));

    public static Task<TestKafka> StartNodeAsync() => TestKafka.StartAsync(static options =>
        options.Config("connect.offset-partitions", "1").Config("connect.status-partitions", "1").Http = true);

    /// <summary>Fills a topic, and creates a connector of the same name that reads it.</summary>
    public static async Task DeployAsync(TestKafka kafka, string topic, string[] values, params string[] settings)
    {
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = kafka.BootstrapServers });
        foreach (var value in values)
        {
            await producer.ProduceAsync(new ProducerRecord(topic, null, value));
        }

        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = kafka.Nodes[0].HttpAddress };
        using var response = await http.PutAsJsonAsync($"connect/connectors/{topic}/config", Parse(
        [
            $"topics={topic}", "value.converter=org.apache.kafka.connect.json.JsonConverter", "value.converter.schemas.enable=false",
            .. settings,
        ]));
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
    }

    private static Dictionary<string, string?> Parse(IEnumerable<string> settings) => settings
        .Select(static setting => setting.Split('=', 2)).GroupBy(static pair => pair[0])
        .ToDictionary(static values => values.Key, static string? (values) => values.Last()[1]);
}
