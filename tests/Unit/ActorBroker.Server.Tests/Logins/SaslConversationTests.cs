using ActorBroker.Model.Options;
using ActorBroker.Model.Security;
using ActorBroker.Protocol;
using ActorBroker.Sasl;
using ActorBroker.Server.Access;
using ActorBroker.Server.Logins;
using ActorBroker.Server.Network;
using ActorBroker.Server.Tests.Network;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Server.Tests.Logins;

/// <summary>Sessions that end, and logins on the same connection (KIP-368).</summary>
public sealed class SaslConversationTests
{
    private readonly ManualTime time = new();
    private readonly SaslConversation conversation;

    public SaslConversationTests() => conversation = Converse(sessionMaxMs: 10_000);

    [Fact]
    public async Task A_session_lasts_as_long_as_the_client_is_told()
    {
        var answer = await LogIn("alice");

        Assert.Equal(10_000, answer.SessionLifetimeMs);
        time.Advance(TimeSpan.FromMilliseconds(9_999));
        Assert.True(conversation.Admits(ApiKey.Metadata));
        time.Advance(TimeSpan.FromMilliseconds(1));
        Assert.True(conversation.HasExpired);
        Assert.False(conversation.Admits(ApiKey.Metadata));
        Assert.False(conversation.Admits(ApiKey.ApiVersions));
        Assert.False(conversation.Admits(ApiKey.SaslAuthenticate));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(20_000)]
    public async Task Another_login_of_the_same_user_begins_another_session(int afterMs)
    {
        await LogIn("alice");
        time.Advance(TimeSpan.FromMilliseconds(afterMs));

        var answer = await LogIn("alice");

        Assert.Equal((10_000, new Principal("User", "alice")), (answer.SessionLifetimeMs, answer.Principal));
        Assert.True(conversation.Admits(ApiKey.Metadata));
    }

    [Fact]
    public async Task Nothing_is_served_while_somebody_logs_in_again()
    {
        await LogIn("alice");
        conversation.Begin(SaslMechanisms.Plain, isRaw: false);

        Assert.False(conversation.Admits(ApiKey.Metadata));
        Assert.False(conversation.Admits(ApiKey.SaslHandshake));
        Assert.True(conversation.Admits(ApiKey.SaslAuthenticate));
    }

    [Fact]
    public async Task Who_logs_in_again_stays_who_they_were()
    {
        await LogIn("alice");

        var answer = await LogIn("bob");

        Assert.Equal("Cannot change principals during re-authentication from User.alice: User.bob", answer.Message);
        Assert.Null(answer.Principal);
        Assert.False(conversation.Admits(ApiKey.Metadata));
    }

    [Fact]
    public async Task Who_logs_in_again_does_so_by_the_same_mechanism()
    {
        await LogIn("alice");
        Assert.Equal(HandshakeResult.Closed, conversation.Begin("GSSAPI", isRaw: false));

        Assert.Equal(HandshakeResult.Accepted, conversation.Begin(SaslMechanisms.ScramSha256, isRaw: false));
        var answer = await conversation.TakeAsync("n,,n=alice,r=abc"u8.ToArray(), CancellationToken.None);

        Assert.NotNull(answer.Refusal);
        Assert.Null(answer.Message);
    }

    [Fact]
    public async Task Nobody_logs_in_all_the_time()
    {
        await LogIn("alice");
        await LogIn("alice");

        Assert.Equal(HandshakeResult.IllegalState, conversation.Begin(SaslMechanisms.Plain, isRaw: false));
        Assert.True(conversation.Admits(ApiKey.Metadata));
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(HandshakeResult.Accepted, conversation.Begin(SaslMechanisms.Plain, isRaw: false));
    }

    [Theory]
    [InlineData(0, 5_000, 5_000)]
    [InlineData(3_000, 5_000, 3_000)]
    [InlineData(10_000, 5_000, 5_000)]
    [InlineData(10_000, 0, 0)]
    public async Task A_session_does_not_outlast_the_credential(int sessionMaxMs, int endsAtMs, int lifetimeMs)
    {
        var other = Converse(sessionMaxMs);
        other.Begin(SaslMechanisms.ScramSha256, isRaw: false);
        var client = SaslClients.Create(SaslMechanisms.ScramSha256, new SaslLogin($"{endsAtMs}", "secret", null, IsDelegationToken: true));
        var challenge = await other.TakeAsync(client.Respond([]), CancellationToken.None);

        var answer = await other.TakeAsync(client.Respond(challenge.Token.Span), CancellationToken.None);

        Assert.Equal(lifetimeMs, answer.SessionLifetimeMs);
        Assert.True(answer.Authentication!.IsByDelegationToken);
        time.Advance(TimeSpan.FromMilliseconds(lifetimeMs));
        Assert.True(other.HasExpired);
    }

    [Fact]
    public async Task The_longest_session_neither_expires_nor_overflows_a_nanosecond_clock()
    {
        time.Advance(TimeSpan.FromSeconds(1));
        var endless = Converse(long.MaxValue);
        endless.Begin(SaslMechanisms.Plain, isRaw: false);

        var answer = await endless.TakeAsync(LoginServer.PlainOf("alice"), CancellationToken.None);
        time.Advance(TimeSpan.FromDays(3_650));

        Assert.True(endless.Admits(ApiKey.Metadata));
        Assert.InRange(answer.SessionLifetimeMs, 1, long.MaxValue / 2_000_000);
    }

    [Theory]
    [InlineData(60_000, 1_000, 1_000)]
    [InlineData(60_000, 0, 0)]
    [InlineData(0, 1_000, 1_000)]
    public async Task A_mechanism_may_have_sessions_of_its_own_length(int ofAll, int ofPlain, int lifetimeMs)
    {
        var other = Converse(ofAll, new Dictionary<string, long> { [SaslMechanisms.Plain] = ofPlain, [SaslMechanisms.ScramSha256] = 5 });
        other.Begin(SaslMechanisms.Plain, isRaw: false);

        var answer = await other.TakeAsync(LoginServer.PlainOf("alice"), CancellationToken.None);

        Assert.Equal(lifetimeMs, answer.SessionLifetimeMs);
    }

    private SaslConversation Converse(long sessionMaxMs, Dictionary<string, long>? ofMechanisms = null)
    {
        var options = new SaslOptions
        {
            EnabledMechanisms = [SaslMechanisms.Plain, SaslMechanisms.ScramSha256],
            SessionMaxMs = sessionMaxMs,
            SessionMaxMsByMechanism = ofMechanisms ?? [],
            PlainUsers = new Dictionary<string, Secret> { ["alice"] = new("alice"), ["bob"] = new("bob") },
        };
        return new SaslConversation(new SaslServers(options, new Tokens(), NullLogger.Instance, time), time);
    }

    private async Task<LoginAnswer> LogIn(string user)
    {
        Assert.Equal(HandshakeResult.Accepted, conversation.Begin(SaslMechanisms.Plain, isRaw: false));
        return await conversation.TakeAsync(LoginServer.PlainOf(user), CancellationToken.None);
    }

    /// <summary>Tokens that end when their names say.</summary>
    private sealed class Tokens : IScramUsers
    {
        public ScramUser? Find(ScramMechanism mechanism, string name) => null;

        public ScramUser? FindToken(ScramMechanism mechanism, string id) =>
            new(ScramKeys.CredentialOf(mechanism, "secret"), new SaslIdentity("alice", long.Parse(id), IsByDelegationToken: true));

        public (byte[] Salt, int Iterations) Decoy(ScramMechanism mechanism, string name, bool isToken) => ([1], 4096);
    }
}
