namespace ActorBroker.FaultHarness;

/// <summary>Finds the nodes that an event's argument names: ids or roles, joined by <c>+</c>, or <c>all</c>.</summary>
internal static class Roles
{
    /// <summary>Chooses a different node for each role, at random if several have it.</summary>
    /// <param name="taken">Nodes that must not be chosen.</param>
    public static async Task<int[]> ChooseAsync(Run run, ProcessCluster cluster, string roles, params int[] taken)
    {
        if (roles == "all")
        {
            return [.. cluster.Nodes.Ids.Except(taken)];
        }

        List<int> chosen = [];
        foreach (var role in roles.Split('+'))
        {
            int[] candidates = [];
            await Nodes.Await($"a node has the role '{role}'", async () =>
            {
                candidates = [.. (await FindAsync(cluster, role)).Except(taken).Except(chosen).Order()];
                if (candidates is [] && role == "leader")
                {
                    await PartitionEvents.ElectPreferredAsync(cluster);
                }

                return candidates is not [];
            });
            chosen.Add(candidates[run.Random.Next(candidates.Length)]);
        }

        return [.. chosen];
    }

    private static async Task<IEnumerable<int>> FindAsync(ProcessCluster cluster, string role) => role switch
    {
        "any" => cluster.Nodes.Ids,
        "controller" => [await cluster.FindControllerAsync()],
        "voter" => cluster.Voters.Except([await cluster.FindControllerAsync()]),
        "first-voter" => (await FindAsync(cluster, "voter")).Take(1),
        "last-voter" => (await FindAsync(cluster, "voter")).TakeLast(1),
        "broker" => cluster.Nodes.Ids.Except(cluster.Voters),
        "leader" => LeadersOf(cluster, static topic => topic is not ['_', ..]),
        "coordinator" => LeadersOf(cluster, static topic => PartitionEvents.StateTopics.Contains(topic)),
        "registry" => LeadersOf(cluster, static topic => topic == "_schemas"),
        "non-registry" => cluster.Nodes.Ids.Except(await FindAsync(cluster, "registry")),
        _ => int.TryParse(role, out var id) ? [id] : throw new ArgumentException($"'{role}' is not a node's id or role."),
    };

    private static IEnumerable<int> LeadersOf(ProcessCluster cluster, Func<string, bool> isMeant) =>
        cluster.View.FindLeaders().Where(leader => isMeant(leader.Key.Topic)).Select(static leader => leader.Value);
}
