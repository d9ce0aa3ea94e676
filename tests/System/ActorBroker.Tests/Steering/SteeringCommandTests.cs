using System.Text;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Tests.Lag;

namespace ActorBroker.Tests.Steering;

public sealed class SteeringCommandTests
{
    public static TheoryData<string> Styles =>
        ["range", "range-static", "cooperative", "cooperative-static", "consumer", "consumer-static"];

    [Theory]
    [MemberData(nameof(Styles))]
    public async Task A_paused_partition_waits_for_its_resume_while_the_other_continues(string style)
    {
        await using var group = await RunningGroup.StartAsync(style);
        await group.ProduceAsync(0, "a");
        await group.AwaitCommittedAsync(0, 1);

        Assert.Equal("Group billing is paused for orders:0.\n", await group.OkAsync("groups pause billing -t orders:0"));
        group.AddMember();
        await Eventually.Holds(async () =>
            (await group.Kafka.Admin.DescribeGroupsAsync(["billing"]))[0] is { State: "Stable", Members.Count: 2 });
        await group.ProduceAsync(0, "b");
        await group.ProduceAsync(1, "c");
        await group.AwaitCommittedAsync(1, 1);

        Assert.Equal([0], group.OffsetsOf(0));
        Assert.Contains("group billing is paused for orders:0", (await group.RunAsync("groups describe billing")).Error);
        Assert.Contains("run actorbroker groups resume billing", await group.Kafka.CheckAsync());
        Assert.Equal("Group billing is resumed.\n", await group.OkAsync("groups resume billing"));
        await group.AwaitCommittedAsync(0, 2);
        Assert.Equal([0, 1], group.OffsetsOf(0));
        Assert.Equal("", await group.Kafka.CheckAsync());
    }

    [Fact]
    public async Task The_admin_client_moves_each_partition_to_its_own_offset()
    {
        await using var group = await RunningGroup.StartAsync();
        await group.ProduceAsync(0, "a", "b", "c");
        await group.ProduceAsync(1, "d", "e");
        await group.AwaitCommittedAsync(0, 3);
        await group.AwaitCommittedAsync(1, 2);

        await group.Kafka.Admin.Steering.SetOffsetsAsync(
            "billing", new Dictionary<TopicPartition, long> { [new("orders", 0)] = 2, [new("orders", 1)] = 0 });
        await Eventually.Holds(() => group.OffsetsOf(0).Length + group.OffsetsOf(1).Length == 8);

        Assert.Equal([0, 1, 2, 2], group.OffsetsOf(0));
        Assert.Equal([0, 1, 0, 1], group.OffsetsOf(1));
    }

    [Theory]
    [MemberData(nameof(Styles))]
    public async Task A_running_group_is_rewound_and_skips_a_poison_record(string style)
    {
        await using var group = await RunningGroup.StartAsync(style);
        await group.ProduceAsync(1, "other");
        await group.ProduceAsync(0, "a", "b", "c", "poison", "d");
        await group.AwaitCommittedAsync(0, 3);
        await group.AwaitCommittedAsync(1, 1);

        Assert.Matches(
            @"billing +orders +0 +1\n", await group.OkAsync("groups reset-offsets billing -t orders:0 --shift-by -2 --live --execute"));
        await Eventually.Holds(() => group.OffsetsOf(0).Length == 5);
        await group.AwaitCommittedAsync(0, 3);
        var skip = await group.OkAsync("groups skip billing -t orders:0 --to dlq.orders");
        await group.AwaitCommittedAsync(0, 5);

        Assert.Matches(@"3 +key +poison\nGroup billing has skipped 1 record of orders-0, and continues at offset 4", skip);
        Assert.Equal([0, 1, 2, 1, 2, 4], group.OffsetsOf(0));
        Assert.Equal([0], group.OffsetsOf(1));
        var letter = Assert.Single(await ReadLettersAsync(group));
        Assert.Equal(
            "key poison topic=orders partition=0 offset=3 group=billing message=Offset skipped by an operator.",
            $"{letter.KeyText} {letter.ValueText} " + string.Join(' ', letter.Headers.Select(static header =>
                $"{header.Key["__dlq.errors.".Length..]}={Encoding.UTF8.GetString(header.Value!.Value.Span)}")));
    }

    [Fact]
    public async Task A_consumer_that_commits_in_batches_skips_through_an_offset()
    {
        await using var group = await RunningGroup.StartAsync();
        group.CommitEvery = 3;
        await group.ProduceAsync(0, "a", "b", "c", "d", "poison", "e");
        await group.AwaitCommittedAsync(0, 3);

        var result = JsonNode.Parse(await group.OkAsync("groups skip billing -t orders:0 --through 4 --to dlq.orders --json"))!;

        Assert.Equal((3, 5, 2), ((int)result["from"]!, (int)result["newOffset"]!, (int)result["count"]!));
        Assert.Equal(["d", "poison"], (await ReadLettersAsync(group)).Select(static letter => letter.ValueText));
        await group.AwaitCommittedAsync(0, 6);
    }

    [Fact]
    public async Task An_interrupted_skip_is_shown_and_the_same_command_finishes_it()
    {
        await using var group = await StuckAsync("poison", "poison", "b");
        var release = new TaskCompletionSource();
        group.Revocation = release.Task;

        var interrupted = await group.RunAsync("groups skip billing -t orders:0 --to dlq.orders --wait-ms 1000");
        await Eventually.Holds(async () =>
            (await group.RunAsync("groups describe billing")).Error.Contains("unfinished 'skip -t orders:0"));
        var other = await group.RunAsync("groups reset-offsets billing -t orders:0 --to-latest --live --execute");
        release.SetResult();

        Assert.Equal((1, 1), (interrupted.ExitCode, other.ExitCode));
        Assert.Contains("has an unfinished 'skip", other.Error);
        Assert.Contains("Finished the interrupted skip", await group.OkAsync("groups skip billing -t orders:0 --to dlq.orders"));
        await group.AwaitCommittedAsync(0, 2);
        Assert.Single(await ReadLettersAsync(group));
    }

    [Fact]
    public async Task A_skip_that_is_interrupted_after_its_move_does_not_skip_a_second_record()
    {
        await using var group = await StuckAsync("poison", "poison", "b");
        var steering = group.Kafka.Admin.Steering;
        using var interruption = new CancellationTokenSource();
        var plan = await steering.PlanSkipAsync("billing", new("orders", 0), copyTopic: "dlq.orders");

        // The other partition's owner holds up the rebalance that returns the first one.
        var release = new TaskCompletionSource();
        var progress = new OnReport(text =>
        {
            group.Revocation = text.StartsWith("Copying", StringComparison.Ordinal) ? release.Task : group.Revocation;
            if (text.Contains("partitions back"))
            {
                interruption.Cancel();
            }
        });
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => steering.SkipAsync(plan, progress, interruption.Token));
        release.SetResult();

        Assert.Contains("continues at offset 2", await group.OkAsync("groups skip billing -t orders:0 --to dlq.orders"));
        Assert.Null(await steering.DescribeAsync("billing"));
        await group.AwaitCommittedAsync(0, 2);
        Assert.Single(await ReadLettersAsync(group));
    }

    [Fact]
    public async Task Nothing_is_skipped_if_the_group_has_moved_since_the_plan()
    {
        await using var group = await StuckAsync("poison", "b");
        var plan = await group.Kafka.Admin.Steering.PlanSkipAsync("billing", new("orders", 0), through: 2, copyTopic: "dlq.orders");
        await group.OkAsync("groups skip billing -t orders:0");
        await group.AwaitCommittedAsync(0, 3);

        Assert.False(await group.Kafka.Admin.Steering.SkipAsync(plan));

        Assert.Empty(await ReadLettersAsync(group));
        await group.ProduceAsync(0, "c");
        await group.AwaitCommittedAsync(0, 4);
    }

    [Fact]
    public async Task A_live_reset_waits_for_an_open_transaction()
    {
        await using var group = await StuckAsync("poison");
        await using var producer = group.Kafka.Producer("processor");
        await producer.InitTransactionsAsync();
        producer.BeginTransaction();
        await producer.SendOffsetsToTransactionAsync(
            new Dictionary<TopicPartition, OffsetAndMetadata> { [new("orders", 0)] = new(2) }, new ConsumerGroupMetadata("billing"));
        var isWaiting = false;

        var reset = group.Kafka.Admin.Steering.ResetOffsetsAsync(
            "billing", [new("orders", 0)], OffsetTarget.Earliest, new OnReport(text => isWaiting |= text.Contains("open transaction")));
        await Eventually.Holds(() => isWaiting);
        await producer.CommitTransactionAsync();

        Assert.Equal(new OffsetMove(new("orders", 0), 2, 0, 0), Assert.Single(await reset.WaitAsync(Eventually.Deadline)));
        await Eventually.Holds(() => group.OffsetsOf(0) is [0, 0]);
    }

    [Fact]
    public async Task Bad_input_is_named_and_changes_nothing()
    {
        await using var group = await StuckAsync("poison");
        await group.Kafka.CommitAsync("manual", "orders", 1);
        (string Line, string Error)[] cases =
        [
            ("pause nobody", "Group nobody does not exist"),
            ("resume nobody", "Group nobody does not exist"),
            ("pause billing -t orders:7", "Topic orders has no partition 7"),
            ("pause billing -t order", "Topic order does not exist"),
            ("pause billing -t dlq.orders", "does not read topic dlq.orders"),
            ("pause billing -t orders:x", "is not a topic, or a topic with partitions"),
            ("pause manual", "assign their own partitions"),
            ("skip billing", "needs one partition"),
            ("skip billing -t orders", "needs one partition"),
            ("skip billing -t orders:7", "Topic orders has no partition 7"),
            ("skip billing -t orders:1", "no committed offset in orders-1"),
            ("skip billing -t orders:0 --through 0", "already past offset 0"),
            ("skip billing -t orders:0 --through 9", "orders-0 has no offset 9"),
            ("skip billing -t orders:0 --to nowhere", "Topic nowhere does not exist"),
            ("skip billing -t orders:0 --to orders", "would read them again"),
            ("skip manual -t orders:0", "assign their own partitions"),
            ("reset-offsets billing -t orders:0 --to-offset 9 --live --execute", "orders-0 has no offset 9"),
            ("reset-offsets billing -t orders:7 --to-earliest --live --execute", "Topic orders has no partition 7"),
            ("reset-offsets billing -t orders:0 --to-earliest --execute", "Add --live"),
            ("--pause --group billing --dry-run", "--dry-run cannot be used"),
        ];

        foreach (var (line, error) in cases)
        {
            var run = await group.RunAsync($"groups {line}");
            Assert.True(run.ExitCode != 0 && run.Error.Contains(error), $"{line}: {run.Error}");
        }

        await group.OkAsync("groups skip billing -t orders:0 --dry-run");
        await group.OkAsync("groups reset-offsets billing -t orders --to-latest --live");
        Assert.Null(await group.Kafka.Admin.Steering.DescribeAsync("billing"));
        Assert.Equal(1, Assert.Single(await group.Kafka.Admin.ListGroupOffsetsAsync("billing")).Offset);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_pause_outlasts_its_coordinator()
    {
        await using var group = await RunningGroup.StartAsync("cooperative", static options => options.Brokers = 3);
        await group.OkAsync("groups pause billing");
        await group.OkAsync("groups resume billing -t orders:1");

        var coordinator = (await group.Kafka.Admin.DescribeGroupsAsync(["billing"]))[0].Coordinator.NodeId;
        var node = group.Kafka.Nodes.Single(one => one.Id == coordinator);
        await node.KillAsync();
        await node.StartAsync();
        await group.ProduceAsync(0, "a");
        await group.ProduceAsync(1, "b");
        await group.AwaitCommittedAsync(1, 1);

        Assert.Empty(group.OffsetsOf(0));
        Assert.Equal("* !orders:1", $"{(await group.Kafka.Admin.Steering.DescribeAsync("billing"))!.Paused}");
    }

    /// <summary>Returns a group that has committed one record of the first partition, which these values follow.</summary>
    [Fact]
    public async Task An_interrupted_skip_does_not_continue_in_a_new_topic_with_the_same_name()
    {
        await using var group = await StuckAsync("poison", "b");
        var release = new TaskCompletionSource();
        group.Revocation = release.Task;
        await group.RunAsync("groups skip billing -t orders:0 --wait-ms 1000");
        await Eventually.Holds(async () => (await group.Kafka.Admin.Steering.DescribeAsync("billing"))?.Move is not null);
        await group.OkAsync("topics delete orders");
        await group.OkAsync("topics create orders --if-not-exists");

        var repeated = await group.RunAsync("groups skip billing -t orders:0");
        release.SetResult();

        Assert.Contains("Topic orders was deleted during 'skip", repeated.Error);
    }

    [Fact]
    public async Task A_failed_copy_leaves_a_paused_group_as_it_was()
    {
        await using var group = await StuckAsync("poison", "b");
        await group.OkAsync("topics create tiny --config max.message.bytes=70");
        await group.OkAsync("groups pause billing");

        Assert.Equal(1, (await group.RunAsync("groups skip billing -t orders:0 --to tiny")).ExitCode);
        await group.OkAsync("groups skip billing -t orders:0 --to dlq.orders");

        Assert.Equal(PartitionSelection.All, (await group.Kafka.Admin.Steering.DescribeAsync("billing"))?.Paused);
    }

    private static async Task<RunningGroup> StuckAsync(params string[] values)
    {
        var group = await RunningGroup.StartAsync();
        await group.ProduceAsync(0, ["a", .. values]);
        await group.AwaitCommittedAsync(0, 1);
        return group;
    }

    private static async Task<List<ConsumeResult>> ReadLettersAsync(RunningGroup group)
    {
        List<ConsumeResult> letters = [];
        await TopicScan.ReadAsync(new() { BootstrapServers = group.Kafka.BootstrapServers }, "dlq.orders", letters.Add, default);
        return letters;
    }

    private sealed class OnReport(Action<string> handle) : IProgress<string>
    {
        public void Report(string value) => handle(value);
    }
}
