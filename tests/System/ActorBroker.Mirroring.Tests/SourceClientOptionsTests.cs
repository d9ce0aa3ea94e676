using ActorBroker.Metadata;
using ActorBroker.Mirroring.Source;

namespace ActorBroker.Mirroring.Tests;

public sealed class SourceClientOptionsTests
{
    private const string OAuth = "sasl.mechanism=OAUTHBEARER|sasl.oauthbearer.client.id=a|sasl.oauthbearer.client.secret=b"
        + "|sasl.oauthbearer.token.endpoint.url=";
    private const string Kerberos = "sasl.jaas.config=com.sun.security.auth.module.Krb5LoginModule required ";

    [Theory]
    [InlineData(OAuth + "https://issuer.invalid/token", "https://issuer.invalid/token")]
    [InlineData("sasl.mechanism=GSSAPI|sasl.kerberos.keytab=/absent/keytab", "/absent/keytab")]
    [InlineData(Kerberos + "useKeyTab=true keyTab=\"/absent/keytab\";", "/absent/keytab")]
    [InlineData(Kerberos + "useTicketCache=true ticketCache=\"/absent/cache\";", "/absent/cache")]
    public void A_link_uses_only_the_locations_that_the_node_allows(string properties, string location)
    {
        Assert.Contains("mirroring.allowed-locations", RejectionOf(properties));
        Assert.NotNull(SourceClientOptions.For("east", Parse(properties), new() { AllowedLocations = [location] }).Security?.Sasl);
    }

    [Theory]
    [InlineData("ssl.keystore.location=/absent/node.pem")]
    [InlineData("ssl.certificate.location=/absent/node.pem")]
    [InlineData("ssl.key.location=/absent/node.key")]
    [InlineData("ssl.ca.location=/absent/ca.pem")]
    [InlineData("sasl.mechanism=GSSAPI")]
    public void A_link_cannot_borrow_the_credentials_of_the_node(string properties) =>
        Assert.Contains("mirroring.allowed-locations", RejectionOf(properties));

    private static string RejectionOf(string properties) =>
        Assert.ThrowsAny<ArgumentException>(() => SourceClientOptions.For("east", Parse(properties), new())).Message;

    private static ClusterLinkSettings Parse(string properties) => new("source.invalid:9092", ".*")
    {
        Properties = ClusterLinkProperties.Of($"security.protocol=SASL_SSL|{properties}".Split('|')
            .Select(static line => line.Split('=', 2)).Select(static pair => KeyValuePair.Create(pair[0], pair[1]))),
    };
}
