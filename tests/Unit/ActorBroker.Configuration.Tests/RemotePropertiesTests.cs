using ActorBroker.Model.Configs;

namespace ActorBroker.Configuration.Tests;

public sealed class RemotePropertiesTests
{
    [Fact]
    public void The_quotas_and_the_fetch_wait_apply()
    {
        var loaded = OptionsLoader.Load(new SettingSources
        {
            Sets =
            [
                "remote.log.manager.copy.max.bytes.per.second=5", $"remote.log.manager.fetch.max.bytes.per.second={long.MaxValue}",
                "remote.fetch.max.wait.ms=120000",
            ],
        });

        Dictionary<string, string> none = [];
        var values = BrokerConfigs.Describe(loaded.Options, none, none).ToDictionary(config => config.Name, config => config.Value);
        Assert.Equal("5", values["remote.log.manager.copy.max.bytes.per.second"]);
        Assert.Equal($"{long.MaxValue}", values["remote.log.manager.fetch.max.bytes.per.second"]);
        Assert.Equal("120000", values["remote.fetch.max.wait.ms"]);
        Assert.Empty(loaded.Warnings);
    }

    [Theory]
    [InlineData("remote.log.storage.system.enable=true", "Use tiering.store.")]
    [InlineData("remote.log.reader.threads=4", "Use tiering.max-concurrent-reads.")]
    [InlineData("rsm.config.storage.s3.bucket.name=records", "tiering.s3.")]
    [InlineData("remote.log.metadata.manager.listener.name=INTERNAL", "has no effect here.")]
    public void Other_properties_get_a_warning_with_their_counterpart(string property, string advice)
    {
        var file = Path.GetTempFileName();
        try
        {
            File.WriteAllText(file, property);
            var warnings = OptionsLoader.Load(new SettingSources { PropertiesFile = file }).Warnings;
            Assert.EndsWith(advice, Assert.Single(warnings, warning => warning.Contains(property.Split('=')[0])));
        }
        finally
        {
            File.Delete(file);
        }
    }
}
