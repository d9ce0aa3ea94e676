using System.Net;
using ActorBroker.Metadata;
using ActorBroker.Model.Security;
using ActorBroker.Sasl;
using ActorBroker.Server.Quotas;

namespace ActorBroker.Server.Logins;

/// <summary>Applies the rules that all ports have for passwords to Kafka's clients.</summary>
internal sealed class PasswordAdmission(ClusterState cluster, FailedLogins? failures)
{
    /// <summary>Gets an object that is replaced when any password changes.</summary>
    public object Passwords => cluster.Image.Credentials;

    public bool HasPassword(string user) => cluster.Image.Credentials is var stored
        && (stored.ContainsKey((user, ScramMechanism.Sha512)) || stored.ContainsKey((user, ScramMechanism.Sha256)));

    /// <summary>Returns a mechanism's result, or a refusal in its place.</summary>
    /// <param name="isRepeat">Whether the connection has already logged in as this user.</param>
    public SaslStep Review(SaslStep step, IPAddress from, bool isRepeat)
    {
        if (step.Attempt is not var (user, passwordHash))
        {
            return step;
        }

        // Kafka's clients give up after an authentication error, but retry after a disconnection.
        var address = AddressQuotas.Plain(from).ToString();
        if (!isRepeat && failures?.IsReached(address, user) == true)
        {
            return SaslStep.Drop($"too many failed logins of '{SaslStep.Shown(user)}' from this address (http.max-failed-logins)");
        }

        if (step.Identity is not { } identity)
        {
            failures?.CountAt(address, user, passwordHash);
            return step;
        }

        if (passwordHash is null)
        {
            failures?.NoteProof(address, user);
        }

        var principal = $"{identity.Type}:{identity.Name}";
        return ImportMarkers.FindConfinement(cluster.Image.Acls, principal)?.DescribeRefusal(principal) is { } reason
            ? SaslStep.Refuse(reason, reason)
            : step;
    }
}
