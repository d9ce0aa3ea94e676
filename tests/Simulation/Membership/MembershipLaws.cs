namespace Simulation.Membership;

/// <summary>Judges the outcome of the world's current pattern of cuts.</summary>
internal sealed class MembershipLaws
{
    private readonly MembershipWorld world;
    private readonly List<MemberSim> running;

    /// <summary>The majorities of the voters whose nodes all reach each other.</summary>
    private readonly List<List<MemberSim>> majorities;

    public MembershipLaws(MembershipWorld world)
    {
        this.world = world;
        running = world.Nodes.FindAll(static node => node.IsRunning);
        var voters = running.FindAll(node => world.Voters!.Find(node.Id) is not null);
        majorities =
        [
            .. from mask in Enumerable.Range(0, 1 << voters.Count)
               let subset = voters.Where((_, bit) => (mask >> bit) % 2 == 1).ToList()
               where subset.Count >= world.Voters!.Majority && subset.TrueForAll(node => Reaches(subset, node))
               select subset,
        ];
    }

    public bool HasConnectedMajority => majorities.Count > 0;

    /// <summary>
    /// Returns whether the nodes could have been removed in an order in which each is either not reached by a connected majority, or has
    /// at least as many broken links to the remaining nodes as any node that stays.
    /// </summary>
    public bool AreFair(IReadOnlyCollection<MemberSim> removed) => AreFair([.. removed], [.. running.Except(removed)]);

    private bool AreFair(List<MemberSim> pending, List<MemberSim> staying)
    {
        var worst = staying.Select(CountBroken).Append(1).Max();
        return pending is [] || staying is [] || pending.Exists(node =>
            (CountBroken(node) >= worst || !majorities.Exists(majority => Reaches(majority, node)))
            && AreFair([.. pending.Except([node])], staying));

        int CountBroken(MemberSim node) => pending.Concat(staying).Count(other => world.IsCut(node, other));
    }

    private bool Reaches(List<MemberSim> voters, MemberSim node) => voters.TrueForAll(voter => world.AreConnected(voter, node));
}
