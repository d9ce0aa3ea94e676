using ActorBroker.Model.Configs;

namespace ActorBroker.Configuration.Tests;

public sealed class OpenDoorsTests
{
    private const string Anonymous = "console.listener=0.0.0.0:8080 console.allow-remote-anonymous=true";
    private const string Cluster = "cluster.voters=1@127.0.0.1:9093";

    [Theory]
    [InlineData("console.listener=0.0.0.0:8080", "")]
    [InlineData(Anonymous, "connect,sql")]
    [InlineData(Anonymous + " connect.enabled=false", "sql")]
    [InlineData(Anonymous + " listeners=SASL_PLAINTEXT://:9092", "")]
    [InlineData(Cluster, "")]
    [InlineData(Cluster + " cluster.listener=0.0.0.0:9093", "cluster")]
    [InlineData(Cluster + " cluster.listener=0.0.0.0:9093 cluster.cookie=secret", "")]
    public void A_door_is_open_beyond_loopback_without_credentials(string settings, string doors) =>
        Assert.Equal(doors, string.Join(',', OpenDoorsEntry.Find(OptionsLoader.Load(new() { Sets = settings.Split(' ') }).Options)));
}
