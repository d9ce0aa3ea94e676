using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using ActorBroker.Connect.Serdes;
using ActorBroker.Connect.Testing;

namespace ActorBroker.Connect.Tests;

public sealed class RegistryConnectionTests
{
    [Fact]
    public void A_worker_without_a_registry_needs_a_URL()
    {
        var error = Assert.Throws<PluginSettingsException>(() => PluginHarness.Create<ConnectAvroConverter>([]));

        Assert.Equal("schema.registry.url", Assert.Single(error.Errors).Setting);
    }

    [Fact]
    public async Task A_converter_uses_mutual_TLS_and_a_token_and_recovers_from_an_outage()
    {
        using var certificates = new TestCertificates();
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var identity = certificates.Issue("CN=converter", isClient: true);
        await using var converter = PluginHarness.Create<ConnectAvroConverter>(new()
        {
            ["schema.registry.url"] = $"https://{listener.LocalEndpoint}",
            ["schema.registry.ssl.truststore.location"] = certificates.RootFile,
            ["schema.registry.ssl.keystore.location"] = certificates.WriteKeyStore("client.pem", identity),
            ["bearer.auth.token"] = "abc",
            ["max.retries"] = "0",
        });
        byte[] record = [0, 0, 0, 0, 1, 14];

        await Task.WhenAll(RespondAsync(503, ""), Assert.ThrowsAsync<RetriableConnectException>(ReadAsync));
        var read = ReadAsync();
        await RespondAsync(200, """{"version":2,"schema":"\"int\""}""");

        Assert.Equal(7, (await read).Value);

        Task<ConnectData> ReadAsync() => converter.ReadAsync("t", record, default).AsTask();

        async Task RespondAsync(int status, string body)
        {
            using var client = await listener.AcceptTcpClientAsync().WaitAsync(TimeSpan.FromMinutes(1));
            await using var tls = new SslStream(client.GetStream(), false, (_, presented, _, _) => identity.Equals(presented));
            await tls.AuthenticateAsServerAsync(certificates.Issue("CN=localhost"), true, checkCertificateRevocation: false);
            using var reader = new StreamReader(tls);
            var headers = new List<string>();
            while (await reader.ReadLineAsync() is { Length: > 0 } line)
            {
                headers.Add(line);
            }

            var response = $"HTTP/1.1 {status} -\r\nConnection: close\r\nContent-Length: {body.Length}\r\n\r\n{body}";
            await tls.WriteAsync(Encoding.UTF8.GetBytes(response));
            Assert.Contains("Authorization: Bearer abc", headers);
        }
    }
}
