using ActorBroker.Harness;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client.Tests;

/// <summary>Connections of programs that ask a little and end.</summary>
public sealed class ConnectionInTurnTests
{
    [Fact]
    public async Task Requests_are_done_when_they_return_and_share_a_connection()
    {
        using var broker = new ScriptedBroker(static _ => new DescribeClusterResponse { ClusterId = "small" });
        using var connection = await OpenAsync(broker.Address);

        var first = DescribeAsync(connection, CancellationToken.None);
        var second = DescribeAsync(connection, CancellationToken.None);

        Assert.True(first.IsCompletedSuccessfully && second.IsCompletedSuccessfully);
        Assert.Equal("small", (await second).ClusterId);
        Assert.Equal([ApiKey.ApiVersions, ApiKey.DescribeCluster, ApiKey.DescribeCluster], broker.Requests);
        Assert.Equal(1, broker.Connections);
    }

    [Fact]
    public async Task A_node_that_closes_the_connection_can_be_asked_again()
    {
        using var broker = new ScriptedBroker(static _ => Task.FromResult<IApiResponse?>(null));
        using var connection = await OpenAsync(broker.Address);

        var problem = await Assert.ThrowsAsync<KafkaException>(() => DescribeAsync(connection, CancellationToken.None));

        Assert.True(problem.IsRetriable);
        Assert.False(connection.IsUsable);
    }

    [Fact]
    public async Task A_node_that_is_silent_is_given_up_after_the_request_timeout()
    {
        var never = new TaskCompletionSource<IApiResponse?>();
        using var broker = new ScriptedBroker(_ => never.Task);

        var problem = await Assert.ThrowsAsync<KafkaException>(async () =>
        {
            using var connection = await OpenAsync(broker.Address, requestTimeoutMs: 100);
            await DescribeAsync(connection, CancellationToken.None);
        });

        Assert.Equal(ErrorCode.RequestTimedOut, problem.Error);
    }

    [Fact]
    public async Task Who_gives_up_waits_no_longer()
    {
        using var giveUp = new CancellationTokenSource();
        var never = new TaskCompletionSource<IApiResponse?>();
        using var broker = new ScriptedBroker(_ =>
        {
            giveUp.Cancel();
            return never.Task;
        });
        using var connection = await OpenAsync(broker.Address);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => DescribeAsync(connection, giveUp.Token));
    }

    [Fact]
    public async Task A_node_that_is_not_there_is_named()
    {
        var problem = await Assert.ThrowsAsync<KafkaException>(() => OpenAsync($"127.0.0.1:{FreePorts.One()}"));

        Assert.Equal(ErrorCode.NetworkException, problem.Error);
        Assert.Contains("cannot be reached", problem.Message);
    }

    [Fact]
    public async Task Disposing_the_client_closes_its_connections()
    {
        using var broker = new ScriptedBroker(static _ => new DescribeClusterResponse());
        BrokerConnection connection;
        using (var cluster = new ClusterClient(new ClientOptions { BootstrapServers = broker.Address }, false, inTurn: true))
        {
            connection = await cluster.ConnectAnyAsync(CancellationToken.None);
        }

        Assert.False(connection.IsUsable);
    }

    private static Task<BrokerConnection> OpenAsync(string address, int requestTimeoutMs = 30_000) =>
        BrokerConnection.OpenAsync(BrokerAddress.Parse(address, -1), new ClientOptions { BootstrapServers = address, RequestTimeoutMs = requestTimeoutMs }, CancellationToken.None, inTurn: true);

    private static Task<DescribeClusterResponse> DescribeAsync(BrokerConnection connection, CancellationToken cancellation) =>
        connection.SendAsync<DescribeClusterResponse>(new DescribeClusterRequest(), cancellation);
}
