using ActorBroker.Client;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Requests;

/// <summary>Members of share groups (KIP-932) over real connections.</summary>
public sealed class ShareGroupRequestTests : IAsyncLifetime
{
    private const sbyte Accept = 1;

    private readonly RunningNode node = new() { Settings = ["share.coordinator.state.topic.num.partitions=2", "group.share.assignment.interval.ms=0"] };

    public Task InitializeAsync() => node.InitializeAsync();

    public Task DisposeAsync() => node.DisposeAsync();

    [Fact]
    public async Task Who_reads_committed_records_is_spared_those_of_aborted_transactions()
    {
        using var member = await Member("paid", "share.isolation.level=read_committed");
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = node.Address, TransactionalId = "paid" });
        await producer.InitTransactionsAsync();
        List<long> written = [], committed = [];
        foreach (var commits in (bool[])[true, false, false, true])
        {
            var offsets = await Write(producer);
            written.AddRange(offsets);
            committed.AddRange(commits ? offsets : []);
            await (commits ? producer.CommitTransactionAsync() : producer.AbortTransactionAsync());
        }

        var undecided = await Write(producer);
        written.AddRange(undecided);

        Assert.Equal(committed, await Read(committed.Count));
        Assert.Empty(await Read(0));
        await producer.CommitTransactionAsync();
        Assert.Equal(undecided, await Read(undecided.Count));

        async Task<List<long>> Read(int count)
        {
            List<long> read = [];
            do
            {
                // The ends of transactions are told, too: clients pass over them.
                read.AddRange((await member.Acquire(count > 0 ? 10_000 : 0)).Intersect(written));
            }
            while (read.Count < count);
            return read;
        }
    }

    [Fact]
    public async Task Only_who_has_a_record_can_say_what_became_of_it()
    {
        using var member = await Member("owned");
        using var other = await Member("owned", memberId: "other");
        await node.Run("a\nb\nc\n", "produce", "--topic", "owned", "--timeout", "0");
        Assert.Equal([0, 1, 2], await member.Acquire(10_000));
        Assert.Empty(await other.Acquire());

        Assert.Equal(ErrorCode.InvalidRecordState, await other.Acknowledge((0, 2, [Accept])));
        Assert.Equal(ErrorCode.InvalidRequest, await member.Acknowledge((0, 9, [Accept])));
        Assert.Equal(ErrorCode.InvalidRequest, await member.Acknowledge((0, long.MaxValue, [Accept])));
        Assert.Equal(ErrorCode.InvalidRequest, await member.Acknowledge((long.MinValue, long.MaxValue, [Accept])));
        Assert.Equal(ErrorCode.InvalidRequest, await member.Acknowledge((2, 0, [Accept])));
        Assert.Equal(ErrorCode.InvalidRequest, await member.Acknowledge((0, 2, [Accept, Accept])));
        Assert.Equal(ErrorCode.InvalidRequest, await member.Acknowledge((0, 2, [])));
        Assert.Equal(ErrorCode.InvalidRequest, await member.Acknowledge((1, 2, [Accept]), (0, 0, [Accept])));

        Assert.Equal(ErrorCode.None, await member.Acknowledge((0, 2, [Accept])));
        Assert.Empty(await other.Acquire());
    }

    [Fact]
    public async Task Epochs_that_a_member_was_not_told_are_refused()
    {
        using var member = await Member("epochs");

        Assert.Equal(ErrorCode.FencedMemberEpoch, (await member.Heartbeat(99)).ErrorCode);
        Assert.Equal(ErrorCode.FencedMemberEpoch, (await member.Heartbeat(int.MaxValue)).ErrorCode);
        Assert.Equal(ErrorCode.InvalidRequest, (await member.Heartbeat(-2)).ErrorCode);
        Assert.Equal(ErrorCode.None, (await member.Heartbeat()).ErrorCode);
        Assert.Equal(ErrorCode.None, (await member.Heartbeat(-1)).ErrorCode);
        Assert.Equal(ErrorCode.UnknownMemberId, (await member.Heartbeat()).ErrorCode);
    }

    [Fact]
    public async Task The_coordinator_explains_share_groups()
    {
        using var member = await Member("explained");

        var told = await node.Run("", "groups", "--describe", "--why", "--group", "explained", "--data-dir", node.DataDirectory);

        Assert.Equal((0, ""), (told.ExitCode, told.Error));
        Assert.Matches(@"Group: explained  Type: share  State: Stable  Epoch: \d", told.Out);
        Assert.Matches(@"\nmember +\S+ +test +\d+\.\d s  - ", told.Out);
        Assert.Matches(@"settled +1  joined \(member\)\n", told.Out);
    }

    private static async Task<List<long>> Write(KafkaProducer producer)
    {
        producer.BeginTransaction();
        return [.. (await Task.WhenAll(Enumerable.Range(0, 3).Select(i => producer.ProduceAsync(new ProducerRecord("paid", null, $"{i}"))))).Select(static written => written.Offset).Order()];
    }

    /// <summary>A member of a group that has the name of its topic, and reads it from its beginning.</summary>
    private async Task<ShareMember> Member(string topic, string? setting = null, string memberId = "member")
    {
        var wire = await WireClient.Connect(node.Address);
        var known = await wire.FindTopic(topic);
        if (known == Guid.Empty)
        {
            known = await wire.CreateTopic(topic);
            var configured = await node.Run("", "configs", "--alter", "--entity-type", "groups", "--entity-name", topic, "--add-config", $"share.auto.offset.reset=earliest{(setting is null ? "" : $",{setting}")}");
            Assert.Equal((0, ""), (configured.ExitCode, configured.Error));
        }

        var member = new ShareMember(wire, topic, topic, known, memberId);
        await member.Join();
        return member;
    }
}
