using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Testing;

namespace ActorBroker.Tests.Lag;

/// <summary>What <c>doctor</c> says about groups on a real node, whose clock the tests advance.</summary>
public sealed class LagFindingsTests : IAsyncLifetime
{
    private static readonly TimeSpan Stall = TimeSpan.FromSeconds(70);

    private TestKafka kafka = null!;

    public async Task InitializeAsync() => kafka = await TestKafka.StartAsync(static options => options.Topic("orders")
        .Config("group.consumer.session.timeout.ms", "600000").Config("group.consumer.max.session.timeout.ms", "600000"));

    public async Task DisposeAsync() => await kafka.DisposeAsync();

    [Fact]
    public async Task An_open_transaction_that_blocks_a_group_is_named()
    {
        await kafka.FillAsync("orders", 3);
        await kafka.CommitAsync("readers", "orders", 3);
        await using var producer = kafka.Producer("writer");
        await producer.InitTransactionsAsync();
        producer.BeginTransaction();
        await producer.ProduceAsync(new ProducerRecord("orders", null, "x"));
        await using var member = await kafka.JoinAsync("readers", "orders");
        Assert.Empty(await kafka.CheckAsync());

        kafka.Advance(Stall);

        var doctor = (await kafka.RunAsync("doctor")).Out;
        Assert.Matches("open transaction of transactional id writer has blocked group readers for .* at offset 3 of orders-0", doctor);
        Assert.DoesNotContain("no progress", doctor);
    }

    [Fact]
    public async Task A_group_that_has_read_everything_before_a_marker_has_no_finding_even_after_the_marker_is_deleted()
    {
        await using var producer = kafka.Producer("till");
        await producer.InitTransactionsAsync();
        producer.BeginTransaction();
        await producer.ProduceAsync(new ProducerRecord("orders", null, "x"));
        await producer.CommitTransactionAsync();
        await kafka.CommitAsync("ledger", "orders", 1);
        await kafka.CommitAsync("idle", "orders", 1);
        await using var member = await kafka.JoinAsync("ledger", "orders");
        await Eventually.Holds(async () => (await kafka.Admin.Lag.DescribeAsync("ledger")).Partitions[0].EndOffset == 2);

        kafka.Advance(Stall);

        Assert.DoesNotContain("group", (await kafka.RunAsync("doctor", "--watch-ms", "0")).Out);
        await DeleteRecordsAsync(2);
        Assert.Empty(await kafka.CheckAsync());
    }

    [Theory]
    [InlineData(GroupProtocol.Classic)]
    [InlineData(GroupProtocol.Consumer)]
    public async Task A_stuck_member_is_named_with_its_record_until_it_commits(GroupProtocol protocol)
    {
        await kafka.FillAsync("orders", 3);
        await kafka.CommitAsync("billing", "orders", 1);
        await using var member = await kafka.JoinAsync("billing", "orders", protocol);

        kafka.Advance(Stall);

        Assert.Matches("group billing .* no progress .* at offset 1 of orders-0.* Check consumer worker at 127", await kafka.CheckAsync());
        Assert.Contains("no progress", (await kafka.RunAsync("groups", "describe", "billing", "--why")).Out);
        await member.CommitAsync(new Dictionary<TopicPartition, OffsetAndMetadata> { [new("orders", 0)] = new(2) });
        Assert.Empty(await kafka.CheckAsync());
    }

    [Theory]
    [InlineData(GroupProtocol.Classic)]
    [InlineData(GroupProtocol.Consumer)]
    public async Task A_member_that_is_stuck_before_its_first_commit_is_reported(GroupProtocol protocol)
    {
        await kafka.FillAsync("orders", 3);
        await using var member = await kafka.JoinAsync("billing", "orders", protocol);
        Assert.Empty(await kafka.CheckAsync());

        kafka.Advance(Stall);

        Assert.Contains("billing has members but has not committed an offset in orders-0", (await kafka.RunAsync("doctor")).Out);
        await member.CommitAsync(new Dictionary<TopicPartition, OffsetAndMetadata> { [new("orders", 0)] = new(3) });
        Assert.Empty(await kafka.CheckAsync());
    }

    [Fact]
    public async Task A_quiet_partition_needs_no_commit_until_a_record_arrives()
    {
        await kafka.RunAsync("topics", "create", "pairs", "--partitions", "2");
        await kafka.FillAsync("pairs", 3, partition: 1);
        await kafka.CommitAsync("billing", "pairs", 0);
        await using var member = await kafka.JoinAsync("billing", "pairs");
        kafka.Advance(Stall);
        Assert.Empty(await kafka.CheckAsync());

        await kafka.FillAsync("pairs", 1, partition: 1);
        Assert.Empty(await kafka.CheckAsync());
        kafka.Advance(Stall);

        Assert.Equal([new("pairs", 1)], (await kafka.Admin.Lag.DescribeAsync("billing")).UncommittedPartitions);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Doctor_watches_a_group_that_has_only_just_stopped_if_it_is_told_to()
    {
        await kafka.FillAsync("orders", 3);
        await kafka.CommitAsync("billing", "orders", 1);
        await using var member = await kafka.JoinAsync("billing", "orders");

        Assert.Contains("has made no progress", (await kafka.RunAsync("doctor", "--watch-ms", "3000")).Out);
    }

    [Fact]
    public async Task Records_that_were_deleted_unread_are_reported_until_the_offsets_are_reset()
    {
        await kafka.FillAsync("orders", 100);
        await kafka.CommitAsync("billing", "orders", 10);

        await DeleteRecordsAsync(60);

        Assert.Contains("50 records of orders-0 were deleted before group billing read them", (await kafka.RunAsync("doctor")).Out);
        Assert.Equal(40, (await kafka.Admin.Lag.DescribeAsync("billing")).Records);
        await kafka.RunAsync("groups", "reset-offsets", "billing", "-t", "orders:0", "--to-earliest", "--execute");
        Assert.DoesNotContain("deleted", await kafka.CheckAsync());
    }

    [Fact]
    public async Task A_warning_comes_before_retention_overtakes_a_group()
    {
        await kafka.RunAsync("configs", "alter", "-t", "orders", "--add-config", "retention.ms=36000000");
        await kafka.FillAsync("orders", 3);
        await kafka.CommitAsync("billing", "orders", 1);
        Assert.Empty(await kafka.CheckAsync());

        kafka.Advance(TimeSpan.FromHours(9));

        Assert.Contains("records of orders-0 that group billing has not read in 60 minutes", await kafka.CheckAsync());
    }

    [Fact]
    public async Task A_warning_comes_before_the_size_limit_overtakes_a_group()
    {
        await kafka.RunAsync("configs", "alter", "-t", "orders", "--add-config", "retention.bytes=4000000,segment.bytes=1048576");
        await kafka.CommitAsync("billing", "orders", 0);
        await using var producer = kafka.Producer();
        for (var record = 0; record < 5; record++)
        {
            Assert.Empty(await kafka.CheckAsync());
            await producer.ProduceAsync(new ProducerRecord("orders", null, new string('x', 800_000)));
        }

        Assert.Contains("group billing has not read soon: 80 % of retention.bytes follow them", await kafka.CheckAsync());
    }

    private async Task DeleteRecordsAsync(long before) => Assert.Equal(
        Protocol.ErrorCode.None,
        (await kafka.Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [new("orders", 0)] = before }))[0].Error);
}
