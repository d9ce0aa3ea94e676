namespace ActorBroker.Membership.Downing;

/// <summary>What a node does about a member that it misses.</summary>
internal enum Reaction
{
    None,

    /// <summary>The voters blame the member, so its leaders move. It keeps its membership, its logs and its clients.</summary>
    Suspect,

    Remove,

    /// <summary>The voters keep blaming this node instead, and membership cannot change until one of the two is gone.</summary>
    Leave,
}

/// <summary>Lets a reaction grow with its evidence. The caller supplies the time.</summary>
/// <param name="RemovalTimeout">The silence after which a member is removed.</param>
/// <param name="DenialTimeout">How much longer the voters may deny a request before this node leaves instead.</param>
internal sealed record RemovalRule(TimeSpan RemovalTimeout, TimeSpan DenialTimeout)
{
    /// <summary>
    /// Gets how long the voters must have blamed the same member. The links of a node that returns recover one after another, and the last
    /// of them looks like a cut between two healthy nodes.
    /// </summary>
    private TimeSpan MinConsensus => (RemovalTimeout / 2) - TimeSpan.FromSeconds(1);

    /// <param name="silence">Null if the member's process has ended.</param>
    public Reaction Decide(DowningBallot ballot, TimeSpan? silence, TimeSpan now) => (ballot.GrantedFor(now), ballot.DeniedFor(now)) switch
    {
        ({ } granted, _) => silence is null || (silence >= RemovalTimeout && granted >= MinConsensus) ? Reaction.Remove : Reaction.Suspect,
        (_, var denied) when denied >= DenialTimeout && !(silence < RemovalTimeout + DenialTimeout) => Reaction.Leave,
        _ => Reaction.None,
    };
}
