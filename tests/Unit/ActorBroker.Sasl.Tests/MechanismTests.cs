using ActorBroker.Model.Security;

namespace ActorBroker.Sasl.Tests;

/// <summary>Both sides of each mechanism against each other.</summary>
public sealed class MechanismTests
{
    public static TheoryData<string> Mechanisms => [SaslMechanisms.Plain, SaslMechanisms.ScramSha256, SaslMechanisms.ScramSha512, SaslMechanisms.OAuthBearer];

    [Theory]
    [MemberData(nameof(Mechanisms))]
    public async Task Who_knows_the_secret_gets_in(string mechanism)
    {
        var (client, last) = await LogIn(mechanism, new SaslLogin(KnownUsers.Name, KnownUsers.Password, _ => ValueTask.FromResult("good.token")));

        Assert.True(client.IsComplete);
        Assert.Equal(new SaslIdentity(KnownUsers.Name), last.Identity);
    }

    [Theory]
    [MemberData(nameof(Mechanisms))]
    public async Task Who_does_not_is_refused(string mechanism)
    {
        var (client, last) = await LogIn(mechanism, new SaslLogin(KnownUsers.Name, "guess", _ => ValueTask.FromResult("bad.token")));

        Assert.False(client.IsComplete);
        Assert.NotNull(last.Refusal);
        Assert.Null(last.Identity);
        Assert.Empty(last.Answer);
    }

    [Theory]
    [InlineData(SaslMechanisms.ScramSha256)]
    [InlineData(SaslMechanisms.ScramSha512)]
    public async Task A_delegation_token_stands_for_its_owner(string mechanism)
    {
        var (client, last) = await LogIn(mechanism, new SaslLogin("t1", "secret", null, IsDelegationToken: true));

        Assert.True(client.IsComplete);
        Assert.Equal(new SaslIdentity(KnownUsers.Name, KnownUsers.TokenEndMs, IsByDelegationToken: true), last.Identity);
    }

    [Theory]
    [MemberData(nameof(Mechanisms))]
    public async Task After_the_end_no_token_counts(string mechanism)
    {
        var server = ServerOf(mechanism);
        await LogIn(mechanism, new SaslLogin(KnownUsers.Name, KnownUsers.Password, _ => ValueTask.FromResult("good.token")), server);

        var first = SaslClients.Create(mechanism, new SaslLogin(KnownUsers.Name, KnownUsers.Password, _ => ValueTask.FromResult("good.token"))).Respond([]);

        Assert.NotNull((await server.StepAsync(first, CancellationToken.None)).Refusal);
    }

    [Theory]
    [MemberData(nameof(Mechanisms))]
    public async Task Bytes_that_mean_nothing_are_refused(string mechanism)
    {
        foreach (var token in new byte[][] { [], [0], [1], [0xff, 0xfe], [.. Enumerable.Repeat((byte)',', 100_000)], [.. Enumerable.Repeat((byte)0, 100_000)], "n,,"u8.ToArray(), "n,,n=,r="u8.ToArray(), "y,,n=a,r=b"u8.ToArray() })
        {
            Assert.NotNull((await ServerOf(mechanism).StepAsync(token, CancellationToken.None)).Refusal);
        }
    }

    [Fact]
    public void A_client_says_what_it_lacks()
    {
        Assert.Throws<SaslException>(() => SaslClients.Create("DIGEST-MD5", new SaslLogin("a", "b", null)));
        Assert.Throws<SaslException>(() => SaslClients.Create(SaslMechanisms.Plain, new SaslLogin(null, "b", null)));
        Assert.Throws<SaslException>(() => SaslClients.Create(SaslMechanisms.ScramSha256, new SaslLogin("a", "", null)));
        Assert.Throws<SaslException>(() => SaslClients.Create(SaslMechanisms.OAuthBearer, new SaslLogin("a", "b", null)));
        Assert.Throws<SaslException>(() => SaslClients.Create(SaslMechanisms.Plain, new SaslLogin("a", "b", null, IsDelegationToken: true)));
    }

    [Fact]
    public void Passwords_are_not_in_texts() => Assert.DoesNotContain("secret", $"{new SaslLogin("alice", "secret", null)} {new Secret("secret")}");

    private static ISaslServer ServerOf(string mechanism) => mechanism switch
    {
        SaslMechanisms.Plain => new PlainServer(new PlainUsers([KeyValuePair.Create(KnownUsers.Name, KnownUsers.Password)])),
        SaslMechanisms.ScramSha256 => new ScramServer(ScramMechanism.Sha256, new KnownUsers()),
        SaslMechanisms.ScramSha512 => new ScramServer(ScramMechanism.Sha512, new KnownUsers()),
        _ => new OAuthBearerServer(new GoodTokens()),
    };

    /// <summary>Until the server lets the client in or refuses it.</summary>
    private static async Task<(ISaslClient Client, SaslStep Last)> LogIn(string mechanism, SaslLogin login, ISaslServer? server = null)
    {
        var client = await SaslClients.CreateAsync(mechanism, login);
        server ??= ServerOf(mechanism);
        Assert.Equal(mechanism, client.Mechanism);
        var token = client.Respond([]);
        while (true)
        {
            var step = await server.StepAsync(token, CancellationToken.None);
            if (step.Refusal is not null)
            {
                return (client, step);
            }

            token = client.Respond(step.Answer);
            if (client.IsComplete)
            {
                return (client, step);
            }
        }
    }

    private sealed class GoodTokens : ITokenValidator
    {
        public async ValueTask<TokenVerdict> ValidateAsync(string token, CancellationToken cancellation)
        {
            await Task.Yield();
            return token == "good.token" ? new(new SaslIdentity(KnownUsers.Name)) : new(null, "it is bad");
        }
    }
}
