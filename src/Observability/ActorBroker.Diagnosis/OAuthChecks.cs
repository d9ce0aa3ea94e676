using ActorBroker.Client;
using ActorBroker.Model.Options;

namespace ActorBroker.Diagnosis;

/// <summary>Finds OAUTHBEARER listeners without an expected issuer or audience. Kafka does not start with them.</summary>
internal static class OAuthChecks
{
    private const string Mechanism = "OAUTHBEARER";
    private const string Prefix = "sasl.oauthbearer.";

    public static IEnumerable<Finding> Of(BrokerOptions options)
    {
        foreach (var listener in options.Listeners)
        {
            if (listener.Sasl is not { OAuthBearer: { JwksUrl: not null } oauth } sasl || !sasl.EnabledMechanisms.Contains(Mechanism))
            {
                continue;
            }

            if (oauth is { ExpectedIssuer: null, AllowsUnverifiedIssuer: false })
            {
                yield return Unverified($"listener {listener.Name}", "issuer");
            }

            if (oauth is { ExpectedAudience.Count: 0, AllowsUnverifiedAudience: false })
            {
                yield return Unverified($"listener {listener.Name}", "audience");
            }
        }
    }

    /// <summary>Checks running brokers. Each reports the settings of its first OAUTHBEARER listener.</summary>
    public static async Task<IEnumerable<Finding>> OfBrokersAsync(
        KafkaAdmin admin, IEnumerable<BrokerAddress> brokers, CancellationToken cancellation)
    {
        var found = new List<Finding>();
        foreach (var broker in brokers)
        {
            var described = await admin.DescribeConfigsAsync([new(ConfigResourceType.Broker, $"{broker.NodeId}")], cancellation: cancellation);
            string Value(string name) =>
                described.SelectMany(static one => one.Entries).FirstOrDefault(entry => entry.Name == Prefix + name)?.Value ?? "";

            found.AddRange(
                from claim in (string[])["issuer", "audience"]
                where Value("jwks.endpoint.url") != "" && Value($"expected.{claim}") == "" && Value($"allow.unverified.{claim}") != "true"
                select Unverified($"broker {broker.NodeId}", claim));
        }

        return found;
    }

    private static Finding Unverified(string subject, string claim) => Finding.Warning(
        $"{subject} has no expected {claim} for OAuth tokens, so it "
        + (claim == "issuer" ? "accepts any issuer whose key is in the JWKS" : "accepts only tokens without an audience"),
        $"Set {Prefix}expected.{claim}, or set {Prefix}allow.unverified.{claim}=true to accept any {claim}");
}
