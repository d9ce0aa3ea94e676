using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using ActorBroker.Azure.Tests.Administration;
using ActorBroker.Azure.Tests.ServiceBus;
using ActorBroker.Client;
using Azure.Core;
using Azure.Core.Pipeline;
using Azure.Messaging.EventGrid;
using Azure.Messaging.EventHubs.Producer;
using Azure.Messaging.ServiceBus;
using Azure.Messaging.ServiceBus.Administration;

namespace ActorBroker.Azure.Tests.Security;

public sealed class TokenCredentialTests : IDisposable
{
    private readonly RSA issuer = RSA.Create(2048);
    private readonly string keySet = Path.GetTempFileName();

    public void Dispose()
    {
        issuer.Dispose();
        File.Delete(keySet);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_token_acts_as_its_subject_and_groups_until_it_expires()
    {
        await using var cluster = await StartAsync();
        using var stranger = RSA.Create(2048);
        var credential = Issue(issuer, "shop");
        var options = new ServiceBusAdministrationClientOptions { Transport = new PortTransport(cluster) };
        var admin = new ServiceBusAdministrationClient("127.0.0.1", credential, options);
        await using var client = Connect(cluster, credential);
        await using var events = new EventHubProducerClient("127.0.0.1", "events", credential, new()
        {
            ConnectionOptions =
            {
                CustomEndpointAddress = cluster.CustomEndpoint(),
                CertificateValidationCallback = cluster.TrustsCertificate,
            },
        });

        await admin.CreateQueueAsync("orders");
        await admin.CreateQueueAsync(new CreateQueueOptions("inbox") { ForwardTo = "orders" });
        var sender = client.CreateSender("inbox");
        await sender.SendMessageAsync(new("order"));
        await events.SendAsync([new("event")]);

        Assert.Equal("order", $"{(await client.CreateReceiver("orders").NextAsync()).Body}");
        Assert.Equal(["0"], await events.GetPartitionIdsAsync());
        foreach (var wrong in (TokenCredential[])[Issue(stranger, "shop"), Issue(issuer, "other"), Issue(issuer, "shop", "elsewhere")])
        {
            await using var denied = Connect(cluster, wrong);
            await Assert.ThrowsAsync<UnauthorizedAccessException>(() => denied.SendAsync("orders", "forged"));
        }

        cluster.Kafka.Advance(TimeSpan.FromHours(2));
        await Eventually.Holds(async () =>
            await Record.ExceptionAsync(() => sender.SendMessageAsync(new())) is UnauthorizedAccessException);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_token_publishes_to_Event_Grid_with_its_groups()
    {
        await using var cluster = await StartAsync();
        await using var topic = await EventGrid.TestTopic.CreateAsync(cluster);

        await PublishAsync("shop");

        Assert.Equal(401, (await Assert.ThrowsAsync<global::Azure.RequestFailedException>(() => PublishAsync("other"))).Status);

        Task PublishAsync(string role) =>
            new EventGridPublisherClient(topic.EndpointOf(), Issue(issuer, role), topic.Options())
                .SendEventAsync(EventGrid.TestTopic.Event("1"));
    }

    private static ServiceBusClient Connect(AzureCluster cluster, TokenCredential credential) => new("127.0.0.1", credential, new()
    {
        RetryOptions = { MaxRetries = 0 },
        CustomEndpointAddress = cluster.CustomEndpoint(),
        CertificateValidationCallback = cluster.TrustsCertificate,
    });

    /// <summary>By default the audience is the scope that the SDK asks for, as in Microsoft Entra ID.</summary>
    private static TokenCredential Issue(RSA key, string role, string? audience = null) => DelegatedTokenCredential.Create((request, _) =>
    {
        var (now, aud) = (DateTimeOffset.UtcNow.ToUnixTimeSeconds(), audience ?? $"https://{new Uri(request.Scopes[0]).Host}");
        object[] parts = [new { alg = "RS256", kid = "1" }, new { sub = "app", roles = new[] { role }, aud, iat = now, exp = now + 3600 }];
        var text = string.Join('.', parts.Select(part => Base64Url.EncodeToString(JsonSerializer.SerializeToUtf8Bytes(part))));
        var signature = key.SignData(Encoding.ASCII.GetBytes(text), HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        return new($"{text}.{Base64Url.EncodeToString(signature)}", DateTimeOffset.FromUnixTimeSeconds(now + 3600));
    });

    private Task<AzureCluster> StartAsync()
    {
        var modulus = Base64Url.EncodeToString(issuer.ExportParameters(includePrivateParameters: false).Modulus);
        File.WriteAllText(keySet, $$"""{"keys":[{"kty":"RSA","kid":"1","e":"AQAB","n":"{{modulus}}"}]}""");
        return AzureCluster.StartAsync(1, options => options.User(AzureCluster.Admin, AzureClusters.Password).Topic("events")
            .Config("sasl.enabled-mechanisms", "PLAIN,OAUTHBEARER").Config("sasl.oauthbearer.jwks-url", new Uri(keySet).AbsoluteUri)
            .Config("sasl.oauthbearer.expected-audience", "https://servicebus.azure.net,https://eventhubs.azure.net,"
                + "https://eventgrid.azure.net")
            .Config("sasl.oauthbearer.groups-claim", "roles")
            .Acl(new(new(AclResourceType.Topic, "*"), "Group:shop", AclOperation.All)).Tls = true);
    }

    /// <summary>With a credential, the SDK always calls port 443.</summary>
    private sealed class PortTransport(AzureCluster cluster) : HttpClientTransport(cluster.CreateHttp())
    {
        public override ValueTask ProcessAsync(HttpMessage message)
        {
            message.Request.Uri.Port = cluster.PortOf();
            return base.ProcessAsync(message);
        }
    }
}
