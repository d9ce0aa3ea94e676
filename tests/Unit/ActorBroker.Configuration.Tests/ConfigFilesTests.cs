using ActorBroker.Model.Options;

namespace ActorBroker.Configuration.Tests;

public sealed class ConfigFilesTests : IDisposable
{
    private readonly SettingsFiles files = new();

    public static TheoryData<string> Shipped => new(Directory.GetFiles(Path.Combine(Checkout.Root, "hocon"), "*.conf")
        .Select(static path => Path.GetFileName(path)).Except(["reference.conf", "secure.conf"]));

    public void Dispose() => files.Dispose();

    [Fact]
    public void Several_files_apply_in_order()
    {
        var first = files.Write("first.conf", "actorbroker.topics { num-partitions = 4, default-replication-factor = 2 }");
        var second = files.Write("second.conf", "actorbroker.topics.num-partitions = 6");

        var topics = OptionsLoader.Load(new() { ConfigFiles = [first, second] }).Options.Topics;

        Assert.Equal((6, 2), (topics.NumPartitions, (int)topics.DefaultReplicationFactor));
    }

    [Theory]
    [InlineData("include \"cluster.conf\"")]
    [InlineData("include file(\"hocon/cluster.conf\")")]
    public void The_cluster_profile_can_be_included_from_any_directory_and_needs_no_three_brokers(string include)
    {
        var (options, warnings) = files.Hocon(include);

        Assert.Equal(("group-commit", 1), (options.Topics.Defaults["flush.mode"], (int)options.Groups.OffsetsTopicReplicationFactor));
        Assert.Contains("acceptable-heartbeat-pause", options.AkkaHocon);
        Assert.Empty(warnings);
    }

    [Fact]
    public void An_existing_file_takes_precedence_over_the_built_in_profile()
    {
        files.Write("cluster.conf", "actorbroker.node.id = 7");

        var options = files.Hocon("include \"cluster.conf\"").Options;

        Assert.Equal((7, false), (options.Node.Id.Value, options.Topics.Defaults.ContainsKey("flush.mode")));
    }

    [Fact]
    public void A_missing_include_gets_a_warning() =>
        Assert.Contains(":2:1: the include \"tunning.conf\" does not exist",
            Assert.Single(files.Hocon("\ninclude \"tunning.conf\"").Warnings));

    [Fact]
    public void The_built_in_profile_does_not_hide_a_missing_file_of_the_user()
    {
        Assert.Contains("does not exist", Assert.Single(files.Hocon("include \"typo/cluster.conf\"").Warnings));
        Assert.Throws<OptionsException>(() => files.Hocon("include required(\"cluster.conf\")"));
    }

    [Fact]
    public void A_brace_may_start_the_next_line() =>
        Assert.Equal(7, files.Hocon("actorbroker # ours\n\n{\n  node\n  {\n    id = 7\n  }\n}").Options.Node.Id.Value);

    [Theory]
    [MemberData(nameof(Shipped))]
    public void A_shipped_file_passes_a_strict_check(string name) =>
        Assert.Empty(OptionsLoader.Load(new() { ConfigFile = Path.Combine(Checkout.Root, "hocon", name), ChecksAllRoles = true }).Warnings);

    [Fact]
    public void Each_setting_has_its_source()
    {
        var sources = new SettingSources
        {
            ConfigFile = files.Write("node.conf", "\nactorbroker.node.rack = a"),
            PropertiesFile = files.Write("server.properties", "\n\nlog.retention.hours=1"),
            Environment = new Dictionary<string, string> { ["ACTORBROKER__CLUSTER__COOKIE"] = "hush" },
            Sets = ["num.partitions=2", "otlp.endpoint=http://alice:hush@collector/?key=hush", "limits.memory=256MiB"],
            Overrides = ["max.connections=9"],
        };

        var settings = SettingsDescription.Of(MemoryDefaults.Apply(OptionsLoader.Load(sources)), []).ToDictionary(static one => one.Name);

        Assert.Equal(("a", SettingSource.File, $"{sources.ConfigFile}:2"), Row("node.rack"));
        Assert.Equal(("3600000", SettingSource.File, $"{sources.PropertiesFile}:3"), Row("topics.defaults.retention.ms"));
        Assert.Equal((null, SettingSource.Variable, "ACTORBROKER__CLUSTER__COOKIE"), Row("cluster.cookie"));
        Assert.Equal(("2", SettingSource.Option, "--set"), Row("topics.num-partitions"));
        Assert.Equal(("9", SettingSource.Option, "--override"), Row("limits.max-connections"));
        Assert.Equal(("http://[hidden]@collector/?[hidden]", SettingSource.Option, "--set"), Row("otlp.endpoint"));
        Assert.Equal(("1", SettingSource.Default, null), Row("node.id"));
        Assert.Equal("for this node's memory", Row("tiering.cache-size").Place);

        (string? Value, string Source, string? Place) Row(string key) =>
            settings[$"actorbroker.{key}"] is var setting ? (setting.Value, setting.Source, setting.Place) : default;
    }
}
