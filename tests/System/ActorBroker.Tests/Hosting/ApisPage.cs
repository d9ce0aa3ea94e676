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

            The API versions that the broker supports, compared with Apache Kafka 4.4. Versions removed in Kafka 4 are still
            supported for older clients. `actorbroker cluster api-versions` lists them for a running node. This page is generated.

            | key | API | Kafka 4.4 | ActorBroker |
            |---|---|---|---|

            """);
        foreach (var api in kafka)
        {
            page.Append(CultureInfo.InvariantCulture, $"| {api.Key} | {api.Name} | {Range(api.Oldest, api.Newest)} | {Range(served[api.Key].MinVersion, served[api.Key].MaxVersion)} |\n");
        }

        var internals = ApiCatalog.Keys.Select(ApiCatalog.Get).Where(api => !served.ContainsKey((short)api.Key) && api.Listeners.HasFlag(ApiListeners.Controller)).Select(static api => api.Name);
        page.Append(CultureInfo.InvariantCulture, $"""

            GetTelemetrySubscriptions and PushTelemetry are advertised only when
            [client metrics](../operations/monitoring.md#client-metrics) have a destination, as in Kafka.

            Kafka also has internal APIs: {string.Join(", ", internals)}.
            Clients cannot call them. ActorBroker nodes use [their own protocol](../internals/architecture.md) instead.

            """);
        return page.ToString();
    }

    private static string Range(short oldest, short newest) => oldest == newest ? $"{newest}" : $"{oldest} to {newest}";

    private static short Number(string text) => short.Parse(text, CultureInfo.InvariantCulture);
}
