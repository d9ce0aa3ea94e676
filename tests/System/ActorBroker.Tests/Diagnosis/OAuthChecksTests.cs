using ActorBroker.Configuration;
using ActorBroker.Diagnosis;

namespace ActorBroker.Tests.Diagnosis;

public sealed class OAuthChecksTests
{
    [Theory]
    [InlineData("sasl.oauthbearer.expected.issuer=us", "audience")]
    [InlineData("sasl.oauthbearer.allow.unverified.issuer=true", "audience")]
    [InlineData("sasl.oauthbearer.expected.audience=kafka", "issuer")]
    [InlineData("listener.name.sasl_plaintext.oauthbearer.sasl.oauthbearer.allow.unverified.audience=true", "issuer")]
    public void Each_claim_must_be_expected_or_waived(string setting, string reported)
    {
        string[] settings =
        [
            "listeners=SASL_PLAINTEXT://127.0.0.1:9092", "sasl.enabled.mechanisms=OAUTHBEARER",
            "sasl.oauthbearer.jwks.endpoint.url=file:///keys.json", setting,
        ];

        var finding = Assert.Single(NodeChecks.Of(OptionsLoader.Load(new SettingSources { Sets = settings }).Options, null, static _ => null));

        Assert.Equal(FindingLevel.Warning, finding.Level);
        Assert.Contains($"no expected {reported}", finding.What);
        Assert.Equal(reported == "audience", finding.What.Contains("only tokens without an audience"));
    }
}
