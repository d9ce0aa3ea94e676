using System.Text;
using ActorBroker.Harness;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client.Tests;

/// <summary>Logins at a node that knows one user.</summary>
public sealed class LoginTests
{
    private const string Password = "open sesame";

    /// <summary>So short that each request finds the session ended.</summary>
    private const int AlwaysOverMs = 1;

    [Fact]
    public async Task Requests_follow_the_login()
    {
        using var broker = new ScriptedBroker(static request => Answer(request));

        Assert.Equal("private", await ClusterIdAsync(broker, Alice(Password)));

        Assert.Equal([ApiKey.ApiVersions, ApiKey.SaslHandshake, ApiKey.SaslAuthenticate, ApiKey.DescribeCluster], broker.Requests);
    }

    [Fact]
    public async Task A_wrong_password_is_tried_once_and_never_shown()
    {
        using var broker = new ScriptedBroker(static request => Answer(request));

        var problem = await Assert.ThrowsAsync<KafkaAuthenticationException>(() => ClusterIdAsync(broker, Alice("open barley")));

        Assert.Equal($"{broker.Address} rejected user alice with PLAIN: Invalid username or password", problem.Message);
        Assert.False(problem.IsRetriable);
        Assert.Equal(1, broker.Connections);
    }

    [Fact]
    public async Task Records_that_wait_fail_with_the_refused_login()
    {
        using var broker = new ScriptedBroker(static request => Answer(request));
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = broker.Address, Security = new ClientSecurity { Sasl = Alice("open barley") } });

        await Assert.ThrowsAsync<KafkaAuthenticationException>(() => producer.ProduceAsync(new ProducerRecord("t", null, new byte[1])));
    }

    [Fact]
    public async Task A_mechanism_that_the_broker_lacks_is_answered_with_those_that_it_has()
    {
        using var broker = new ScriptedBroker(static request => Answer(request));

        var problem = await Assert.ThrowsAsync<KafkaAuthenticationException>(() => ClusterIdAsync(broker, new ClientSasl { Mechanism = "SCRAM-SHA-256", UserName = "alice", Password = Password }));

        Assert.Contains("does not support the SASL mechanism SCRAM-SHA-256; it offers PLAIN, OAUTHBEARER", problem.Message);
    }

    [Fact]
    public async Task Who_does_not_log_in_where_that_is_wanted_is_told_so()
    {
        using var broker = new ScriptedBroker(static _ => Task.FromResult<IApiResponse?>(null));

        var problem = await Assert.ThrowsAsync<KafkaException>(() => ClusterIdAsync(broker, null));

        Assert.Contains("its listener may require SASL authentication", problem.Message);
    }

    [Fact]
    public async Task A_session_is_renewed_without_disturbing_what_is_under_way()
    {
        var (arrived, held) = (new TaskCompletionSource(), new TaskCompletionSource());
        using var broker = new ScriptedBroker(async request =>
        {
            if (request is DescribeClusterRequest && arrived.TrySetResult())
            {
                await held.Task;
            }

            return Answer(request, AlwaysOverMs);
        });
        using var connection = await OpenAsync(broker, Alice(Password));

        var first = DescribeAsync(connection);
        await arrived.Task;
        await DescribeAsync(connection);
        held.SetResult();
        await first;

        ApiKey[] login = [ApiKey.SaslHandshake, ApiKey.SaslAuthenticate];
        Assert.Equal([ApiKey.ApiVersions, .. login, .. login, ApiKey.DescribeCluster, .. login, ApiKey.DescribeCluster], broker.Requests);
        Assert.Equal(1, broker.Connections);
    }

    [Fact]
    public async Task Each_login_gets_a_token_of_its_own()
    {
        var tokens = 0;
        var seen = new List<string>();
        using var broker = new ScriptedBroker(request =>
        {
            if (request is SaslAuthenticateRequest login)
            {
                seen.Add(Encoding.UTF8.GetString(login.AuthBytes.Span));
            }

            return Answer(request, AlwaysOverMs);
        });
        using var connection = await OpenAsync(broker, new ClientSasl { Mechanism = "OAUTHBEARER", Token = _ => ValueTask.FromResult($"good-{++tokens}") });

        await DescribeAsync(connection);

        Assert.Equal(["n,,\u0001auth=Bearer good-1\u0001\u0001", "n,,\u0001auth=Bearer good-2\u0001\u0001"], seen);
    }

    [Fact]
    public async Task Extensions_follow_the_token_and_cannot_forge_other_pairs()
    {
        var seen = "";
        using var broker = new ScriptedBroker(request =>
        {
            seen = request is SaslAuthenticateRequest login ? Encoding.UTF8.GetString(login.AuthBytes.Span) : seen;
            return Answer(request);
        });

        await ClusterIdAsync(broker, WithCluster("one"));

        Assert.Equal("n,,\u0001auth=Bearer good\u0001logicalCluster=one\u0001\u0001", seen);
        await Assert.ThrowsAsync<ArgumentException>(() => ClusterIdAsync(broker, WithCluster("one\u0001pool=two")));

        static ClientSasl WithCluster(string name) => new()
        {
            Mechanism = "OAUTHBEARER",
            Token = static _ => ValueTask.FromResult("good"),
            Extensions = new Dictionary<string, string> { ["logicalCluster"] = name },
        };
    }

    [Fact]
    public async Task A_refused_token_is_named_with_the_brokers_reason()
    {
        using var broker = new ScriptedBroker(static request => Answer(request));

        var problem = await Assert.ThrowsAsync<KafkaAuthenticationException>(
            () => ClusterIdAsync(broker, new ClientSasl { Mechanism = "OAUTHBEARER", Token = static _ => ValueTask.FromResult("stale") }));

        Assert.EndsWith("rejected a token with OAUTHBEARER: {\"status\":\"invalid_token\"}", problem.Message);
    }

    [Fact]
    public async Task A_session_that_cannot_be_renewed_ends_the_connection_and_lets_its_requests_be_tried_again()
    {
        var logins = 0;
        using var broker = new ScriptedBroker(request => request is SaslAuthenticateRequest && ++logins == 2 ? Refuse("the token store is down") : Answer(request, AlwaysOverMs));
        using var connection = await OpenAsync(broker, Alice(Password));

        var problem = await Assert.ThrowsAsync<KafkaException>(() => DescribeAsync(connection));

        Assert.True(problem.IsRetriable);
        Assert.Contains("the token store is down", problem.Message);
        Assert.False(connection.IsUsable);
    }

    private static ClientSasl Alice(string password) => new() { Mechanism = "PLAIN", UserName = "alice", Password = password };

    private static ClientOptions Options(ScriptedBroker broker, ClientSasl? sasl) =>
        new() { BootstrapServers = broker.Address, Security = new ClientSecurity { Sasl = sasl }, ApiTimeoutMs = 1 };

    private static Task<BrokerConnection> OpenAsync(ScriptedBroker broker, ClientSasl sasl) => BrokerConnection.OpenAsync(BrokerAddress.Parse(broker.Address, -1), Options(broker, sasl), CancellationToken.None);

    private static Task<DescribeClusterResponse> DescribeAsync(BrokerConnection connection) => connection.SendAsync<DescribeClusterResponse>(new DescribeClusterRequest(), CancellationToken.None);

    private static async Task<string?> ClusterIdAsync(ScriptedBroker broker, ClientSasl? sasl)
    {
        await using var admin = new KafkaAdmin(Options(broker, sasl));
        return (await admin.DescribeClusterAsync()).ClusterId;
    }

    /// <summary>Takes alice's password, and tokens that are good.</summary>
    private static IApiResponse Answer(IApiRequest request, int lifetimeMs = 0) => request switch
    {
        SaslHandshakeRequest { Mechanism: "PLAIN" or "OAUTHBEARER" } => new SaslHandshakeResponse { Mechanisms = ["PLAIN", "OAUTHBEARER"] },
        SaslHandshakeRequest => new SaslHandshakeResponse { ErrorCode = ErrorCode.UnsupportedSaslMechanism, Mechanisms = ["PLAIN", "OAUTHBEARER"] },
        SaslAuthenticateRequest login => Encoding.UTF8.GetString(login.AuthBytes.Span) switch
        {
            $"\0alice\0{Password}" => new SaslAuthenticateResponse { SessionLifetimeMs = lifetimeMs },
            "\u0001" => Refuse("{\"status\":\"invalid_token\"}"),
            var text when text.Contains("Bearer good") => new SaslAuthenticateResponse { SessionLifetimeMs = lifetimeMs },
            var text when text.Contains("Bearer") => new SaslAuthenticateResponse { AuthBytes = "{\"status\":\"invalid_token\"}"u8.ToArray() },
            _ => Refuse("Invalid username or password"),
        },
        _ => new DescribeClusterResponse { ClusterId = "private" },
    };

    private static SaslAuthenticateResponse Refuse(string reason) => new() { ErrorCode = ErrorCode.SaslAuthenticationFailed, ErrorMessage = reason };
}
