using ActorBroker.Metadata.Quorum;
using ActorBroker.Model;

namespace ActorBroker.Metadata.Tests.Quorum;

/// <summary>Elections in which a voter may have been restored from an old copy, or has replaced a damaged journal.</summary>
public sealed class RestartedVoterTests
{
    private const int GraceTicks = 20;

    private static readonly ControllerEpoch Epoch = new(2);
    private static readonly JournalReplica[] Replicas =
        [.. Enumerable.Range(1, 3).Select(node => new JournalReplica(new NodeId(node), Guid.NewGuid()))];

    private static readonly JournalBatch[] Founding =
    [
        new(new(1), new(0), 1, JournalBatchKind.LeaderChange),
        new(new(1), new(1), 1, JournalBatchKind.Voters, VoterSet.Of(Replicas)),
    ];

    private static readonly JournalOutline Old = JournalOutline.Empty.Append(Founding[0]).Append(Founding[1]);
    private static readonly JournalBatch Later = new(new(1), new(2), 1);

    private readonly JournalProposer proposer = new(
        new ProposerOptions(new NodeId(1), [.. Replicas.Select(replica => replica.Node)]) { RestartGraceTicks = GraceTicks },
        Guid.NewGuid(),
        new(1));

    public RestartedVoterTests() => proposer.Start();

    [Fact]
    public void A_majority_with_a_restarted_voter_adopts_the_journal_of_a_voter_that_is_late()
    {
        proposer.Step(PromiseOf(0, isConfirmed: true));
        proposer.Step(PromiseOf(1, isConfirmed: false));
        Tick(GraceTicks - 1);

        var effects = proposer.Step(new Promise(Replicas[2], Epoch, Old.Append(Later), Offset.Zero));

        Assert.Equal(new SendRequest(Replicas[2].Node, new Pull(Epoch, Old.End)), Assert.Single(effects));
    }

    [Fact]
    public void A_restarted_majority_continues_after_the_grace_period()
    {
        proposer.Step(PromiseOf(0, isConfirmed: false));
        proposer.Step(PromiseOf(1, isConfirmed: false));

        Tick(GraceTicks);

        Assert.Equal(ProposerPhase.Completing, proposer.Phase);
    }

    [Fact]
    public void A_restored_voter_completes_no_majority_until_the_last_voter_has_promised()
    {
        proposer.Step(PromiseOf(0, isConfirmed: true));
        proposer.Step(Prepare(new JournalAcceptor(Replicas[1], new(1), Old) { IsRestored = true }));
        Tick(10 * GraceTicks);

        var effects = proposer.Step(new Promise(Replicas[2], Epoch, Old.Append(Later), Offset.Zero));

        Assert.Equal(new SendRequest(Replicas[2].Node, new Pull(Epoch, Old.End)), Assert.Single(effects));
    }

    [Fact]
    public void A_failover_among_confirmed_voters_does_not_wait()
    {
        proposer.Step(PromiseOf(0, isConfirmed: true));
        proposer.Step(PromiseOf(1, isConfirmed: true));

        Assert.Equal(ProposerPhase.Completing, proposer.Phase);
    }

    [Fact]
    public void A_voter_is_not_confirmed_while_it_is_missing_committed_batches()
    {
        var acceptor = new JournalAcceptor(Replicas[1], new(1), Old);

        acceptor.Step(new AppendBatches(new(1), Old.End, [], Later.NextOffset));

        Assert.Equal(Offset.Zero, Prepare(acceptor).Committed);
    }

    [Fact]
    public void Voters_that_have_all_lost_their_journals_do_not_found_an_empty_cluster()
    {
        foreach (var replica in Replicas)
        {
            var replacement = replica with { DirectoryId = JournalCheckpoint.OfReplacement(Guid.NewGuid()).ReplicaId };
            proposer.Step(new Promise(replacement, Epoch, JournalOutline.Empty, Offset.Zero));
        }

        Tick(GraceTicks);

        Assert.Equal(Replicas.Select(replica => replica.Node), proposer.BlockingReplacements);
    }

    [Fact]
    public void An_acknowledgement_stops_counting_when_the_voter_returns_without_the_batch()
    {
        proposer.Step(PromiseOf(0, isConfirmed: true));
        proposer.Step(PromiseOf(1, isConfirmed: true));
        var end = proposer.Journal.EndOffset;
        proposer.Step(new Accepted(Replicas[1], Epoch, end));

        proposer.Step(new Mismatch(Replicas[1], Epoch, Old));

        Assert.Empty(proposer.Step(new Accepted(Replicas[0], Epoch, end)).OfType<Commit>());
    }

    private static Promise PromiseOf(int index, bool isConfirmed)
    {
        var acceptor = new JournalAcceptor(Replicas[index], new(1), Old);
        if (isConfirmed)
        {
            acceptor.Step(new AppendBatches(new(1), Old.End, [], Old.EndOffset));
        }

        return Prepare(acceptor);
    }

    private static Promise Prepare(JournalAcceptor acceptor) =>
        (Promise)acceptor.Step(new Prepare(Epoch, new ProposerId(new NodeId(1), Guid.NewGuid()))).OfType<ReplyToProposer>().Single().Reply;

    private void Tick(int count)
    {
        for (var i = 0; i < count; i++)
        {
            proposer.Tick();
        }
    }
}
