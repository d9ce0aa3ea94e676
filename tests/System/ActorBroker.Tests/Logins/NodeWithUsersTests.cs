using ActorBroker.Model.Security;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Sasl;

namespace ActorBroker.Tests.Logins;

/// <summary>A whole node whose clients log in: users and tokens from their making to their end.</summary>
public sealed class NodeWithUsersTests : IAsyncLifetime
{
    private readonly RunningNode node = new()
    {
        Listener = "SASL_PLAINTEXT",
        Settings = ["first-users=admin:first", "sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512", "sasl.plain.users=plain:plain", "delegation.token.secret.key=key", "connection.failed.authentication.delay.ms=0"],
    };

    public Task InitializeAsync() => node.InitializeAsync();

    public Task DisposeAsync() => node.DisposeAsync();

    [Fact]
    public async Task The_first_user_makes_others_and_passwords_change()
    {
        using (var admin = LogIn("admin", "first", SaslMechanisms.ScramSha512))
        {
            Assert.Equal(ErrorCode.None, Alter(admin, "bob", "one"));
            Assert.Equal(["admin", "bob"], admin.Call<DescribeUserScramCredentialsResponse>(new DescribeUserScramCredentialsRequest { Users = null }, 0).Results.Select(user => user.User));
            using (LogIn("bob", "one"))
            {
            }

            Alter(admin, "bob", "two");
            Alter(admin, "admin", "second");
        }

        Assert.Null(TryLogIn("bob", "one"));
        Assert.Null(TryLogIn("plain", "plain"));
        await node.Restart();

        Assert.Null(TryLogIn("admin", "first"));
        LogIn("admin", "second").Dispose();
        LogIn("bob", "two").Dispose();
        LogIn("plain", "plain", SaslMechanisms.Plain).Dispose();
    }

    [Fact]
    public void A_token_stands_for_its_owner_until_it_ends()
    {
        using var admin = LogIn("admin", "first");
        var token = admin.Call<CreateDelegationTokenResponse>(new CreateDelegationTokenRequest { Renewers = [new() { PrincipalType = "User", PrincipalName = "plain" }], MaxLifetimeMs = 1_000_000 }, 3);
        Assert.Equal((ErrorCode.None, "admin", 1_000_000), (token.ErrorCode, token.PrincipalName, token.MaxTimestampMs - token.IssueTimestampMs));
        var secret = Convert.ToBase64String(token.Hmac.Span);

        using (var bearer = LogIn(token.TokenId, secret, isToken: true))
        {
            Assert.Equal(ErrorCode.None, bearer.Call<MetadataResponse>(new MetadataRequest { Topics = null }, 12).ErrorCode);
            Assert.Equal(ErrorCode.DelegationTokenRequestNotAllowed, bearer.Call<CreateDelegationTokenResponse>(new CreateDelegationTokenRequest(), 3).ErrorCode);
            Assert.Equal(ErrorCode.DelegationTokenRequestNotAllowed, bearer.Call<RenewDelegationTokenResponse>(new RenewDelegationTokenRequest { Hmac = token.Hmac }, 2).ErrorCode);
        }

        using var renewer = LogIn("plain", "plain", SaslMechanisms.Plain);
        Assert.Equal(ErrorCode.None, renewer.Call<RenewDelegationTokenResponse>(new RenewDelegationTokenRequest { Hmac = token.Hmac, RenewPeriodMs = 10_000 }, 2).ErrorCode);
        Assert.Equal(token.TokenId, Assert.Single(renewer.Call<DescribeDelegationTokenResponse>(new DescribeDelegationTokenRequest { Owners = null }, 3).Tokens).TokenId);
        Assert.Empty(renewer.Call<DescribeDelegationTokenResponse>(new DescribeDelegationTokenRequest { Owners = [] }, 3).Tokens);
        Assert.Equal(ErrorCode.DelegationTokenNotFound, renewer.Call<ExpireDelegationTokenResponse>(new ExpireDelegationTokenRequest { Hmac = new byte[] { 1 }, ExpiryTimePeriodMs = -1 }, 2).ErrorCode);
        Assert.Equal(ErrorCode.None, renewer.Call<ExpireDelegationTokenResponse>(new ExpireDelegationTokenRequest { Hmac = token.Hmac, ExpiryTimePeriodMs = -1 }, 2).ErrorCode);

        Assert.Null(TryLogIn(token.TokenId, secret, isToken: true));
        Assert.Null(TryLogIn(token.TokenId, secret));
    }

    [Fact]
    public void A_token_has_no_room_for_whatever_a_client_wants_all_nodes_to_remember()
    {
        using var admin = LogIn("admin", "first");

        var token = admin.Call<CreateDelegationTokenResponse>(new CreateDelegationTokenRequest { Renewers = [new() { PrincipalType = "User", PrincipalName = new string('x', 20_000) }], MaxLifetimeMs = -1 }, 3);

        Assert.Equal(ErrorCode.InvalidRequest, token.ErrorCode);
    }

    [Fact]
    public void Secrets_are_not_described()
    {
        using var admin = LogIn("admin", "first");

        var settings = admin.Call<DescribeConfigsResponse>(new DescribeConfigsRequest { Resources = [new() { ResourceType = 4, ResourceName = "1", ConfigurationKeys = null }], IncludeSynonyms = true }, 4).Results[0].Configs;

        var secret = Assert.Single(settings, setting => setting.Name == "delegation.token.secret.key");
        Assert.True(secret is { IsSensitive: true, Value: null });
        Assert.All(secret.Synonyms, synonym => Assert.Null(synonym.Value));
    }

    private static ErrorCode Alter(WireConnection admin, string user, string password)
    {
        var salt = "salt"u8.ToArray();
        var salted = ScramKeys.SaltPassword(ScramMechanism.Sha256, password, salt, 4096);
        var response = admin.Call<AlterUserScramCredentialsResponse>(
            new AlterUserScramCredentialsRequest { Upsertions = [new() { Name = user, Mechanism = (sbyte)ScramMechanism.Sha256, Iterations = 4096, Salt = salt, SaltedPassword = salted }] }, 0);
        return Assert.Single(response.Results).ErrorCode;
    }

    private WireConnection LogIn(string user, string password, string mechanism = SaslMechanisms.ScramSha256, bool isToken = false) =>
        TryLogIn(user, password, mechanism, isToken) ?? throw new InvalidOperationException($"{user} cannot log in with {mechanism}");

    /// <returns>Null when the login is refused.</returns>
    private WireConnection? TryLogIn(string user, string password, string mechanism = SaslMechanisms.ScramSha256, bool isToken = false)
    {
        var connection = new WireConnection(node.EndPoint, 30_000);
        Assert.Equal(ErrorCode.None, connection.Call<SaslHandshakeResponse>(new SaslHandshakeRequest { Mechanism = mechanism }, 1).ErrorCode);
        var login = SaslClients.Create(mechanism, new SaslLogin(user, password, null, isToken));
        var token = login.Respond([]);
        while (!login.IsComplete)
        {
            var answer = connection.Call<SaslAuthenticateResponse>(new SaslAuthenticateRequest { AuthBytes = token }, 2);
            if (answer.ErrorCode != ErrorCode.None)
            {
                connection.Dispose();
                return null;
            }

            token = login.Respond(answer.AuthBytes.Span);
        }

        return connection;
    }
}
