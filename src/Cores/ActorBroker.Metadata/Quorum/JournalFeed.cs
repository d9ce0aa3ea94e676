using System.Collections.Immutable;
using ActorBroker.Model;

namespace ActorBroker.Metadata.Quorum;

/// <summary>Brings the proposer's journal to the acceptors, each at its own pace, and knows how far each is.</summary>
internal sealed class JournalFeed(ProposerTerm term)
{
    private readonly SortedDictionary<NodeId, Follower> followers = [];

    /// <inheritdoc cref="JournalProposer.IsQuiet"/>
    public bool IsQuiet { get; set; }

    public Follower? Find(NodeId node) => followers.GetValueOrDefault(node);

    public void Clear() => followers.Clear();

    /// <summary>Begins to feed an acceptor.</summary>
    /// <param name="known">Up to where its journal agrees with the proposer's.</param>
    public void Begin(JournalReplica replica, Offset known)
    {
        var follower = new Follower(replica, known) { LastReplyTick = term.Tick };
        followers[replica.Node] = follower;
        Feed(follower);
    }

    /// <summary>An acceptor was heard of.</summary>
    public void NoteReply(JournalReplica from)
    {
        if (!followers.TryGetValue(from.Node, out var follower))
        {
            return;
        }

        follower.LastReplyTick = term.Tick;
        if (follower.Replica != from)
        {
            // Another disk: what the old one acknowledged, this one does not have.
            follower.Replica = from;
            follower.Match = Offset.Unknown;
        }
    }

    /// <summary>Notes what an acceptor has on disk.</summary>
    public void Accept(Follower follower, Offset end)
    {
        follower.Accept(end, term.Journal.EndOffset);
        if (follower.Match >= term.Journal.EndOffset)
        {
            follower.LastCaughtUpTick = term.Tick;
        }
    }

    /// <summary>A snapshot could not be sent; it is tried again with the next tick.</summary>
    public void OnSnapshotFailed(NodeId to)
    {
        if (followers.TryGetValue(to, out var follower) && follower.Mode == FeedMode.Snapshot)
        {
            follower.Resend();
            follower.InFlight = 1;
            follower.LastSentTick = term.Tick;
        }
    }

    /// <summary>Up to where a majority of the voters has the journal on disk.</summary>
    public Offset HeldByMajority(VoterSet voters) =>
        voters.Voters.Select(voter => FindVoter(voter)?.Match ?? Offset.Unknown).OrderDescending().ElementAt(voters.Majority - 1);

    /// <summary>Returns the number of voters that have the journal on disk up to an offset.</summary>
    public int CountHolders(VoterSet voters, Offset end) => voters.Voters.Count(voter => FindVoter(voter)?.Match >= end);

    /// <summary>Whether a majority of the voters was heard of lately.</summary>
    public bool HearsMajority(VoterSet voters) =>
        voters.Voters.Count(voter => FindVoter(voter) is { } follower && term.Tick - follower.LastReplyTick < term.Options.MajorityTimeoutTicks) >= voters.Majority;

    public void FeedAll()
    {
        foreach (var follower in followers.Values)
        {
            Feed(follower);
        }
    }

    public void Feed(Follower follower)
    {
        if (follower.Mode == FeedMode.Snapshot)
        {
            return;
        }

        if (follower.Next < term.Journal.Start.Offset)
        {
            follower.Mode = FeedMode.Snapshot;
            follower.LastSentTick = term.Tick;
            term.Effects.Add(new SendSnapshot(follower.Replica.Node, term.Journal.Start));
            return;
        }

        var isNews = follower.Next < term.Journal.EndOffset || follower.Match == Offset.Unknown;
        if (isNews && follower.InFlight < (follower.Mode == FeedMode.Probing ? 1 : term.Options.MaxInFlight))
        {
            Send(follower);
        }
    }

    /// <summary>What was lost is sent again, and idle acceptors hear of the committed offset.</summary>
    public void Tick()
    {
        foreach (var follower in followers.Values)
        {
            Tick(follower);
        }
    }

    /// <summary>All that are fed, and the voters that are not.</summary>
    public ImmutableArray<ReplicaProgress> Describe() =>
    [
        .. followers.Values.Select(follower => new ReplicaProgress(
            follower.Replica, term.Journal.Voters?.Contains(follower.Replica) ?? false, follower.Match, follower.LastReplyTick, follower.LastCaughtUpTick)),
        .. (term.Journal.Voters?.Voters ?? []).Where(voter => !followers.ContainsKey(voter.Node))
            .Select(voter => new ReplicaProgress(voter, true, Offset.Unknown, 0, 0)),
    ];

    /// <summary>A voter that is fed, with the disk that it votes with.</summary>
    private Follower? FindVoter(JournalReplica voter) => followers.TryGetValue(voter.Node, out var follower) && follower.Replica == voter ? follower : null;

    private void Tick(Follower follower)
    {
        if (follower.Mode == FeedMode.Snapshot)
        {
            return;
        }

        if (follower.InFlight > 0)
        {
            if (term.Tick - Math.Max(follower.LastReplyTick, follower.LastSentTick) >= term.Options.ResendTicks)
            {
                follower.Resend();
                Feed(follower);
            }
        }
        else if (term.Tick - follower.LastSentTick >= HeartbeatTicksOf(follower) && follower.Next >= term.Journal.Start.Offset)
        {
            Send(follower);
        }
    }

    private int HeartbeatTicksOf(Follower follower) =>
        IsQuiet && follower.Match == term.Journal.EndOffset && follower.SentCommitted == term.Journal.EndOffset
            ? term.Options.QuietHeartbeatTicks
            : term.Options.HeartbeatTicks;

    private void Send(Follower follower)
    {
        follower.SentCommitted = term.Committed;
        term.Effects.Add(new SendBatches(follower.Replica.Node, term.Journal.PositionAt(follower.Next), term.Journal.EndOffset, term.Committed));
        follower.InFlight++;
        follower.LastSentTick = term.Tick;
        if (follower.Mode == FeedMode.Streaming)
        {
            follower.Next = term.Journal.EndOffset;
        }
    }
}
