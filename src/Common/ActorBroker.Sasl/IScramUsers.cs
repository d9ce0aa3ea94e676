using ActorBroker.Model.Security;

namespace ActorBroker.Sasl;

/// <summary>What is stored of who may log in with SCRAM.</summary>
/// <param name="Identity">Who it is that logs in with the credential.</param>
public sealed record ScramUser(ScramCredential Credential, SaslIdentity Identity);

/// <summary>Who may log in with SCRAM.</summary>
public interface IScramUsers
{
    /// <summary>Null when there is no such user.</summary>
    ScramUser? Find(ScramMechanism mechanism, string name);

    /// <summary>The same for a delegation token, by its id.</summary>
    ScramUser? FindToken(ScramMechanism mechanism, string id);

    /// <summary>The salt and the iterations that a name without a user, or an id without a token, seems to have: always the same, and nobody can tell them from real ones.</summary>
    (byte[] Salt, int Iterations) Decoy(ScramMechanism mechanism, string name, bool isToken);
}
