using ActorBroker.Cli.Settings;
using ActorBroker.Cli.Topics;

namespace ActorBroker.Tests.Cli;

public sealed class CommandLineTests
{
    [Theory]
    [InlineData("topics")]
    [InlineData("topics --list --create")]
    [InlineData("topics --create")]
    [InlineData("topics --nonsense")]
    [InlineData("topics --create --topic t --partitions many")]
    [InlineData("nonsense")]
    [InlineData("consume")]
    [InlineData("consume --topic t --offset 5")]
    [InlineData("consume --topic t --property print.kee=true")]
    [InlineData("produce --topic t --compression-codec zip")]
    [InlineData("configs --describe")]
    [InlineData("configs --describe --entity-type planets")]
    [InlineData("dump-log")]
    [InlineData("dump-log --files x.log --offsets-decoder --cluster-metadata-decoder")]
    [InlineData("groups --describe")]
    [InlineData("elect --election-type preferred")]
    [InlineData("elect --election-type sideways --all-topic-partitions")]
    [InlineData("delete-records")]
    [InlineData("get-offsets --time yesterday")]
    [InlineData("get-offsets --topic-partitions t:x")]
    [InlineData("log-dirs --broker-list one")]
    [InlineData("reassign --execute")]
    [InlineData("reassign --generate --execute")]
    [InlineData("features --upgrade")]
    [InlineData("features --upgrade --feature metadata.version=new")]
    [InlineData("features --version-mapping --release-version 2.8")]
    [InlineData("configs --describe --entity-type users --entity-type topics")]
    [InlineData("configs --alter --entity-type users --add-config producer_byte_rate=1")]
    [InlineData("client-metrics --alter --interval 5")]
    [InlineData("share-consume --topic t --release --reject")]
    [InlineData("perf-produce --topic t --num-records 1")]
    [InlineData("perf-consume --topic t")]
    [InlineData("e2e-latency --topic t")]
    [InlineData("verify-consumer --topic t")]
    [InlineData("completion tcsh")]
    public async Task A_command_line_that_cannot_be_used_exits_with_2_and_says_why(string line)
    {
        var run = await CommandRun.Of(line.Split(' '));

        Assert.Equal(2, run.ExitCode);
        Assert.StartsWith("actorbroker: ", run.Error);
        Assert.Empty(run.Out);
    }

    [Fact]
    public async Task A_broker_that_is_not_there_exits_with_1()
    {
        var run = await CommandRun.Of("dump-log", "--files", "/nowhere/00000000000000000000.log");

        Assert.Equal(1, run.ExitCode);
        Assert.Equal("actorbroker: /nowhere/00000000000000000000.log: there is no such file.\n", run.Error);
    }

    [Theory]
    [InlineData("--help", "topics")]
    [InlineData("start --help", "--properties")]
    [InlineData("configs --help", "--command-config")]
    [InlineData("acls --help", "--why")]
    public async Task Help_names_the_options(string line, string expected)
    {
        var run = await CommandRun.Of(line.Split(' '));

        Assert.Equal(0, run.ExitCode);
        Assert.Contains(expected, run.Out);
    }

    [Fact]
    public async Task The_page_of_commands_is_what_the_declaration_says()
    {
        var run = await CommandRun.Of("completion", "markdown");

        Assert.True(run.Out == File.ReadAllText(Path.Combine(Checkout.Root, "docs", "reference", "commands.md")), "docs/reference/commands.md is out of date: write the output of \"actorbroker completion markdown\" to it.");
    }

    [Fact]
    public async Task An_action_may_be_a_word()
    {
        var run = await CommandRun.Of("features", "--release-version", "4.0", "version-mapping");

        Assert.Equal(new CommandRun(0, "metadata.version=25 (4.0)\nkraft.version=1\ntransaction.version=2\ngroup.version=1\neligible.leader.replicas.version=0\nshare.version=0\nstreams.version=0\n", ""), run);
    }

    [Theory]
    [InlineData("t", "t", 0, int.MaxValue)]
    [InlineData("t:3", "t", 3, 4)]
    [InlineData("t:1-3", "t", 1, 3)]
    [InlineData("t:2-", "t", 2, int.MaxValue)]
    [InlineData(":-2", ".*", 0, 2)]
    public void Ranges_of_partitions_are_kafkas(string text, string topic, int from, int below) => Assert.Equal((topic, from, below), GetOffsetsCommand.Range(text));

    [Fact]
    public void Tables_align_and_hold_no_colours_where_nobody_looks()
    {
        var output = new StringWriter { NewLine = "\n" };
        var context = new CommandContext(static () => Stream.Null, output, TextWriter.Null, IsTerminal: false, InputIsTerminal: false);

        context.Table(["NAME", "#SIZE", "[X]"], [["a", "1000", "x"], [new string('b', 100), "1", ""]]);

        Assert.Equal($"NAME{new string(' ', 98)}SIZE  [X]\na{new string(' ', 101)}1000  x\n{new string('b', 100)}     1\n", output.ToString());
    }

    [Fact]
    public void Settings_with_commas_stand_in_brackets() =>
        Assert.Equal(
            [new("cleanup.policy", "compact,delete"), new("retention.ms", "5")],
            ConfigsCommand.ParseAssignments("cleanup.policy=[compact,delete], retention.ms=5"));
}
