using ActorBroker.Engine;
using ActorBroker.Metadata;
using ActorBroker.Metadata.Quorum;
using ActorBroker.Model;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Controllers.Tests;

/// <summary>No input violates an invariant, so the clock throws the violation at the places where the proposer runs.</summary>
public sealed class ViolatedInvariantTests
{
    private readonly ViolatingClock clock = new();

    [Fact]
    public async Task A_violation_during_a_write_ends_only_the_term_and_acknowledges_nothing()
    {
        await using var quorum = GatedQuorum.Start(change: setup => setup with { Time = clock });
        await quorum.WhenServing();
        var before = await quorum.Describe();
        using var events = Subscribe(quorum);

        clock.Arm();
        var reply = await quorum.Register(1);

        Assert.Equal(MetadataError.NotController, Assert.IsType<VerdictReply>(reply).Verdict.Error);
        await AssertNextTerm(quorum, events, before.Epoch);
        Assert.DoesNotContain(new NodeId(1), quorum.Cluster.Image.Brokers.Keys);
    }

    [Fact]
    public async Task A_violation_between_writes_ends_only_the_term()
    {
        await using var quorum = GatedQuorum.Start(change: setup => setup with { Time = clock });
        await quorum.WhenServing();
        var before = await quorum.Describe();
        using var events = Subscribe(quorum);

        clock.Arm();
        quorum.Controller.Tell(new DescribeQuorum(), ActorRefs.NoSender);

        await AssertNextTerm(quorum, events, before.Epoch);
    }

    [Fact]
    public async Task A_violation_during_the_election_ends_only_the_term()
    {
        await using var quorum = GatedQuorum.Start(change: setup => setup with { Time = clock }, isOpen: false);
        await quorum.Describe();
        using var events = Subscribe(quorum);

        clock.Arm();
        quorum.Open();

        await AssertNextTerm(quorum, events, new ControllerEpoch(1));
    }

    private static Inbox Subscribe(GatedQuorum quorum)
    {
        var events = Inbox.Create(quorum.System);
        quorum.System.EventStream.Subscribe(events.Receiver, typeof(LogEvent));
        return events;
    }

    private static async Task AssertNextTerm(GatedQuorum quorum, Inbox events, ControllerEpoch ended)
    {
        events.ReceiveWhere(static line => line is Error { Message: ActorLine { EventId.Id: 4008 } }, Eventually.Deadline);

        // Only a supervisor that has not failed itself logs the restart.
        events.ReceiveWhere(static line => line is Info { Message: ActorLine { EventId.Id: 4002 } }, Eventually.Deadline);
        await quorum.WhenServing();
        Assert.True((await quorum.Describe()).Epoch > ended);
        Assert.IsType<BrokerRegistration>(await quorum.Register(2));
    }

    private sealed class ViolatingClock : TimeProvider
    {
        private int isArmed;

        public void Arm() => Volatile.Write(ref isArmed, 1);

        public override DateTimeOffset GetUtcNow()
        {
            var isInJournal = Environment.StackTrace.Contains($".{nameof(QuorumJournal)}.", StringComparison.Ordinal);
            if (isInJournal && Interlocked.Exchange(ref isArmed, 0) == 1)
            {
                var violation = typeof(Offset).Assembly.GetType("ActorBroker.Model.InvariantViolationException", throwOnError: true)!;
                throw (Exception)Activator.CreateInstance(violation, "planted")!;
            }

            return base.GetUtcNow();
        }
    }
}
