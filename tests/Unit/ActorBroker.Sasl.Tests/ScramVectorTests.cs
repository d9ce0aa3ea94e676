using System.Text;
using ActorBroker.Model.Security;

namespace ActorBroker.Sasl.Tests;

/// <summary>The exchange that RFC 7677 prints in its section 3.</summary>
public sealed class ScramVectorTests
{
    private const string ClientNonce = "rOprNGfwEbeRWgbNEkqO";
    private const string ServerNonce = "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
    private const string First = "n,,n=user,r=rOprNGfwEbeRWgbNEkqO";
    private const string Challenge = "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096";
    private const string Final = "c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=";
    private const string Verifier = "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=";

    [Fact]
    public void The_client_says_what_the_RFC_says()
    {
        var client = new ScramClient(ScramMechanism.Sha256, "user", "pencil", isDelegationToken: false, ClientNonce);

        Assert.Equal(First, Encoding.UTF8.GetString(client.Respond([])));
        Assert.Equal(Final, Encoding.UTF8.GetString(client.Respond(Encoding.UTF8.GetBytes(Challenge))));
        Assert.False(client.IsComplete);
        Assert.Empty(client.Respond(Encoding.UTF8.GetBytes(Verifier)));
        Assert.True(client.IsComplete);
    }

    [Fact]
    public async Task The_server_says_what_the_RFC_says()
    {
        var server = new ScramServer(ScramMechanism.Sha256, new Pencil(), ServerNonce);

        Assert.Equal(Challenge, (await server.Step(First)).Text());
        var last = await server.Step(Final);

        Assert.Equal(Verifier, last.Text());
        Assert.Equal("user", last.Identity?.Name);
    }

    private sealed class Pencil : IScramUsers
    {
        public ScramUser? Find(ScramMechanism mechanism, string name)
        {
            var salt = Convert.FromBase64String("W22ZaJ0SNY7soEsUEjb6gQ==");
            return new(ScramKeys.CredentialOf(mechanism, ScramKeys.SaltPassword(mechanism, "pencil", salt, 4096), salt, 4096), new SaslIdentity(name));
        }

        public ScramUser? FindToken(ScramMechanism mechanism, string id) => null;

        public (byte[] Salt, int Iterations) Decoy(ScramMechanism mechanism, string name, bool isToken) => ([1], 4096);
    }
}
