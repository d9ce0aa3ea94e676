using System.Globalization;
using System.Text;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Tests.Hosting;

/// <summary>docs/reference/apis.md, which is written from what a node serves.</summary>
internal static class ApisPage
{
    private const string Rewrite = "ACTORBROKER_WRITE_DOCS";

    private static readonly string PagePath = Path.Combine(Checkout.Root, "docs", "reference", "apis.md");

    /// <summary>An API as Kafka lists it.</summary>
    internal sealed record KafkaApi(short Key, string Name, short Oldest, short Newest);

    /// <summary>What Kafka lists, by key.</summary>
    public static IReadOnlyList<KafkaApi> OfKafka()
    {
        using var stream = typeof(ApisPage).Assembly.GetManifestResourceStream("kafka-apis.txt")!;
        using var reader = new StreamReader(stream);
        return [.. reader.ReadToEnd().Split('\n', StringSplitOptions.RemoveEmptyEntries).Where(static line => line[0] != '#').Select(static line => line.Split(' '))
            .Select(static parts => new KafkaApi(Number(parts[0]), parts[1], Number(parts[2]), Number(parts[3])))];
    }

    /// <summary>Fails when the page says something else.</summary>
    public static void Check(IReadOnlyList<KafkaApi> kafka, IReadOnlyDictionary<short, ApiVersionsResponse.ApiVersion> served)
    {
        var page = Write(kafka, served);
        if (Environment.GetEnvironmentVariable(Rewrite) is { Length: > 0 })
        {
            File.WriteAllText(PagePath, page);
        }

        Assert.True(File.Exists(PagePath) && page == File.ReadAllText(PagePath), $"docs/reference/apis.md is not what the code serves. To write it anew, run this test with {Rewrite}=1.");
    }

    private static string Write(IReadOnlyList<KafkaApi> kafka, IReadOnlyDictionary<short, ApiVersionsResponse.ApiVersion> served)
    {
        var page = new StringBuilder("""
            # APIs

            What the broker answers on its listeners, beside what Apache Kafka 4.3 lists there. Versions that Kafka 4 has given up are still served, for clients from before it.
            `actorbroker` and Kafka's `kafka-broker-api-versions` show the same for a running node. This page is written by a test from what a node serves.

            | key | API | Kafka 4.3 | ActorBroker |
            |---|---|---|---|

            """);
        foreach (var api in kafka)
        {
            page.Append(CultureInfo.InvariantCulture, $"| {api.Key} | {api.Name} | {Range(api.Oldest, api.Newest)} | {Range(served[api.Key].MinVersion, served[api.Key].MaxVersion)} |\n");
        }

        var internals = ApiCatalog.Keys.Select(ApiCatalog.Get).Where(api => !served.ContainsKey((short)api.Key) && api.Listeners.HasFlag(ApiListeners.Controller)).Select(static api => api.Name);
        page.Append(CultureInfo.InvariantCulture, $"""

            GetTelemetrySubscriptions and PushTelemetry are listed when there is somewhere for [clients' metrics](../operations/monitoring.md#client-metrics) to go, as with Kafka.

            Kafka's brokers and controllers have more among themselves: {string.Join(", ", internals)}. No client can use these, and ActorBroker has others in their place: its controllers are told of brokers,
            their log directories and failed replicas by messages of their own ([ARCHITECTURE.md](../internals/architecture.md)).

            """);
        return page.ToString();
    }

    private static string Range(short oldest, short newest) => oldest == newest ? $"{newest}" : $"{oldest} to {newest}";

    private static short Number(string text) => short.Parse(text, CultureInfo.InvariantCulture);
}
