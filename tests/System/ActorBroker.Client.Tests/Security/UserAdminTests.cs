using ActorBroker.Harness;
using ActorBroker.Model.Security;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Sasl;

namespace ActorBroker.Client.Tests;

public sealed class UserAdminTests
{
    [Fact]
    public async Task A_password_leaves_the_client_salted()
    {
        AlterUserScramCredentialsRequest? sent = null;
        using var broker = new ScriptedBroker(request =>
        {
            sent = (AlterUserScramCredentialsRequest)request;
            return new AlterUserScramCredentialsResponse { Results = [new AlterUserScramCredentialsResponse.AlterUserScramCredentialsResult { User = "alice" }] };
        });
        await using var admin = new KafkaAdmin(new ClientOptions { BootstrapServers = broker.Address });

        await admin.Users.SetPasswordAsync("alice", "öpen sesame", ScramMechanism.Sha256, 5000);

        var one = Assert.Single(sent!.Upsertions);
        Assert.Equal(("alice", 1, 5000), (one.Name, one.Mechanism, one.Iterations));
        Assert.Equal(ScramKeys.SaltPassword(ScramMechanism.Sha256, "öpen sesame", one.Salt.Span, 5000), one.SaltedPassword.ToArray());
    }

    [Fact]
    public async Task What_the_cluster_refuses_is_said_with_the_user()
    {
        using var broker = new ScriptedBroker(static _ => new AlterUserScramCredentialsResponse
        {
            Results = [new AlterUserScramCredentialsResponse.AlterUserScramCredentialsResult { User = "alice", ErrorCode = ErrorCode.UnacceptableCredential, ErrorMessage = "Too few iterations" }],
        });
        await using var admin = new KafkaAdmin(new ClientOptions { BootstrapServers = broker.Address });

        var problem = await Assert.ThrowsAsync<KafkaException>(() => admin.Users.SetPasswordAsync("alice", "x", iterations: 1));

        Assert.Equal("UNACCEPTABLE_CREDENTIAL: user alice: Too few iterations", problem.Message);
    }
}
