using ActorBroker.Model.Configs;

namespace ActorBroker.Model.Tests.Configs;

public sealed class ClientMetricsConfigsTests
{
    /// <summary>The sentences are those of Kafka 4.3.</summary>
    [Theory]
    [InlineData("foo", "1", true, "Unknown client metrics configuration: foo")]
    [InlineData("interval.ms", "99", true, "Invalid value 99 for interval.ms, interval must be between 100 and 3600000 (1 hour)")]
    [InlineData("interval.ms", "3600001", true, "Invalid value 3600001 for interval.ms, interval must be between 100 and 3600000 (1 hour)")]
    [InlineData("interval.ms", "x", false, "Invalid value x for configuration interval.ms: Not a number of type INT")]
    [InlineData("match", "foo=bar", false, "Illegal client matching pattern: foo=bar")]
    [InlineData("match", "client_id=[", false, "Illegal client matching pattern: client_id=[")]
    [InlineData("match", "client_id", false, "Illegal client matching pattern: client_id")]
    [InlineData("match", "client_id=a=b", false, "Illegal client matching pattern: client_id=a=b")]
    [InlineData("match", "client_id=a,,client_id=b", false, "Configuration 'match' values must not be empty.")]
    public void A_subscription_that_cannot_be_is_refused(string name, string value, bool isOfRequest, string message) =>
        Assert.Equal(new ClientMetricsProblem(message, isOfRequest), ClientMetricsConfigs.Problem(new Dictionary<string, string> { [name] = value }));

    [Theory]
    [InlineData("metrics", "")]
    [InlineData("metrics", "*,foo")]
    [InlineData("match", "client_id=a,client_id=a")]
    [InlineData("match", "client_source_address = 127.*")]
    public void What_Kafka_takes_is_taken(string name, string value) => Assert.Null(ClientMetricsConfigs.Problem(new Dictionary<string, string> { [name] = value }));

    [Theory]
    [InlineData("", true)]
    [InlineData("client_id=payments-.*", true)]
    [InlineData("client_id=payments", false)]
    [InlineData("client_id=payments-.*,client_software_name=librdkafka", false)]
    [InlineData("client_software_version=.*", false)]
    public void All_selectors_match_as_a_whole(string match, bool expected)
    {
        var clients = ClientMatch.Parse(ConfigDefinition.SplitList(match), out _)!;

        Assert.Equal(expected, clients.Matches(static selector => selector switch { "client_id" => "payments-7", "client_software_name" => "apache-kafka-java", _ => null }));
    }
}
