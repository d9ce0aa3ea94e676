using System.Net.Sockets;

namespace ActorBroker.Client.Tests;

public sealed class BootstrapResolutionTests : RecoveryTest
{
    private int failingLookups;

    [Fact]
    public async Task A_name_may_resolve_after_the_bootstrap_timeout()
    {
        failingLookups = 4;
        await using var admin = Admin(resolveTimeoutMs: int.MaxValue);

        Assert.Single((await admin.DescribeClusterAsync()).Brokers);
    }

    [Fact]
    public async Task Every_call_fails_after_the_resolve_timeout()
    {
        failingLookups = int.MaxValue;
        await using var admin = Admin(resolveTimeoutMs: 20);

        var error = await Assert.ThrowsAsync<KafkaException>(() => admin.DescribeClusterAsync());
        failingLookups = 0;

        Assert.Contains("bootstrap.resolve.timeout.ms", error.Message);
        Assert.False((await Assert.ThrowsAsync<KafkaException>(() => admin.DescribeClusterAsync())).IsRetriable);
    }

    [Fact]
    public async Task By_default_a_later_call_can_succeed()
    {
        failingLookups = int.MaxValue;
        await using var admin = Admin(resolveTimeoutMs: 0);

        await Assert.ThrowsAsync<KafkaException>(() => admin.DescribeClusterAsync());
        failingLookups = 0;

        Assert.Single((await admin.DescribeClusterAsync()).Brokers);
    }

    [Fact]
    public void The_timeout_has_its_Kafka_name() =>
        Assert.Equal(7, ClientOptions.FromProperties(Properties("bootstrap.resolve.timeout.ms=7")).BootstrapResolveTimeoutMs);

    private KafkaAdmin Admin(int resolveTimeoutMs) => new(new ClientOptions
    {
        BootstrapServers = Kafka.BootstrapServers,
        BootstrapTimeoutMs = 0,
        BootstrapResolveTimeoutMs = resolveTimeoutMs,
        ReconnectBackoffMs = 1,
        Connect = (host, port, _) => Interlocked.Decrement(ref failingLookups) >= 0
            ? throw new SocketException((int)SocketError.HostNotFound)
            : new ValueTask<Stream>(new TcpClient(host, port).GetStream()),
    });
}
