using ActorBroker.Cli;
using ActorBroker.Client;

namespace ActorBroker.Tests.Cli;

/// <summary>Each test has a topic of 100 records, of which the first 60 are two days old, and a group at offset 10.</summary>
public sealed class DestructiveCommandTests(RunningNode node) : IClassFixture<RunningNode>, IAsyncLifetime
{
    private readonly string name = $"t{Guid.NewGuid():N}";
    private readonly DirectoryInfo files = Directory.CreateTempSubdirectory("destructive");

    public async Task InitializeAsync()
    {
        await node.Run("", "topics", "create", name, "--config", "retention.ms=30d");
        await using var producer = new KafkaProducer(new() { BootstrapServers = node.Address });
        var old = DateTimeOffset.UtcNow.AddDays(-2).ToUnixTimeMilliseconds();
        await Task.WhenAll(Enumerable.Range(0, 100).Select(async index =>
            await producer.ProduceAsync(new ProducerRecord(name, "k", "v") with { TimestampMs = index < 60 ? old : null })));
        await node.Run("", "groups", "reset-offsets", name, "-t", name, "--to-offset", "10", "--execute");
        await File.WriteAllTextAsync(
            Path.Combine(files.FullName, "offsets"), $$"""{"partitions":[{"topic":"{{name}}","partition":0,"offset":30}]}""");
        await File.WriteAllTextAsync(
            Path.Combine(files.FullName, "declaration"), $"topics:\n  - name: {name}\n    config:\n      retention.ms: 86400000\n");
    }

    public Task DisposeAsync()
    {
        files.Delete(recursive: true);
        return Task.CompletedTask;
    }

    [Theory]
    [InlineData("configs alter -t $ --add-config retention.ms=1d",
        "for 1 day instead of 30 days.", "up to 60 records", "not read 50 records")]
    [InlineData("apply -f @declaration", "for 1 day instead of 30 days.", "not read 50 records")]
    [InlineData("configs alter -t $ --add-config retention.ms=7", "for 7 milliseconds instead", "This deletes up to")]
    [InlineData("configs alter -t $ --add-config retention.bytes=0", "in each partition", "up to 100 records")]
    [InlineData("configs alter -t $ --add-config cleanup.policy=compact", "only the latest record of each key")]
    [InlineData("configs alter -t $ --delete-config retention.ms", "for 7 days instead of 30 days.", "none of the current records")]
    [InlineData("configs alter --broker-defaults --add-config log.retention.bytes=0", "in each partition", "This deletes up to")]
    [InlineData("groups reset-offsets $ -t $ --to-latest --execute", "will skip up to 90 unread records in 1 partition.")]
    public async Task A_person_is_told_what_is_lost_and_has_time_to_cancel(string command, params string[] expected)
    {
        var before = await StateAsync();

        var run = await RunOnTerminalAsync("", command, isCanceled: true);

        Assert.All(expected, text => Assert.Contains(text, run.Error.Split("Continuing in 5 seconds")[0]));
        Assert.Equal((1, before), (run.ExitCode, await StateAsync()));
    }

    [Theory]
    [InlineData("delete-records --offset-json-file @offsets", "up to 30 records", "has not read 20 records")]
    [InlineData("groups delete $", "loses its position in 1 partition", "90 unread records", "10 records again")]
    [InlineData("groups delete-offsets $ -t $", "loses its position in 1 partition")]
    [InlineData("topics delete $", "up to 100 records", "has not read 90 records")]
    public async Task A_person_is_told_what_is_lost_and_can_decline(string command, params string[] expected)
    {
        var before = await StateAsync();

        var run = await RunOnTerminalAsync("n\n", command);

        Assert.All(expected, text => Assert.Contains(text, run.Error.Split("(y/n)")[0]));
        Assert.Equal((1, before), (run.ExitCode, await StateAsync()));
    }

    [Theory]
    [InlineData("configs alter -t $ --add-config retention.ms=60d", true)]
    [InlineData("groups reset-offsets $ -t $ --to-earliest --execute", true)]
    [InlineData("groups reset-offsets $ -t $ --to-latest --execute --yes", true)]
    [InlineData("groups reset-offsets $ -t $ --to-latest --execute", false)]
    [InlineData("configs alter -t $ --add-config retention.ms=1d", false)]
    public async Task A_harmless_confirmed_or_captured_change_has_no_prompt(string command, bool outputIsTerminal)
    {
        var before = await StateAsync();

        var run = await RunOnTerminalAsync("", command, outputIsTerminal);

        Assert.Equal((0, ""), (run.ExitCode, run.Error));
        Assert.NotEqual(before, await StateAsync());
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_script_on_a_terminal_needs_no_confirmation_for_a_shorter_retention()
    {
        await RunOnTerminalAsync("n\n", "configs alter -t $ --add-config retention.ms=1d12h,segment.bytes=64MiB");

        Assert.Matches(@"retention.ms +129600000 (.|\n)*segment.bytes +67108864 ", await StateAsync());
    }

    [Fact]
    public async Task Markers_and_aborted_records_are_not_unread()
    {
        await node.Run("", "groups", "reset-offsets", name, "-t", name, "--to-latest", "--execute");
        await using var producer = new KafkaProducer(new() { BootstrapServers = node.Address, TransactionalId = name });
        await producer.InitTransactionsAsync();
        producer.BeginTransaction();
        await producer.ProduceAsync(new ProducerRecord(name, "k", "aborted"));
        await producer.AbortTransactionAsync();
        await using var admin = new KafkaAdmin(new() { BootstrapServers = node.Address });
        await Eventually.Holds(async () => (await admin.Lag.DescribeAsync(name)).Partitions[0].EndOffset == 102);

        Assert.DoesNotContain("has not read", (await RunOnTerminalAsync("n\n", "topics delete $")).Error);
        Assert.Contains("skips up to 0 unread records", (await RunOnTerminalAsync("n\n", "groups delete $")).Error);
        Assert.Equal("", (await RunOnTerminalAsync("", "groups reset-offsets $ -t $ --to-latest --execute")).Error);
    }

    [Fact]
    public async Task A_reset_of_a_missing_share_group_creates_a_share_group()
    {
        var run = await node.Run("", "share-groups", "reset-offsets", $"{name}-new", "-t", name, "--to-offset", "5", "--execute");

        await using var admin = new KafkaAdmin(new() { BootstrapServers = node.Address });
        Assert.Equal((0, "share"), (run.ExitCode, (await admin.DescribeGroupsAsync([$"{name}-new"]))[0].Type));
        Assert.Equal(5, Assert.Single(await admin.ListShareGroupOffsetsAsync($"{name}-new")).StartOffset);
    }

    [Theory]
    [InlineData("1h", 60)]
    [InlineData("PT1H", 60)]
    [InlineData("3d", 0)]
    public async Task A_reset_by_duration_accepts_units(string duration, int offset)
    {
        var run = await node.Run("", "groups", "reset-offsets", name, "-t", name, "--by-duration", duration, "--execute", "--export");

        Assert.Equal($"\"{name}\",0,{offset}\n", run.Out);
    }

    [Fact]
    public async Task Quotas_and_options_accept_units()
    {
        await node.Run("", "quotas", "set", "producer_byte_rate=2MiB/s", "--user", name);
        await node.Run("", "configs", "alter", "--user", name, "--add-config", "consumer_byte_rate=1MB");
        var wrong = await node.Run("", "configs", "alter", "-t", name, "--add-config", "retention.ms=3GB");

        Assert.Matches(@"1000000 (.|\n)* 2097152 ", (await node.Run("", "quotas", "list", "--user", name)).Out);
        Assert.Equal(0, (await node.Run("", "consume", name, "--from-beginning", "-n", "1", "--timeout-ms", "1m")).ExitCode);
        Assert.Equal((1, true), (wrong.ExitCode, wrong.Error.Contains("expected a duration such as")));
    }

    private async Task<string> StateAsync()
    {
        await using var admin = new KafkaAdmin(new() { BootstrapServers = node.Address });
        var offsets = (await admin.ListGroupOffsetsAsync(name)).Select(static one => one.Offset);
        return (await node.Run("", "configs", "describe", "-t", name)).Out + string.Join(',', offsets);
    }

    private async Task<CommandRun> RunOnTerminalAsync(string typed, string command, bool outputIsTerminal = true, bool isCanceled = false)
    {
        var (output, error) = (new StringWriter(), isCanceled ? new CancelingWriter() : new StringWriter());
        var input = new MemoryStream(System.Text.Encoding.UTF8.GetBytes(typed));
        var context = new CommandContext(() => input, output, error, outputIsTerminal, InputIsTerminal: true);
        var words = command.Replace("$", name).Split(' ').Select(word => word.Replace("@", $"{files.FullName}/"));
        var exitCode = await CommandLine.RunAsync([.. words, "-b", node.Address], context);
        return new(exitCode, output.ToString(), error.ToString());
    }

    /// <summary>Cancels the command when it offers Ctrl+C. A real signal would reach all tests in this process.</summary>
    private sealed class CancelingWriter : StringWriter
    {
        public override void WriteLine(string? value)
        {
            base.WriteLine(value);
            if (value?.Contains("Ctrl+C") == true)
            {
                throw new OperationCanceledException();
            }
        }
    }
}
