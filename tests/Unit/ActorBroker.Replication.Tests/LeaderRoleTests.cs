using ActorBroker.Model;

namespace ActorBroker.Replication.Tests;

/// <summary>What a leader's shell has to do, and when, as far as it needs neither a disk nor a network.</summary>
public sealed class LeaderRoleTests
{
    private static readonly NodeId Follower = new(2);

    private readonly RecordingLeader leader = new();

    [Fact]
    public void A_high_watermark_travels_with_the_next_records()
    {
        leader.Stream();
        leader.Take();
        leader.Append();
        leader.Acknowledge();
        Assert.Equal(["tail 0", "high watermark 1", "wants to send offsets"], leader.Take());

        leader.Append();
        leader.SendOffsets();

        Assert.Equal(["tail 1"], leader.Take());
    }

    [Fact]
    public void A_high_watermark_that_finds_no_records_is_told_alone()
    {
        leader.Stream();
        leader.Append();
        leader.Acknowledge();
        leader.Take();

        leader.SendOffsets();
        leader.SendOffsets();

        Assert.Equal(["offsets 1"], leader.Take());
    }

    [Fact]
    public void A_deferred_high_watermark_is_sent_alone_only_after_a_tick_without_appends()
    {
        var deferring = new RecordingLeader(defers: true);
        deferring.Stream();
        deferring.Take();
        for (var offset = 0; offset < 3; offset++)
        {
            deferring.Append();
            deferring.Acknowledge();
            deferring.OnTick();
            Assert.Equal([$"tail {offset}", $"high watermark {offset + 1}"], deferring.Take());
            Assert.True(deferring.IsTicking);
        }

        deferring.OnTick();

        Assert.Equal(["offsets 3"], deferring.Take());
        Assert.False(deferring.IsTicking);
    }

    [Fact]
    public void A_high_watermark_is_not_deferred_while_the_isr_is_at_its_minimum()
    {
        var deferring = new RecordingLeader(defers: true);
        deferring.OnDurabilityChanged(new DurabilityRule(2, AfterFlush: false));
        deferring.Stream();
        deferring.Take();

        deferring.Append();
        deferring.Acknowledge();

        Assert.Equal(["tail 0", "high watermark 1", "wants to send offsets"], deferring.Take());
    }

    [Fact]
    public void A_new_log_start_is_not_deferred()
    {
        var deferring = new RecordingLeader(defers: true);
        deferring.Stream();
        deferring.Append();
        deferring.Acknowledge();
        deferring.Take();

        deferring.OnLogStartMoved(new Offset(1));

        Assert.Equal(["wants to send offsets"], deferring.Take());
    }

    [Fact]
    public void A_read_that_has_to_wait_is_tried_again_with_the_next_tick()
    {
        leader.Append();
        leader.Feeds = FeedResult.Deferred;
        leader.Stream(logEnd: 0);
        Assert.Equal(["read 0"], leader.Take());

        leader.Feeds = FeedResult.Sent;
        leader.OnTick();
        leader.OnTick();

        Assert.Equal(["read 0"], leader.Take());
    }

    [Fact]
    public void A_leader_ticks_until_its_followers_have_everything()
    {
        Assert.True(leader.IsTicking);
        leader.Stream();
        leader.OnTick();
        Assert.False(leader.IsTicking);

        leader.Append();
        leader.OnTick();

        Assert.True(leader.IsTicking);
    }

    [Fact]
    public void A_leader_does_not_tick_for_a_fenced_broker_until_it_is_back()
    {
        leader.OnStreamBroken(Follower);
        leader.HearOfFollowerOutOfSync(isFenced: true);
        leader.OnTick();
        Assert.False(leader.IsTicking);

        leader.HearOfFollowerOutOfSync(isFenced: false);
        Assert.True(leader.IsTicking);
        leader.Stream();

        Assert.Contains("propose", leader.Take());
    }

    [Fact]
    public void A_leader_ticks_for_a_fenced_broker_while_it_pushes_to_it()
    {
        leader.Stream();
        leader.HearOfFollowerOutOfSync(isFenced: true);
        leader.Append();
        leader.OnTick();
        Assert.True(leader.IsTicking);

        leader.Acknowledge();
        leader.OnTick();

        Assert.False(leader.IsTicking);
    }

    [Fact]
    public void What_was_to_be_sent_in_an_earlier_epoch_is_forgotten()
    {
        leader.Stream();
        leader.Append();
        leader.Acknowledge();
        leader.Resign();
        leader.Take();

        leader.SendOffsets();

        Assert.Empty(leader.Take());
    }

    /// <summary>Leads node 2, which it tells nothing; notes what it would do.</summary>
    private sealed class RecordingLeader : LeaderRole
    {
        private static readonly PartitionState State = new(new(1), new(1), new(1), [new(new(1), new(100), false), new(Follower, new(200), false)], [new(1), Follower]);

        private readonly List<string> notes = [];
        private readonly TestLog log = new();
        private FetchState asked;

        public RecordingLeader(bool defers = false)
            : base(new LeaderSettings { DefersHighWatermarks = defers }) => Lead(State);

        public FeedResult Feeds { get; set; } = FeedResult.Sent;

        public bool IsTicking { get; private set; }

        protected override MonotonicTime Now => MonotonicTime.Zero;

        /// <summary>The follower says that it holds everything, or less.</summary>
        public void Stream(long? logEnd = null)
        {
            var end = new Offset(logEnd ?? log.End);
            OnState(new FollowerState(asked.Stream, LeaderEpoch.Unknown, EpochEnd.Unknown, end, end, end, end));
        }

        public void HearOfFollowerOutOfSync(bool isFenced) =>
            Lead(State with { Epoch = new(2), Replicas = [State.Replicas[0], State.Replicas[1] with { IsFenced = isFenced }], Isr = [State.Leader] });

        public void Append()
        {
            var from = new Offset(log.End);
            log.Append([new TestRecord(1, from.Value)]);
            TakeAppended(new Appended(from, from + 1, 100));
            CarryOut();
        }

        public void Acknowledge() => OnAck(new PushAck(asked.Stream, new(log.End), new(log.End), PushVerdict.Written));

        /// <summary>What was noted since the last time.</summary>
        public string[] Take()
        {
            string[] taken = [.. notes];
            notes.Clear();
            return taken;
        }

        protected override BecomeLeader Begin(PartitionState state)
        {
            log.AssignEpoch(state.LeaderEpoch.Value);
            return new BecomeLeader(new(1), state, log.Offsets, log, new DurabilityRule(1, AfterFlush: false), 0);
        }

        protected override bool HasRoom(NodeId node) => true;

        protected override void SetTicking(bool isWanted) => IsTicking = isWanted;

        protected override void RequestSendOffsets() => notes.Add("wants to send offsets");

        protected override void SendTail(NodeId node, in Push push) => notes.Add($"tail {push.From}");

        protected override FeedResult ReadAndSend(in LeaderEffect effect, ref Push push)
        {
            notes.Add($"read {push.From}");
            push = push with { End = new(log.End), LastEpoch = new(1), Bytes = 100 };
            return Feeds;
        }

        protected override void Send(NodeId node, in Push push) => notes.Add($"offsets {push.HighWatermark}");

        protected override void Send(NodeId node, in FetchState fetch) => asked = fetch;

        protected override void Send(NodeId node, in Truncate truncate) => notes.Add($"truncate {truncate.To}");

        protected override void AdvanceHighWatermark(Offset highWatermark) => notes.Add($"high watermark {highWatermark}");

        protected override void Propose(IsrProposal proposal) => notes.Add("propose");

        protected override void FailWaiting(WaitingFailure failure)
        {
        }
    }
}
