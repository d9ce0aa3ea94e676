using Azure.Core.Pipeline;
using Azure.Messaging.ServiceBus;
using Azure.Messaging.ServiceBus.Administration;

namespace ActorBroker.Azure.Tests.Administration;

/// <summary>Creates HTTP clients for a cluster's AMQP port. They use no proxy, and do not retry.</summary>
internal static class AdministrationClients
{
    /// <param name="port">Another port of the cluster, with TLS.</param>
    public static ServiceBusAdministrationClient Administer(
        this AzureCluster cluster, int node = 0, string keyName = AzureCluster.Admin, string? key = null, int? port = null) =>
        cluster.Administer(
            cluster.ConnectionString(node, keyName, key).Replace($":{cluster.PortOf(node)};", $":{port ?? cluster.PortOf(node)};"));

    public static ServiceBusAdministrationClient Administer(this AzureCluster cluster, string connectionString) =>
        new(connectionString, new ServiceBusAdministrationClientOptions
        {
            Transport = new HttpClientTransport(cluster.CreateHttp()),
            Retry = { MaxRetries = 0 },
        });

    public static HttpClient CreateHttp(this AzureCluster cluster) =>
        new(new SocketsHttpHandler { UseProxy = false, SslOptions = { RemoteCertificateValidationCallback = cluster.TrustsCertificate } })
        {
            BaseAddress = new($"{(cluster.Kafka.CertificatePem is null ? "http" : "https")}://127.0.0.1:{cluster.PortOf()}"),
        };

    public static async Task FailsAsync(this Task call, ServiceBusFailureReason reason) =>
        Assert.Equal(reason, (await Assert.ThrowsAsync<ServiceBusException>(() => call)).Reason);

    public static async Task IsRejectedAsync(this Task call, string text) =>
        Assert.Contains(text, (await Assert.ThrowsAsync<ArgumentException>(() => call)).Message, StringComparison.Ordinal);
}
