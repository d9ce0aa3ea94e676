using ActorBroker.Configuration;

namespace ActorBroker.AkkaSettings.Tests;

/// <summary>A node checks the <c>akka</c> section against its own table, which must keep up with Akka.NET's own keys.</summary>
public sealed class CheckedKeysTests
{
    [Fact]
    public void Every_key_of_akka_is_known_and_its_default_is_accepted()
    {
        var complaints = ReferenceKeys.Defaults.Where(static key => key.Key.StartsWith("akka.", StringComparison.Ordinal)).Chunk(90)
            .Select(static keys => keys.Select(static key => $"{key.Key}=\"{key.Value}\""))
            .SelectMany(static sets => OptionsLoader.Load(new() { Sets = ["cluster.voters=1@127.0.0.1:9093", .. sets] }).Warnings)
            .ToList();

        Assert.True(ReferenceKeys.Defaults.Count > 400);
        Assert.All(complaints, static warning => Assert.Matches("has no effect|takes precedence|applies only to the shards", warning));
    }
}
