using ActorBroker.Model.Security;

namespace ActorBroker.Metadata.Tests;

public sealed class LoginCommandTests
{
    private static readonly ScramCredential Credential = new([1], [2], [3], 4096);
    private static readonly DelegationToken Token = new("id", "User:alice", "User:alice", ["User:bob"], IssuedMs: 0, MaxMs: 1_000, ExpiresMs: 100);

    private readonly TestController controller = new();

    [Fact]
    public void A_password_is_set_changed_and_removed()
    {
        Assert.Equal(MetadataError.None, Alter(Set("alice")));
        Assert.Equal(MetadataError.None, Alter(Set("alice") with { Credential = Credential with { Iterations = 5000 } }));
        Assert.Equal(5000, controller.Image.Credentials[("alice", ScramMechanism.Sha256)].Iterations);

        Assert.Equal(MetadataError.None, Alter(Remove("alice")));

        Assert.Empty(controller.Image.Credentials);
    }

    [Fact]
    public void What_cannot_be_is_refused_and_the_rest_is_done()
    {
        Assert.Equal(MetadataError.ResourceNotFound, Alter(Remove("nobody")));
        Assert.Equal(MetadataError.UnacceptableCredential, Alter(Set("")));
        Assert.Equal(MetadataError.UnacceptableCredential, Alter(Set("alice") with { Credential = Credential with { Iterations = 4095 } }));
        Assert.Equal(MetadataError.UnacceptableCredential, Alter(Set("alice") with { Credential = Credential with { Iterations = 16385 } }));
        Assert.Equal(MetadataError.UnsupportedMechanism, Alter(Set("alice") with { Mechanism = (ScramMechanism)3 }));
        Assert.Empty(controller.Image.Credentials);

        var reply = controller.Do<AlterScramReply>(new AlterScram([Set("alice"), Set("alice") with { Mechanism = ScramMechanism.Sha512 }, Set("bob")]));

        Assert.Equal([("alice", MetadataError.DuplicateResource), ("bob", MetadataError.None)], reply.Users.Select(user => (user.User, user.Verdict.Error)));
        Assert.Equal([("bob", ScramMechanism.Sha256)], controller.Image.Credentials.Keys);
    }

    [Fact]
    public void A_new_cluster_begins_with_users_and_another_does_not()
    {
        Assert.True(controller.Do<VerdictReply>(new CreateFirstUsers([Set("admin")])).Verdict.IsOk);
        Assert.True(controller.Do<VerdictReply>(new CreateFirstUsers([Set("admin"), Set("other")])).Verdict.IsOk);
        Assert.Equal([("admin", ScramMechanism.Sha256)], controller.Image.Credentials.Keys);

        controller.Start(1);
        Alter(Remove("admin"));
        controller.Do<VerdictReply>(new CreateFirstUsers([Set("admin")]));

        Assert.Empty(controller.Image.Credentials);
    }

    [Theory]
    [InlineData("User:alice", 50, 60, 110)]
    [InlineData("User:bob", 50, 60, 110)]
    [InlineData("User:alice", 50, long.MaxValue, 1_000)]
    public void A_token_lives_on_but_not_beyond_its_last_day(string who, long nowMs, long periodMs, long expiresMs)
    {
        controller.Do<VerdictReply>(new CreateToken(Token));

        Assert.Equal(expiresMs, controller.Do<TokenExpiryReply>(new RenewToken("id", who, nowMs, periodMs)).ExpiresMs);
        Assert.Equal(expiresMs, controller.Image.Tokens["id"].ExpiresMs);
    }

    [Theory]
    [InlineData("id", "User:carol", 50, MetadataError.TokenOwnerMismatch)]
    [InlineData("id", "User:alice", 101, MetadataError.TokenExpired)]
    [InlineData("other", "User:alice", 50, MetadataError.TokenNotFound)]
    public void A_token_is_not_changed_by_anybody_at_any_time(string id, string who, long nowMs, MetadataError error)
    {
        controller.Do<VerdictReply>(new CreateToken(Token));

        Assert.Equal(error, controller.Do<TokenExpiryReply>(new RenewToken(id, who, nowMs, 10)).Verdict.Error);
        Assert.Equal(error, controller.Do<TokenExpiryReply>(new ExpireToken(id, who, nowMs, -1)).Verdict.Error);
        Assert.Equal(Token, controller.Image.Tokens["id"]);
    }

    [Fact]
    public void A_token_ends_sooner_or_at_once()
    {
        controller.Do<VerdictReply>(new CreateToken(Token));
        Assert.Equal(55, controller.Do<TokenExpiryReply>(new ExpireToken("id", "User:alice", 50, 5)).ExpiresMs);

        Assert.Equal(-1, controller.Do<TokenExpiryReply>(new ExpireToken("id", "User:alice", 50, -1)).ExpiresMs);

        Assert.Empty(controller.Image.Tokens);
    }

    [Fact]
    public void Expired_tokens_are_swept()
    {
        controller.Do<VerdictReply>(new CreateToken(Token));
        controller.Do<VerdictReply>(new CreateToken(Token with { Id = "longer", ExpiresMs = 500 }));

        controller.Do<VerdictReply>(new SweepTokens(101));

        Assert.Equal(["longer"], controller.Image.Tokens.Keys);
    }

    private static ScramChange Set(string user) => new(user, ScramMechanism.Sha256, Credential);

    private static ScramChange Remove(string user) => new(user, ScramMechanism.Sha256, null);

    private MetadataError Alter(ScramChange change) => Assert.Single(controller.Do<AlterScramReply>(new AlterScram([change])).Users).Verdict.Error;
}
