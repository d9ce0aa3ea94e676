using ActorBroker.Harness;

namespace ActorBroker.Configuration.Tests;

public sealed class SettingsComparisonTests : IDisposable
{
    private readonly DirectoryInfo directory = Scratch.Create("settings-");

    private string File => Path.Combine(directory.FullName, "node.conf");

    public void Dispose() => directory.Delete(recursive: true);

    [Fact]
    public void What_was_written_since_the_start_is_what_a_restart_would_change()
    {
        Write("topics.num-partitions = 2, storage.retention-check-interval = 60s, log-format = json");
        var sources = new SettingSources { ConfigFile = File, Sets = ["group.max.size=5"] };
        var started = OptionsLoader.Load(sources);
        Write("topics.num-partitions = 3, storage.retention-check-interval = 1 minute, cluster.cookie = geheim");

        var report = SettingsComparison.Compare(started, sources);

        Assert.Empty(report.Problems);
        Assert.Equal(
            [
                ("actorbroker.cluster.cookie", "", "", "[hidden]", true), ("actorbroker.groups.max-size", "2147483647", "5", "5", false), ("actorbroker.log-format", "plain", "json", "plain", true),
                ("actorbroker.storage.retention-check-interval", "5 minutes", "60s", "1 minute", false), ("actorbroker.topics.num-partitions", "1", "2", "3", true),
            ],
            report.Settings.Select(setting => (setting.Name, setting.Default, setting.Now, setting.Next, setting.IsChanged)));
        Assert.Equal("num.partitions", report.Settings[^1].Kafka);
        Assert.Equal($"{File}:1:15", report.Settings[^1].Place);
    }

    [Fact]
    public void Settings_with_which_the_node_would_not_start_again_are_told()
    {
        Write("topics.num-partitions = 2");
        var sources = new SettingSources { ConfigFile = File };
        var started = OptionsLoader.Load(sources);
        Write("topics.num-partitions = many");

        var report = SettingsComparison.Compare(started, sources);

        Assert.Contains("num-partitions", Assert.Single(report.Problems));
        Assert.False(Assert.Single(report.Settings).IsChanged);
    }

    private void Write(string settings) => System.IO.File.WriteAllText(File, $"actorbroker {{ {settings} }}");
}
