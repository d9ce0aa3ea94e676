using System.Text.RegularExpressions;
using ActorBroker.Model.Options;

namespace ActorBroker.Tests.Monitoring;

public sealed partial class SettingsDigestTests : IAsyncLifetime
{
    private static readonly EffectiveSetting MaxBytes =
        new("actorbroker.topics.defaults.max.message.bytes", "1048588", SettingSource.Default) { KafkaName = "message.max.bytes" };

    /// <summary>A node inside a test's process describes only the settings that it is given here.</summary>
    private readonly RunningNode node = new()
    {
        Settings = ["actorbroker.metrics.listener=127.0.0.1:0"],
        Environment = new() { DescribeSettings = static _ => [MaxBytes with { Default = MaxBytes.Value }] },
    };

    public Task InitializeAsync() => node.InitializeAsync();

    public Task DisposeAsync() => node.DisposeAsync();

    [Fact]
    [Trait("Category", "Slow")]
    public async Task The_digest_follows_a_setting_that_changes_without_a_restart()
    {
        using var client = new HttpClient();
        var first = await ReadAsync();
        string[] alter = ["configs", "alter", "--entity-type", "brokers", "--entity-name", $"{node.Parts.Broker.NodeId.Value}"];

        Assert.Equal(0, (await node.Run("", [.. alter, "--add-config", "message.max.bytes=2000000"])).ExitCode);

        await Eventually.Holds(async () => await ReadAsync() != first);
        await node.Run("", [.. alter, "--delete-config", "message.max.bytes"]);
        await Eventually.Holds(async () => await ReadAsync() == first);

        async Task<string> ReadAsync() => Assert.Single(Digest().Matches(await client.GetStringAsync(node.MetricsAddress))).Value;
    }

    [GeneratedRegex("^actorbroker_settings_digest.*", RegexOptions.Multiline)]
    private static partial Regex Digest();
}
