using ActorBroker.Model;

namespace ActorBroker.Replication.Tests;

/// <summary>Node 1 is elected after a restart. A log is written as the epochs of its records.</summary>
public sealed class CandidateRoleTests
{
    private const int TimeoutMs = 10_000;

    [Theory]
    [InlineData("112", "112")]
    [InlineData("112", "11")]
    [InlineData("112", "")]
    [InlineData("113", "1122")]
    public void A_replica_leads_if_another_candidate_has_nothing_better(string own, string other)
    {
        var elected = new Elected(Log(own), fenced: [3]);

        elected.Receive(2, Log(other));

        Assert.True(elected.MayLead());
        Assert.Empty(elected.Withdrawals);
    }

    [Theory]
    [InlineData("11", "112", 0, false)]
    [InlineData("", "112", 0, false)]
    [InlineData("11", "112", 3, true)]
    [InlineData("1122", "113", 0, true)]
    [InlineData("113", "1111", 3, true)]
    public void A_replica_yields_to_a_better_log(string own, string other, int otherHighWatermark, bool leavesIsr)
    {
        var elected = new Elected(Log(own), fenced: [3]);

        elected.Receive(2, Log(other, otherHighWatermark));

        Assert.False(elected.MayLead());
        Assert.Equal((2, leavesIsr), elected.Withdrawals.Select(static sent => (sent.Successor.Node.Value, sent.LeavesIsr)).Single());
    }

    [Fact]
    public void Two_candidates_that_agree_outweigh_a_newer_epoch()
    {
        var elected = new Elected(Log("112"));

        elected.Receive(2, Log("111"));
        Assert.Empty(elected.Withdrawals);
        elected.Receive(3, Log("1111"));

        Assert.Equal(3, Assert.Single(elected.Withdrawals).Successor.Node.Value);
    }

    [Fact]
    public void A_replica_outside_the_isr_does_not_end_the_wait_for_a_candidate()
    {
        var elected = new Elected(Log("11"), isr: [1, 2], fenced: [2]);
        elected.Receive(3, Log("1"));

        elected.Time += TimeoutMs - 1;
        Assert.False(elected.MayLead());
        elected.Time += 1;

        Assert.True(elected.MayLead());
        Assert.Equal([new NodeId(2)], elected.Unverified);
    }

    [Fact]
    public void The_only_candidate_yields_to_a_longer_log_outside_the_isr()
    {
        var elected = new Elected(Log("11"), isr: [1], fenced: [3]);

        elected.Receive(2, Log("111"));

        Assert.Equal(2, Assert.Single(elected.Withdrawals).Successor.Node.Value);
    }

    [Fact]
    public void A_withdrawal_is_repeated_and_never_taken_back()
    {
        var elected = new Elected(Log("1"));
        elected.Receive(2, Log("11"));

        elected.Receive(3, Log("1"));
        elected.Time += 2 * TimeoutMs;

        Assert.False(elected.MayLead());
        Assert.Equal([elected.Withdrawals[0], elected.Withdrawals[0]], elected.Withdrawals);
    }

    [Fact]
    public void A_follower_confirms_its_log_only_by_a_high_watermark_that_covers_the_previous_epoch()
    {
        var partition = new TestPartition(3, new DurabilityRule(2, false), new LeaderSettings { WindowBytes = 100, ReadBytes = 100 });
        partition[1].Log.Append(Enumerable.Range(0, 5).Select(static id => new TestRecord(0, id)));

        partition.Elect(1);
        while (partition.Network.Count > 0)
        {
            partition.Deliver(0);
            Assert.True(partition[2].Log.End == 5 || !partition[2].FollowerCore.HasCaughtUp);
        }

        Assert.True(partition[2].FollowerCore.HasCaughtUp);
    }

    private static TestLog Log(string epochs, int highWatermark = 0)
    {
        var log = new TestLog { HighWatermark = highWatermark };
        log.Append(epochs.Select(static (epoch, offset) => new TestRecord(epoch - '0', offset)));
        log.Flushed = log.End;
        return log;
    }

    private sealed class Elected : CandidateRole
    {
        private readonly TestLog log;
        private readonly PartitionState state;
        private readonly Dictionary<NodeId, FetchState> requests = [];

        public Elected(TestLog log, int[]? isr = null, int[]? fenced = null)
            : this(log, new PartitionState(
                new(9),
                new(9),
                new(1),
                [.. Enumerable.Range(1, 3).Select(id => new ReplicaInfo(new(id), new(id), fenced?.Contains(id) == true))],
                [.. (isr ?? [1, 2, 3]).Select(static id => new NodeId(id))]))
        {
        }

        private Elected(TestLog log, PartitionState state)
            : base(new NodeId(1), new LeaderSettings { CandidateTimeoutMs = TimeoutMs }, new LeaderMemory(state))
        {
            (this.log, this.state) = (log, state);
            Assert.False(MayLead());
        }

        public MonotonicTime Time { get; set; }

        public List<Withdrawal> Withdrawals { get; } = [];

        public List<NodeId> Unverified { get; } = [];

        protected override MonotonicTime Now => Time;

        protected override LogOffsets Offsets => log.Offsets;

        protected override IEpochHistory Epochs => log;

        /// <summary>Lets a follower with this log respond to every request.</summary>
        public void Receive(int id, TestLog other)
        {
            var (follower, effects) = (new FollowerCore(), new List<FollowerEffect>());
            follower.Step(new BecomeFollower(new(id), state, other.Offsets, other, AcksAfterFlush: false), Now, effects);
            while (requests.Remove(new(id), out var request))
            {
                effects.Clear();
                follower.Step(request, Now, effects);
                OnState(Assert.Single(effects).State);
                MayLead();
            }
        }

        protected override void Send(NodeId node, in FetchState request) => requests[node] = request;

        protected override void Send(Withdrawal withdrawal) => Withdrawals.Add(withdrawal);

        protected override void OnWithdrawn(Withdrawal withdrawal)
        {
        }

        protected override void OnUnverified(IReadOnlyList<NodeId> missing) => Unverified.AddRange(missing);
    }
}
