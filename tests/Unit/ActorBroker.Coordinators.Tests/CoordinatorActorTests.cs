using ActorBroker.Coordination;
using ActorBroker.Coordination.Groups;
using ActorBroker.Engine;
using ActorBroker.InternalTopics;
using ActorBroker.Model;
using ActorBroker.Replicas.Partitions;
using Akka.Actor;

namespace ActorBroker.Coordinators.Tests;

public sealed class CoordinatorActorTests : IAsyncLifetime
{
    private static readonly TimeSpan Deadline = Eventually.Deadline;
    private static readonly TopicPartition Partition = new("t", 0);

    private readonly MemoryCoordinatorLog log = new();
    private readonly CoordinatorDirectory directory = new();
    private readonly SetClock time = new();
    private readonly GroupSettings settings = GroupSettings.Default with { InitialRebalanceDelayMs = 0, MinSessionTimeoutMs = 1 };
    private TimeSpan writeTimeout = TimeSpan.FromSeconds(5);
    private ActorSystem system = null!;
    private IActorRef coordinator = null!;
    private volatile bool serves = true;
    private LeaderEpoch epoch = new(0);

    public Task InitializeAsync()
    {
        system = ActorSystem.Create("groups");
        return Task.CompletedTask;
    }

    public Task DisposeAsync() => system.Terminate();

    [Fact]
    public async Task Offsets_of_the_log_are_there_after_the_load()
    {
        log.Add(GroupRecordCodec.Instance.EncodeBatch(
            [new GroupRecord.OffsetCommit("g", Partition, new CommittedOffset(new Offset(42), LeaderEpoch.Unknown, "", 1))], 1));
        await StartAsync();

        Assert.Equal(42, await CommittedAsync());
        Assert.Equal("g", Assert.Single(directory.All<GroupOverview>()).GroupId);
    }

    [Fact]
    public async Task Nothing_is_loaded_before_it_is_committed()
    {
        log.Add(GroupRecordCodec.Instance.EncodeBatch([new GroupRecord.OffsetCommit("g", Partition, new CommittedOffset(new Offset(42), LeaderEpoch.Unknown, "", 1))], 1));
        log.IsBehind = true;
        Start();
        await Eventually.Holds(() => log.LookCount > 2);
        Assert.Equal(0, log.ReadCount);

        log.IsBehind = false;
        await UntilLoadedAsync();

        Assert.Equal(42, await CommittedAsync());
    }

    [Fact]
    public async Task A_load_from_before_a_failure_does_not_count()
    {
        foreach (var partition in new[] { Partition with { Partition = 1 }, Partition })
        {
            log.Add(GroupRecordCodec.Instance.EncodeBatch([new GroupRecord.OffsetCommit("g", partition, new CommittedOffset(new Offset(42), LeaderEpoch.Unknown, "", 1))], 1));
        }

        log.Readable.Reset();
        Start();
        coordinator.Tell(new CoordinatorCall<GroupReply>("g", new UnheardOf(CoordinatorCall.NextToken()), _ => { }), ActorRefs.NoSender);
        await Eventually.Holds(() => log.ReadCount == 2);

        log.Readable.Set();

        await UntilLoadedAsync();
        Assert.Equal(42, await CommittedAsync());
        Assert.Equal(3, log.ReadCount);
    }

    [Theory]
    [InlineData(true, 42)]
    [InlineData(false, -1)]
    public async Task The_end_of_a_transaction_that_comes_during_a_load_is_not_lost(bool isCommit, long committed)
    {
        var producer = new ProducerIdentity(new ProducerId(5), new ProducerEpoch(0));
        log.Add(GroupRecordCodec.Instance.EncodeBatch([new GroupRecord.OffsetCommit("g", Partition, new CommittedOffset(new Offset(42), LeaderEpoch.Unknown, "", 1))], 1, producer));
        log.Readable.Reset();
        Start();
        await Eventually.Holds(() => log.ReadCount == 1);

        coordinator.Tell(new CoordinatorEvent.TransactionEnded(producer.Id, isCommit), ActorRefs.NoSender);
        log.Readable.Set();

        await UntilLoadedAsync();
        Assert.Equal(committed, await CommittedAsync());
    }

    [Fact]
    public async Task Until_the_partition_serves_the_coordinator_is_loading()
    {
        serves = false;
        Start();

        Assert.Equal(CoordinatorError.CoordinatorLoadInProgress, (await AskAsync<GroupReply.Join>(Join())).Error);
        Assert.Equal(CoordinatorError.None, (await AskAsync<GroupReply.Heartbeat>(new GroupRequest.Heartbeat(CoordinatorCall.NextToken(), 1, "m", null))).Error);
        Assert.True(directory.IsLoading);

        serves = true;
        await UntilLoadedAsync();
        Assert.Equal(CoordinatorError.None, (await AskAsync<GroupReply.Join>(Join())).Error);
    }

    [Fact]
    public async Task A_group_survives_that_its_coordinator_resigns_and_leads_again()
    {
        await StartAsync();
        var joined = await AskAsync<GroupReply.Join>(Join());
        await AskAsync<GroupReply.Sync>(new GroupRequest.Sync(CoordinatorCall.NextToken(), 1, joined.MemberId, null, null, null,
            new Dictionary<string, ReadOnlyMemory<byte>> { [joined.MemberId] = new byte[] { 7 } }));
        Assert.Equal(CoordinatorError.None, await CommitAsync(5, joined.MemberId, 1));

        coordinator.Tell(new ResignPartition(), ActorRefs.NoSender);
        Assert.Equal(CoordinatorError.NotCoordinator, (await AskAsync<GroupReply.Describe>(new GroupRequest.Describe(CoordinatorCall.NextToken()))).Error);
        await Eventually.Holds(() => !directory.All<GroupOverview>().Any());
        LeadIn(new LeaderEpoch(1));
        await Eventually.Holds(() => !directory.IsLoading && directory.All<GroupOverview>().Any());

        var described = await AskAsync<GroupReply.Describe>(new GroupRequest.Describe(CoordinatorCall.NextToken()));
        Assert.Equal(GroupState.Stable, described.State);
        Assert.Equal([7], Assert.Single(described.Members).Assignment.ToArray());
        Assert.Equal(5, await CommittedAsync());
    }

    [Fact]
    public async Task Resigning_answers_those_who_wait()
    {
        await StartAsync();
        log.Hold = true;
        var commit = CommitAsync(1);

        coordinator.Tell(new ResignPartition(), ActorRefs.NoSender);

        Assert.Equal(CoordinatorError.NotCoordinator, await commit);
    }

    [Fact]
    public async Task A_new_epoch_of_the_same_leader_answers_those_who_wait_and_loads_again()
    {
        await StartAsync();
        await CommitAsync(1);
        log.Hold = true;
        var commit = CommitAsync(2);
        await Eventually.Holds(() => log.HeldCount == 1);

        LeadIn(new LeaderEpoch(3));

        Assert.Equal(CoordinatorError.NotCoordinator, await commit);
        await UntilLoadedAsync();
        Assert.Equal(1, await CommittedAsync());
    }

    [Fact]
    public async Task An_older_epoch_is_not_obeyed()
    {
        epoch = log.LeaderEpoch = new LeaderEpoch(5);
        await StartAsync();

        coordinator.Tell(new LeadPartition(new LeaderEpoch(4)), ActorRefs.NoSender);

        Assert.Equal(CoordinatorError.None, await CommitAsync(1));
    }

    [Fact]
    public async Task Records_are_appended_only_in_the_epoch_in_which_the_node_coordinates()
    {
        epoch = log.LeaderEpoch = new LeaderEpoch(5);
        await StartAsync();
        log.Hold = true;
        _ = CommitAsync(1);
        await Eventually.Holds(() => log.HeldCount == 1);

        Assert.Equal(new LeaderEpoch(5), log.LastEpoch);
    }

    [Fact]
    public async Task A_commit_that_is_not_stored_in_time_is_refused_and_counts_when_it_is_stored_later()
    {
        writeTimeout = TimeSpan.FromMilliseconds(50);
        await StartAsync();
        await CommitAsync(1);
        log.Hold = true;

        Assert.Equal(CoordinatorError.CoordinatorNotAvailable, await CommitAsync(2));
        Assert.Equal(1, await CommittedAsync());

        log.Release();
        Assert.Equal(2, await CommittedAsync());
    }

    [Theory]
    [InlineData(ReplicaError.NotLeader, CoordinatorError.NotCoordinator)]
    [InlineData(ReplicaError.NotEnoughReplicas, CoordinatorError.CoordinatorNotAvailable)]
    [InlineData(ReplicaError.TooLargeForSegment, CoordinatorError.InvalidCommitOffsetSize)]
    [InlineData(ReplicaError.InvalidBatches, CoordinatorError.UnknownServerError)]
    public async Task A_refused_append_is_told_in_the_groups_words(ReplicaError refusal, CoordinatorError error)
    {
        await StartAsync();
        log.Error = refusal;

        Assert.Equal(error, await CommitAsync(1));
    }

    [Fact]
    public async Task A_refused_write_that_is_in_the_log_all_the_same_counts()
    {
        await StartAsync();
        await CommitAsync(1);
        log.Error = ReplicaError.NotEnoughReplicasAfterAppend;
        log.IsRefusingLate = true;

        Assert.Equal(CoordinatorError.CoordinatorNotAvailable, await CommitAsync(2));

        // Until it is loaded again there is no answer.
        await Eventually.Holds(async () => (await AskAsync<GroupReply.FetchOffsets>(
            new GroupRequest.FetchOffsets(CoordinatorCall.NextToken(), [Partition]))).Offsets is [{ Offset.Value: 2 }]);
    }

    [Fact]
    public async Task A_deleted_group_can_be_made_again()
    {
        await StartAsync();
        await CommitAsync(1);

        Assert.Equal(CoordinatorError.None, (await AskAsync<GroupReply.Delete>(new GroupRequest.Delete(CoordinatorCall.NextToken()))).Error);
        await Eventually.Holds(() => !directory.All<GroupOverview>().Any());

        Assert.Equal(-1, await CommittedAsync());
        // The old group may refuse for a moment: clients look for the coordinator again and come back.
        CoordinatorError error;
        do
        {
            error = await CommitAsync(2);
        }
        while (error == CoordinatorError.CoordinatorNotAvailable);
        Assert.Equal(CoordinatorError.None, error);
        Assert.Equal(2, await CommittedAsync());
    }

    [Fact]
    public async Task A_member_that_is_not_heard_of_expires_by_the_scheduler()
    {
        await StartAsync();
        await AskAsync<GroupReply.Join>(Join(sessionMs: 50));

        await Eventually.Holds(() => directory.All<GroupOverview>().Any(group => group.State == GroupState.Empty));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(-1)]
    [Trait("Category", "Slow")]
    public async Task A_wall_clock_that_is_set_ends_no_session_and_prolongs_none(int days)
    {
        await StartAsync();
        var lasting = await AskAsync<GroupReply.Join>(Join(), "lasting");
        await AskAsync<GroupReply.Join>(Join(sessionMs: 500), "short");

        time.WallClockOffset = TimeSpan.FromDays(days);

        await Eventually.Holds(() => directory.All<GroupOverview>().Any(group => group is { GroupId: "short", State: GroupState.Empty }));
        var heartbeat = await AskAsync<GroupReply.Heartbeat>(new GroupRequest.Heartbeat(CoordinatorCall.NextToken(), 1, lasting.MemberId, null), "lasting");
        Assert.Equal(CoordinatorError.None, heartbeat.Error);
    }

    [Fact]
    public async Task A_group_that_fails_is_rebuilt_from_the_log()
    {
        await StartAsync();
        await CommitAsync(1);
        log.ThrowOnce = true;

        Assert.Equal(CoordinatorError.CoordinatorNotAvailable, await CommitAsync(2));

        await Eventually.Holds(() => !directory.IsLoading && directory.All<GroupOverview>().Any());
        Assert.Equal(1, await CommittedAsync());
        Assert.Equal(CoordinatorError.None, await CommitAsync(3));
    }

    [Fact]
    public async Task Stable_offsets_are_told_when_followers_took_a_batch_that_was_written_after_the_question()
    {
        await StartAsync();
        await CommitAsync(1);
        log.Hold = true;

        var asked = Enumerable.Range(0, 5).Select(_ => FetchStableAsync()).ToList();

        Assert.Equal(1, await CommittedAsync()); // who does not ask for stable ones does not wait
        Assert.DoesNotContain(asked, static answer => answer.IsCompleted);
        Assert.Equal(1, log.HeldCount);

        log.Release();

        Assert.All(await Task.WhenAll(asked), static answer => Assert.Equal(1, Assert.Single(answer.Offsets).Offset.Value));
        Assert.Equal(3, log.LogEndOffset.Value); // the commit, a check for the first, and one for all that came meanwhile

        LeadIn(new LeaderEpoch(1));
        await Eventually.Holds(() => log.ReadCount == 3 && !directory.IsLoading);
        Assert.Equal(1, await CommittedAsync());
        Assert.DoesNotContain(directory.All<GroupOverview>(), static group => group.GroupId != "g");
    }

    [Theory]
    [InlineData(ReplicaError.NotLeader, CoordinatorError.NotCoordinator)]
    [InlineData(ReplicaError.Offline, CoordinatorError.NotCoordinator)]
    [InlineData(ReplicaError.NotEnoughReplicas, CoordinatorError.None)]
    [InlineData(ReplicaError.DiskFull, CoordinatorError.None)]
    public async Task Stable_offsets_are_refused_by_who_does_not_lead_and_told_where_nothing_can_be_written(ReplicaError error, CoordinatorError answered)
    {
        await StartAsync();
        log.Error = error;

        Assert.Equal(answered, (await FetchStableAsync()).Error);
    }

    [Fact]
    public async Task Stable_offsets_are_refused_when_followers_are_silent()
    {
        writeTimeout = TimeSpan.FromMilliseconds(50);
        await StartAsync();
        log.Hold = true;

        Assert.All(await Task.WhenAll(FetchStableAsync(), FetchStableAsync()), static answer => Assert.Equal(CoordinatorError.CoordinatorNotAvailable, answer.Error));
    }

    [Fact]
    public async Task Who_waits_for_stable_offsets_is_sent_to_the_next_coordinator()
    {
        await StartAsync();
        log.Hold = true;
        var asked = Task.WhenAll(FetchStableAsync(), FetchStableAsync());

        coordinator.Tell(new ResignPartition(), ActorRefs.NoSender);

        Assert.All(await asked, static answer => Assert.Equal(CoordinatorError.NotCoordinator, answer.Error));
    }

    [Fact]
    public async Task The_only_replica_tells_stable_offsets_without_a_write()
    {
        log.HasOtherReplicas = false;
        await StartAsync();

        Assert.Equal(CoordinatorError.None, (await FetchStableAsync()).Error);
        Assert.Equal(0, log.LogEndOffset.Value);
    }

    private Task<GroupReply.FetchOffsets> FetchStableAsync() => AskAsync<GroupReply.FetchOffsets>(new GroupRequest.FetchOffsets(CoordinatorCall.NextToken(), [Partition], RequireStable: true));

    private void LeadIn(LeaderEpoch epoch)
    {
        log.LeaderEpoch = epoch;
        this.epoch = epoch;
        coordinator.Tell(new LeadPartition(epoch), ActorRefs.NoSender);
    }

    private void Start()
    {
        var setup = new CoordinatorSetup<GroupRecord, GroupReply>(TopicName.ConsumerOffsets, new GroupKind(settings), GroupRecordCodec.Instance) { WriteTimeout = writeTimeout };
        coordinator = system.ActorOf(ActorProps.Of(() => new CoordinatorActor<GroupRecord, GroupReply>(
            0, () => this.epoch, epoch => serves && epoch == log.LeaderEpoch ? log : null, setup, directory, time)), "partition-0");
    }

    private async Task StartAsync()
    {
        Start();
        // Answered in order: by then it has begun to load.
        await AskAsync<GroupReply.Describe>(new GroupRequest.Describe(CoordinatorCall.NextToken()));
        await UntilLoadedAsync();
    }

    /// <summary>A coordinator rejects the waiting calls just before it starts to load, so its current message must end first.</summary>
    private async Task UntilLoadedAsync()
    {
        await coordinator.Ask<ActorIdentity>(new Identify(null), Deadline);
        await Eventually.Holds(() => !directory.IsLoading);
    }

    private static GroupRequest.Join Join(int sessionMs = 60_000) => new(
        CoordinatorCall.NextToken(), "", Guid.NewGuid(), null, false, false, "c", "/h", sessionMs, 60_000, "consumer", [new GroupProtocol("range", default)]);

    private async Task<CoordinatorError> CommitAsync(long offset, string memberId = "", int generation = -1) => Assert.Single(
        (await AskAsync<GroupReply.CommitOffsets>(new GroupRequest.CommitOffsets(
            CoordinatorCall.NextToken(), generation, memberId, null, null, [new OffsetToCommit(Partition, new Offset(offset), LeaderEpoch.Unknown, null)]))).Errors);

    private async Task<long> CommittedAsync() => Assert.Single(
        (await AskAsync<GroupReply.FetchOffsets>(new GroupRequest.FetchOffsets(CoordinatorCall.NextToken(), [Partition]))).Offsets).Offset.Value;

    private async Task<T> AskAsync<T>(GroupRequest request, string group = "g")
        where T : GroupReply
    {
        var completion = new TaskCompletionSource<GroupReply>(TaskCreationOptions.RunContinuationsAsynchronously);
        coordinator.Tell(new CoordinatorCall<GroupReply>(group, request, completion.SetResult), ActorRefs.NoSender);
        return (T)await completion.Task.WaitAsync(Deadline);
    }

    /// <summary>No kind knows it: whoever gets it fails.</summary>
    private sealed record UnheardOf(RequestToken Token) : CoordinatorEvent.Request(Token);

    /// <summary>The machine's time, with a wall clock that somebody sets.</summary>
    private sealed class SetClock : TimeProvider
    {
        public TimeSpan WallClockOffset { get; set; }

        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + WallClockOffset;
    }
}
