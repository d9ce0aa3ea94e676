using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Model;

/// <summary>Logs in in each way that ../logins.py names in a line of the input.</summary>
internal static class Logins
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(45);

    public static async Task RunAsync()
    {
        while (Console.ReadLine() is { } line)
        {
            using var way = JsonDocument.Parse(line);
            await Checks.RunAsync(Text(way.RootElement, "check")!, () => CheckAsync(way.RootElement));
        }
    }

    private static async Task CheckAsync(JsonElement way)
    {
        using var limit = new CancellationTokenSource(Deadline);
        var place = new TopicPartition(Text(way, "topic")!, way.GetProperty("partition").GetInt32());
        string[] values = [.. way.GetProperty("values").EnumerateArray().Select(value => value.GetString()!)];
        await using (var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = Text(way, "bootstrap")!, Security = Security(way) }))
        {
            foreach (var value in values)
            {
                await producer.EnqueueAsync(new ProducerRecord(place.Topic, null, value) with { Partition = place.Partition }, cancellation: limit.Token);
            }

            await producer.FlushAsync(limit.Token);
        }

        await using (var reader = new KafkaConsumer(new ConsumerOptions { BootstrapServers = Text(way, "bootstrap")!, Security = Security(way), AutoOffsetReset = AutoOffsetReset.Earliest }))
        {
            reader.Assign([place]);
            foreach (var value in values)
            {
                var read = await reader.ConsumeAsync(limit.Token);
                if (read.ValueText != value)
                {
                    throw new InvalidOperationException($"read {read.ValueText}, expected {value}");
                }
            }
        }

        if (way.TryGetProperty("wrong", out var wrong))
        {
            var hears = Text(wrong, "hears") is null;
            await using var admin = new KafkaAdmin(new ClientOptions { BootstrapServers = Text(wrong, "bootstrap")!, Security = Security(wrong), BootstrapTimeoutMs = hears ? 45_000 : 2_000 });
            try
            {
                await admin.DescribeClusterAsync(cancellation: limit.Token);
            }
            catch (KafkaException error) when (!hears || error is KafkaAuthenticationException)
            {
                return;
            }

            throw new InvalidOperationException("a wrong secret was taken");
        }
    }

    public static ClientSecurity Security(JsonElement way) => new()
    {
        Tls = new ClientTls { TrustStore = CertificateStore.FromFile(Text(way, "ca")!), KeyStore = Text(way, "store") is { } store ? CertificateStore.FromFile(store) : null },
        Sasl = Text(way, "mechanism") switch
        {
            null => null,
            "OAUTHBEARER" => new ClientSasl { Mechanism = "OAUTHBEARER", Token = new OAuthTokenEndpoint(new Uri(Text(way, "tokens")!), Text(way, "user")!, Text(way, "password")!).GetTokenAsync },
            var mechanism => new ClientSasl { Mechanism = mechanism, UserName = Text(way, "user"), Password = Text(way, "password") },
        },
    };

    private static string? Text(JsonElement way, string name) => way.TryGetProperty(name, out var value) ? value.GetString() : null;
}
