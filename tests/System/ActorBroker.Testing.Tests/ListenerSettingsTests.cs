using ActorBroker.Client;
using ActorBroker.Protocol;

namespace ActorBroker.Testing.Tests;

public sealed class ListenerSettingsTests
{
    [Theory]
    [InlineData("sasl.enabled.mechanisms")]
    [InlineData("listener.name.sasl_plaintext.sasl.enabled.mechanisms")]
    public async Task The_listener_accepts_only_the_configured_mechanisms(string setting)
    {
        await using var kafka = await TestKafka.StartAsync(options => options.User("alice", "a").Config(setting, "SCRAM-SHA-512"));
        await using var scram = Connect(kafka.SecurityOf("alice"));
        await using var plain = Connect(new() { Sasl = new ClientSasl { Mechanism = "PLAIN", UserName = "alice", Password = "a" } });

        Assert.Single((await scram.DescribeClusterAsync()).Brokers);
        var rejection = await Assert.ThrowsAnyAsync<KafkaException>(() => plain.DescribeClusterAsync());
        Assert.Equal(ErrorCode.SaslAuthenticationFailed, rejection.Error);
        Assert.Contains("SCRAM-SHA-512", rejection.Message, StringComparison.Ordinal);

        KafkaAdmin Connect(ClientSecurity? security) =>
            new(new ClientOptions { BootstrapServers = kafka.BootstrapServers, Security = security });
    }
}
