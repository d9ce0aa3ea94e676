using ActorBroker.Metadata;
using ActorBroker.Model.Security;
using ActorBroker.Sasl;

namespace ActorBroker.Server.Logins;

/// <summary>The users whose passwords are in the cluster's metadata.</summary>
internal sealed class ImageScramUsers(ClusterState cluster, DelegationTokens tokens, ScramDecoys decoys) : IScramUsers
{
    public ScramUser? Find(ScramMechanism mechanism, string name) =>
        cluster.Image.Credentials.TryGetValue((name, mechanism), out var credential) ? new ScramUser(credential, new SaslIdentity(name)) : null;

    public ScramUser? FindToken(ScramMechanism mechanism, string id) => tokens.FindUser(mechanism, id, decoys.OfToken(mechanism, id));

    public (byte[] Salt, int Iterations) Decoy(ScramMechanism mechanism, string name, bool isToken) =>
        isToken ? decoys.OfToken(mechanism, name) : decoys.OfName(cluster.Image.Credentials, mechanism, name);
}
