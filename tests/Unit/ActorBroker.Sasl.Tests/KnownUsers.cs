using System.Text;
using ActorBroker.Model.Security;

namespace ActorBroker.Sasl.Tests;

/// <summary>Alice with the password "wonderland", and the delegation token "t1" of hers with the secret "secret".</summary>
internal sealed class KnownUsers : IScramUsers
{
    public const string Name = "alice=,ä";
    public const string Password = "wönder,land=";
    public const long TokenEndMs = 1_700_000_000_000;

    public ScramUser? Find(ScramMechanism mechanism, string name) => name == Name ? new(ScramKeys.CredentialOf(mechanism, Password), new SaslIdentity(name)) : null;

    public ScramUser? FindToken(ScramMechanism mechanism, string id) =>
        id == "t1" ? new(ScramKeys.CredentialOf(mechanism, "secret"), new SaslIdentity(Name, TokenEndMs, IsByDelegationToken: true)) : null;

    public (byte[] Salt, int Iterations) Decoy(ScramMechanism mechanism, string name, bool isToken) => (Encoding.UTF8.GetBytes($"salt-of-{name}-{isToken}"), 8192);
}

/// <summary>Short forms of steps.</summary>
internal static class Steps
{
    public static async Task<SaslStep> Step(this ISaslServer server, string token) => await server.StepAsync(Encoding.UTF8.GetBytes(token), CancellationToken.None);

    public static string Text(this SaslStep step) => Encoding.UTF8.GetString(step.Answer);
}
