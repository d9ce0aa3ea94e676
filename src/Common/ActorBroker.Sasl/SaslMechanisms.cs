using ActorBroker.Model.Security;

namespace ActorBroker.Sasl;

/// <summary>The names of the mechanisms, as IANA lists them and as <c>SaslHandshake</c> carries them.</summary>
public static class SaslMechanisms
{
    public const string Plain = "PLAIN";
    public const string ScramSha256 = "SCRAM-SHA-256";
    public const string ScramSha512 = "SCRAM-SHA-512";
    public const string OAuthBearer = "OAUTHBEARER";
    public const string Gssapi = "GSSAPI";

    public static string NameOf(ScramMechanism mechanism) => mechanism == ScramMechanism.Sha256 ? ScramSha256 : ScramSha512;
}
