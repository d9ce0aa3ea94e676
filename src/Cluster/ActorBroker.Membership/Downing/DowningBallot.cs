using Akka.Actor;

namespace ActorBroker.Membership.Downing;

/// <summary>Counts the votes on this node's request to down one member. The caller supplies the time.</summary>
/// <param name="voters">All voters of the metadata quorum, whether they are members or not.</param>
/// <param name="self">This node, which votes for its own request if it is a voter.</param>
internal sealed class DowningBallot(IReadOnlyCollection<Address> voters, Address self, TimeSpan openedAt)
{
    private static readonly TimeSpan VoteValidity = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan MinPollInterval = TimeSpan.FromMilliseconds(40);
    private static readonly TimeSpan MaxPollInterval = TimeSpan.FromMilliseconds(400);

    private readonly Dictionary<Address, (bool IsGranted, TimeSpan At)> votes = [];
    private TimeSpan pollAt;
    private TimeSpan? deniedSince;
    private TimeSpan? grantedSince;

    public void Record(Address voter, bool isGranted, TimeSpan now) => votes[voter] = (isGranted, now);

    /// <summary>Returns whether to ask the voters now. The interval grows while the ballot is open.</summary>
    public bool TryPoll(TimeSpan now)
    {
        if (now < pollAt)
        {
            return false;
        }

        pollAt = now + TimeSpan.FromTicks(Math.Clamp((now - openedAt).Ticks / 2, MinPollInterval.Ticks, MaxPollInterval.Ticks));
        return true;
    }

    public bool IsGranted(TimeSpan now) => IsMajority(voter => VoteOf(voter, now) == true);

    /// <summary>Returns how long the request has been granted without a break; null if it is not. Must be called regularly.</summary>
    public TimeSpan? GrantedFor(TimeSpan now) => now - (grantedSince = IsGranted(now) ? grantedSince ?? now : null);

    /// <summary>Returns how long a majority has been voting without granting the request. Must be called regularly.</summary>
    public TimeSpan DeniedFor(TimeSpan now)
    {
        deniedSince = !IsGranted(now) && IsMajority(voter => VoteOf(voter, now) is not null) ? deniedSince ?? now : null;
        return now - (deniedSince ?? now);
    }

    private bool? VoteOf(Address voter, TimeSpan now) =>
        voter == self ? true : votes.TryGetValue(voter, out var vote) && now - vote.At < VoteValidity ? vote.IsGranted : null;

    private bool IsMajority(Func<Address, bool> counts) => 2 * voters.Count(counts) > voters.Count;
}
