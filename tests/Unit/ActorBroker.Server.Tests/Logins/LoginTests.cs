using ActorBroker.Harness;
using ActorBroker.Model.Options;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Sasl;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;
using ActorBroker.Server.Tests.Network;

namespace ActorBroker.Server.Tests.Logins;

/// <summary>Logins over real connections, as section 2 of Kafka's behaviour has them.</summary>
public sealed class LoginTests
{
    private static readonly byte[] AskVersions = TestClient.Frame(new ApiVersionsRequest { ClientSoftwareName = "test", ClientSoftwareVersion = "1" }, 3, 7);

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Who_proves_who_they_are_is_served(short version)
    {
        await using var server = new LoginServer();
        using var client = await server.ConnectAsync();
        await client.SendAsync(AskVersions);
        Assert.Contains((await client.ReceiveAsync<ApiVersionsResponse>(3)).ApiKeys, api => api.ApiKey == (short)ApiKey.FindCoordinator);

        var handshake = await client.Begin(SaslMechanisms.ScramSha256);
        var login = SaslClients.Create(SaslMechanisms.ScramSha256, new SaslLogin("alice", "alice", null));
        var answer = await client.Prove(login.Respond([]), version);
        answer = await client.Prove(login.Respond(answer.AuthBytes.Span), version);
        login.Respond(answer.AuthBytes.Span);

        Assert.Equal((ErrorCode.None, 2), (handshake.ErrorCode, handshake.Mechanisms.Count));
        Assert.True(login.IsComplete);
        Assert.Equal((ErrorCode.None, 0L), (answer.ErrorCode, answer.SessionLifetimeMs));
        await client.SendAsync(TestClient.Echo("served", 3));
        Assert.Equal("served", await client.ReceiveEchoAsync());
    }

    [Fact]
    public async Task The_oldest_clients_send_tokens_as_they_are()
    {
        await using var server = new LoginServer();
        using var client = await server.ConnectAsync();
        await client.Begin(SaslMechanisms.Plain, version: 0);

        Assert.Empty(await client.ProveRaw(LoginServer.PlainOf("bob")));

        await client.SendAsync(TestClient.Echo("served", 3));
        Assert.Equal("served", await client.ReceiveEchoAsync());
    }

    [Fact]
    public async Task The_oldest_clients_are_refused_without_a_word()
    {
        await using var server = new LoginServer();
        using var client = await server.ConnectAsync();
        await client.Begin(SaslMechanisms.Plain, version: 0);

        await client.SendRaw(LoginServer.PlainOf("bob", "guess"));

        await client.IsClosedByServerAsync();
        await server.Server.Log.SaysAsync("unknown user or wrong password for 'bob'");
    }

    public static TheoryData<string, byte[]> TooEarly => new()
    {
        { "another request", TestClient.Echo("early", 1) },
        { "a token before the handshake", TestClient.Frame(new SaslAuthenticateRequest { AuthBytes = LoginServer.PlainOf("alice") }, 2, 1) },
        { "an unknown API", [0, 0, 0, 8, 0x03, 0xe7, 0, 0, 0, 0, 0, 1] },
        { "versions for the second time", [.. AskVersions, .. AskVersions] },
        { "no request of Kafka's", "GET / HTTP/1.1\r\n\r\n"u8.ToArray() },
    };

    [Theory]
    [MemberData(nameof(TooEarly))]
    public async Task Nothing_else_is_served_before(string what, byte[] bytes)
    {
        Assert.NotEmpty(what);
        var produce = new HeldHandler(ApiKey.Produce, allowsPipelining: true);
        await using var server = new LoginServer(handlers: produce);
        using var client = await server.ConnectAsync();

        await client.SendAsync([.. bytes, .. TestClient.Produce(9)]);

        await client.IsClosedByServerAsync();
        Assert.Equal(0, produce.Count);
    }

    [Fact]
    public async Task An_answer_to_a_version_that_there_is_not_changes_nothing()
    {
        await using var server = new LoginServer();
        using var client = await server.ConnectAsync();
        await client.SendAsync([0, 0, 0, 11, 0, 18, 0, 99, 0, 0, 0, 1, 0, 0, 0]);
        Assert.Equal(ErrorCode.UnsupportedVersion, (await client.ReceiveAsync<ApiVersionsResponse>(0)).ErrorCode);

        await client.SendAsync(AskVersions);

        Assert.Equal(ErrorCode.None, (await client.ReceiveAsync<ApiVersionsResponse>(3)).ErrorCode);
        Assert.Equal(ErrorCode.None, (await client.Begin(SaslMechanisms.Plain)).ErrorCode);
    }

    [Fact]
    public async Task A_mechanism_that_is_not_enabled_ends_the_connection_with_those_that_are()
    {
        await using var server = new LoginServer();
        using var client = await server.ConnectAsync();

        var response = await client.Begin("GSSAPI");

        Assert.Equal(ErrorCode.UnsupportedSaslMechanism, response.ErrorCode);
        Assert.Equal([SaslMechanisms.Plain, SaslMechanisms.ScramSha256], response.Mechanisms);
        await client.IsClosedByServerAsync();
    }

    [Theory]
    [InlineData("alice")]
    [InlineData("nobody")]
    public async Task A_wrong_password_ends_the_connection(string user)
    {
        await using var server = new LoginServer();
        using var client = await server.ConnectAsync();
        await client.Begin(SaslMechanisms.ScramSha256);
        var login = SaslClients.Create(SaslMechanisms.ScramSha256, new SaslLogin(user, "guess", null));
        var challenge = await client.Prove(login.Respond([]));

        var answer = await client.Prove(login.Respond(challenge.AuthBytes.Span));

        Assert.Equal(ErrorCode.SaslAuthenticationFailed, answer.ErrorCode);
        Assert.Equal("Authentication failed during authentication due to invalid credentials with SASL mechanism SCRAM-SHA-256", answer.ErrorMessage);
        Assert.Empty(answer.AuthBytes.ToArray());
        await client.IsClosedByServerAsync();
    }

    [Fact]
    public async Task Another_request_in_the_middle_of_a_login_is_told_so_and_ends_the_connection()
    {
        await using var server = new LoginServer();
        using var client = await server.ConnectAsync();
        await client.Begin(SaslMechanisms.Plain);

        await client.SendAsync(TestClient.Echo("early", 3), TestClient.Echo("early too", 4));

        Assert.Equal(ErrorCode.IllegalSaslState, (await client.ReceiveAsync<FindCoordinatorResponse>(0)).ErrorCode);
        await client.IsClosedByServerAsync();
    }

    [Fact]
    public async Task That_the_answer_has_no_place_for_the_error_is_no_fault_of_the_node()
    {
        await using var server = new LoginServer(handlers: new ElectionHandler());
        using var client = await server.ConnectAsync();
        await client.Begin(SaslMechanisms.Plain);

        await client.SendAsync(TestClient.Frame(new ElectLeadersRequest { TopicPartitions = [] }, 0, 3));

        Assert.Empty((await client.ReceiveAsync<ElectLeadersResponse>(0)).ReplicaElectionResults);
        await client.IsClosedByServerAsync();
        Assert.DoesNotContain(server.Server.Log.Lines, static line => line.StartsWith("Error", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Who_is_refused_hears_it_later_and_is_not_listened_to_meanwhile()
    {
        await using var server = new LoginServer(new SaslOptions { FailureDelayMs = 100 });
        using var client = await server.ConnectAsync();
        await client.Begin(SaslMechanisms.Plain);

        var answer = client.Prove(LoginServer.PlainOf("alice", "guess"));
        await server.Server.Log.SaysAsync("closed, authentication failed");
        await client.SendAsync(TestClient.Frame(new SaslAuthenticateRequest { AuthBytes = LoginServer.PlainOf("alice") }, 2, 3));
        Assert.False(answer.IsCompleted);
        await Eventually.Holds(() =>
        {
            server.Time.Advance(TimeSpan.FromMilliseconds(100));
            return answer.IsCompleted;
        });

        Assert.Equal("Authentication failed: Invalid username or password", (await answer).ErrorMessage);
        await client.IsClosedByServerAsync();
    }

    [Fact]
    public async Task A_long_request_is_refused_before_the_login_and_not_after()
    {
        await using var server = new LoginServer(new SaslOptions { MaxReceiveBytes = 1_000, FailureDelayMs = 0 });
        using var stranger = await server.ConnectAsync();
        await stranger.Begin(SaslMechanisms.Plain);
        await stranger.SendAsync(TestClient.Frame(new SaslAuthenticateRequest { AuthBytes = new byte[1_000] }, 2, 2));
        await stranger.IsClosedByServerAsync();
        await server.Server.Log.SaysAsync("sasl.server.max.receive.size");

        using var client = await server.LogIn();
        var key = new string('x', 2_000);
        await client.SendAsync(TestClient.Echo(key, 3));

        Assert.Equal(key, await client.ReceiveEchoAsync());
    }

    [Fact]
    public async Task Who_does_not_get_on_with_the_login_is_closed()
    {
        await using var server = new LoginServer();
        using var known = await server.LogIn();
        using var client = await server.ConnectAsync();
        await client.Begin(SaslMechanisms.Plain);

        server.Time.Advance(TimeSpan.FromSeconds(31));

        await client.IsClosedByServerAsync();
        await known.SendAsync(TestClient.Echo("served", 3));
        Assert.Equal("served", await known.ReceiveEchoAsync());
    }

    [Fact]
    public async Task Nor_does_anybody_stay_in_the_middle_of_another_login()
    {
        await using var server = new LoginServer(new SaslOptions { SessionMaxMs = 3_600_000 });
        using var client = await server.LogIn();
        Assert.Equal(ErrorCode.None, (await client.Begin(SaslMechanisms.Plain)).ErrorCode);

        // The node begins to count when it looks.
        server.Time.Advance(TimeSpan.FromSeconds(31));
        server.Time.Advance(TimeSpan.FromSeconds(31));

        await client.IsClosedByServerAsync();
    }

    [Fact]
    public async Task What_a_client_calls_itself_is_not_remembered_at_any_length()
    {
        var produce = new HeldHandler(ApiKey.Produce, allowsPipelining: true);
        await using var server = new TestServer(handlers: produce);
        using var client = await server.ConnectAsync();
        await client.SendAsync(TestClient.Frame(new ApiVersionsRequest { ClientSoftwareName = new string('x', short.MaxValue), ClientSoftwareVersion = "1" }, 3, 1), TestClient.Produce(2));
        await produce.ReachesAsync(1);

        Assert.InRange(produce[0].Connection.ClientSoftwareName!.Length, 1, 100);
        produce[0].CompleteWithoutResponse();
    }

    [Fact]
    public async Task After_the_login_there_is_no_other_one_for_who_need_not()
    {
        await using var server = new LoginServer();
        using var client = await server.LogIn();

        Assert.Equal(ErrorCode.IllegalSaslState, (await client.Begin(SaslMechanisms.Plain)).ErrorCode);
        Assert.Equal(ErrorCode.IllegalSaslState, (await client.Prove(LoginServer.PlainOf("bob"))).ErrorCode);

        await client.SendAsync(TestClient.Echo("served", 3));
        Assert.Equal("served", await client.ReceiveEchoAsync());
    }

    /// <summary>Its first version says errors of partitions alone.</summary>
    private sealed class ElectionHandler() : ApiHandler<ElectLeadersRequest>(0, 0)
    {
        public override IReadOnlyList<Need> Needs => [];

        protected override void Handle(RequestContext context, ElectLeadersRequest request) => context.Complete(new ElectLeadersResponse());
    }
}
