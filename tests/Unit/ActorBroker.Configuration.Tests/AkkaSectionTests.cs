using ActorBroker.Hocon;

namespace ActorBroker.Configuration.Tests;

public sealed class AkkaSectionTests : IDisposable
{
    private const string Detector = "akka.cluster.failure-detector";

    private readonly SettingsFiles files = new() { Sources = new() { Sets = ["cluster.voters=1@127.0.0.1:9093"] } };

    public void Dispose() => files.Dispose();

    [Theory]
    [InlineData("akka.cluster.gossip-interval = 1 sec", "expected a duration such as 500ms, 10s or 5 minutes, found \"1 sec\".")]
    [InlineData("akka.cluster.gossip-interval = -1s", "expected a duration")]
    [InlineData("akka.cluster.gossip-interval = [1s]", "found a list.")]
    [InlineData("akka.cluster.gossip-interval.fast = 1s", "found an object at akka.cluster.gossip-interval.")]
    [InlineData("akka.cluster.log-info = maybe", "expected on or off")]
    [InlineData("akka.loglevel = VERBOSE", "expected DEBUG, INFO, WARNING, ERROR, OFF")]
    [InlineData("akka.actor.default-dispatcher.throughput = 1.5", "expected a whole number")]
    [InlineData("akka.actor.default-dispatcher.type = \"\"", "ForkJoinDispatcher")]
    public void An_invalid_value_names_its_key_file_and_line(string setting, string expected)
    {
        var error = Assert.Single(Assert.Throws<OptionsException>(() => files.Hocon($"\n{setting}")).Problems);

        Assert.StartsWith($"{Path.Combine(files.Root, "node.conf")}:2:1: {setting.Split(' ')[0]}: ", error);
        Assert.Contains(expected, error);
    }

    [Theory]
    [InlineData($"{Detector}.acceptable-heartbeat-pauses = 10s", $"did you mean {Detector}.acceptable-heartbeat-pause?")]
    [InlineData("akka.clutser.gossip-interval = 1s", "did you mean akka.cluster.gossip-interval?")]
    [InlineData("akka.cluster.acceptable-heartbeat-pause = 1s", $"did you mean {Detector}.acceptable-heartbeat-pause?")]
    [InlineData("akka.cluster.Gossip_Interval = 1s", "did you mean akka.cluster.gossip-interval?")]
    [InlineData("akka.something-else = 1", "unknown key, ignored; actorbroker configs show --all lists all keys.")]
    [InlineData("akka.remote.dot-netty.tcp.hostname = other", "Use actorbroker.cluster.listener.")]
    [InlineData("akka.cluster.seed-nodes = [\"akka.tcp://a@b:1\"]", "Use actorbroker.cluster.voters.")]
    [InlineData("akka.cluster.role.worker.min-nr-of-members = 2", "Use actorbroker.cluster.voters.")]
    [InlineData($"{Detector}.threshold = 12", $"Use {Detector}.acceptable-heartbeat-pause.")]
    [InlineData("akka.actor.default-dispatcher.executor = channel-executor", "uses its default executor")]
    [InlineData("akka.remote.dot-netty.tcp.ssl.suppress-validation = on", "enable-ssl is off")]
    [InlineData($"{Detector}.acceptable-heartbeat-pause = 1 sec", "The node uses the default.")]
    [InlineData("akka.actor.default-dispatcher.executor = \"No.Such, Thing\"", "fork-join-executor")]
    [InlineData("akka.cluster.use-dispatcher = my-dispatcher", "a dispatcher's section within akka")]
    [InlineData("akka.actor.internal-dispatcher = akka.actor.internal-dispatcher", "it must be an object")]
    [InlineData("akka.actor.internal-dispatcher.type = PinnedDispatcher", "uses the default type")]
    [InlineData("akka.remote.backoff-remote-dispatcher.throughput = 5", "no actor runs on this dispatcher")]
    [InlineData("akka.cluster = 5", "it must be an object")]
    public void A_key_without_effect_is_named_and_not_passed_on(string setting, string expected)
    {
        var loaded = files.Hocon(setting);

        Assert.Contains($":1:1: {setting.Split(' ')[0]}: ", Assert.Single(loaded.Warnings));
        Assert.Contains(expected, loaded.Warnings[0]);
        Assert.Equal(files.Hocon("").Options.AkkaHocon, loaded.Options.AkkaHocon);
    }

    [Theory]
    [InlineData("akka.cluster.gossip-interval = 0s", "1ms", "0s is too low to run with, so the node uses 1ms.")]
    [InlineData("akka.cluster.leader-actions-interval = infinite", "10000ms", "infinite is too high to run with, so the node uses 10s.")]
    [InlineData($"{Detector}.heartbeat-interval = 30s", "5000ms", "the nodes would remove each other")]
    [InlineData("akka.cluster.gossip-interval = \"1,5\"", "15ms", "a comma groups digits")]
    [InlineData("akka.cluster.sharding.buffer-size = 500", "500", "applies only to the shards of tasks")]
    [InlineData("akka.remote.dot-netty.tcp.enable-ssl = on", "on", "cannot start without a certificate")]
    [InlineData("akka.loglevel = debug", "DEBUG", "Set actorbroker.log-level = debug.")]
    [InlineData("akka.actor.default-dispatcher.fork-join-executor.parallelism-max = 8", "8", "executor is not fork-join-executor")]
    public void A_doubtful_value_works_with_a_warning(string setting, string used, string expected)
    {
        var loaded = files.Hocon(setting);

        Assert.Equal(used, ValueOf(loaded, setting));
        Assert.Contains(expected, Assert.Single(loaded.Warnings));
    }

    [Theory]
    [InlineData("akka.remote.quarantine-after-silence = 1 week", "604800000ms")]
    [InlineData("akka.cluster.gossip-interval = 2500us", "2.5ms")]
    [InlineData("akka.cluster.gossip-interval = 1e3", "1000ms")]
    [InlineData("akka.cluster.log-info = YES", "on")]
    [InlineData("akka.cluster.down-removal-margin = false", "off")]
    [InlineData("akka.actor.ask-timeout = Infinite", "infinite")]
    [InlineData("akka.remote.dot-netty.tcp.send-buffer-size = 1.5 MiB", "1572864b")]
    [InlineData("akka.cluster.use-dispatcher = akka.own\nakka.own.executor = fork-join-executor", "akka.own")]
    [InlineData("akka.cluster.use-dispatcher = akka.fast\nakka.fast = akka.actor.default-dispatcher", "akka.fast")]
    [InlineData("akka.actor.internal-dispatcher = akka.actor.default-dispatcher", "akka.actor.default-dispatcher")]
    [InlineData("akka.scheduler.tick-duration = 5ms", "5ms")]
    public void A_valid_value_is_passed_on_in_akkas_form(string setting, string used)
    {
        var loaded = files.Hocon(setting);

        Assert.Equal(used, ValueOf(loaded, setting));
        Assert.Empty(loaded.Warnings);
    }

    [Fact]
    public void A_standalone_node_starts_with_cluster_keys_and_says_that_it_does_not_read_them()
    {
        files.Sources = new();

        var loaded = files.Hocon(
            $"akka.cluster.gossip-interval = 1 sec\n{Detector} {{ heartbeat-interval = 1s, expected-response-after = 2s }}");

        Assert.Collection(
            loaded.Warnings,
            static invalid => Assert.EndsWith("found \"1 sec\". The node uses the default.", invalid),
            static unread => Assert.Contains("heartbeat-interval and 1 more of Akka.NET's cluster settings: has no effect", unread));
    }

    [Fact]
    public void A_dedicated_pool_without_a_size_is_not_passed_on()
    {
        var loaded = files.Hocon(
            "akka.actor.default-dispatcher { type = ForkJoinDispatcher, dedicated-thread-pool.threadtype = background }");

        Assert.Contains("thread-count", Assert.Single(loaded.Warnings));
        Assert.DoesNotContain("dedicated-thread-pool", loaded.Options.AkkaHocon);
    }

    [Fact]
    public void Variables_override_files()
    {
        var variables = new Dictionary<string, string> { ["ACTORBROKER__AKKA__CLUSTER__GOSSIP_INTERVAL"] = "300ms" };
        files.Sources = files.Sources with { Environment = variables };

        Assert.Equal("300ms", ValueOf(files.Hocon("akka.cluster.gossip-interval = 1s"), "akka.cluster.gossip-interval"));
    }

    [Fact]
    public void A_warning_does_not_show_a_password()
    {
        var loaded = OptionsLoader.Load(new() { Sets = ["akka.remote.dot-netty.tcp.ssl.certificate.password=hush"] });

        Assert.DoesNotContain("hush", Assert.Single(loaded.Warnings));
    }

    private static string? ValueOf(LoadedOptions loaded, string setting)
    {
        var path = setting.Split(' ')[0].Split('.');
        return path[1..]
            .Aggregate(HoconDocument.Parse(loaded.Options.AkkaHocon).Items[path[0]], static (value, key) => value.Object!.Items[key]).Text;
    }
}
