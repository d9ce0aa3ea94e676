using ActorBroker.Model;

namespace ActorBroker.FaultHarness;

/// <summary>Moves the leaders and replicas of a cluster of three nodes, including those of the coordinators.</summary>
internal static class PartitionEvents
{
    public static readonly string[] StateTopics = ["__consumer_offsets", "__transaction_state", "__share_group_state"];

    /// <summary>Gives every node leaders and coordinators again, so that the next fault affects every client.</summary>
    [Event("elect")]
    public static Task ElectAsync(Run run, ProcessCluster cluster) =>
        run.Steps.AwaitAsync("elect the preferred leaders", () => ElectPreferredAsync(cluster));

    /// <summary>A third of the partitions lose a replica, get it back, and get another leader.</summary>
    [Event("move-partitions")]
    public static async Task MovePartitionsAsync(Run run, ProcessCluster cluster)
    {
        var all = Shuffle(run, cluster.View.FindLeaders().Keys);
        var moving = all[..(all.Length / 3)];
        await run.Steps.AwaitAsync($"move {moving.Length} partitions", async () =>
        {
            foreach (var replicas in new[] { 2, 3 })
            {
                await ReassignAsync(cluster, moving, _ => Shuffle(run, cluster.Nodes.Ids)[..replicas]);
                await run.Steps.AwaitProgressAsync("a reassignment");
                await Task.Delay(run.Random.Next(500, 3_000));
            }
        });
        await ElectAsync(run, cluster);
    }

    /// <summary>Cuts off a node that leads one state topic and nothing else, so that clients have no other reason to leave it.</summary>
    [Event("cut-coordinator")]
    public static async Task CutCoordinatorAsync(Run run, ProcessCluster cluster)
    {
        var partitions = cluster.View.FindLeaders().Keys;
        var topic = Shuffle(run, StateTopics.Intersect(partitions.Select(static partition => partition.Topic)))[0];
        var node = 1 + run.Random.Next(cluster.Nodes.Count);
        var others = cluster.Nodes.Ids.Except([node]);
        await run.Steps.AwaitAsync($"make node {node} the leader of {topic}", async () =>
        {
            await ReassignAsync(
                cluster, partitions, one => one.Topic == topic ? [node, .. Shuffle(run, others)] : [.. Shuffle(run, others), node]);
            await ElectPreferredAsync(cluster);
        });

        // The clients find their new coordinators.
        await Task.Delay(run.Random.Next(1_000, 2_000));
        await NodeEvents.CutAsync(run, cluster, $"{node}", seconds: 3);
    }

    public static Task ElectPreferredAsync(ProcessCluster cluster) => Nodes.Await("the preferred leaders are elected", async () =>
    {
        await using var admin = cluster.Nodes.CreateAdmin();
        await admin.Partitions.ElectLeadersAsync(null);
        return true;
    });

    private static Task ReassignAsync(ProcessCluster cluster, IEnumerable<TopicPartition> partitions, Func<TopicPartition, int[]> choose)
    {
        var replicas = partitions.ToDictionary(static partition => partition, IReadOnlyList<int>? (partition) => choose(partition));
        return Nodes.Await("the reassignment is accepted", async () =>
        {
            await using var admin = cluster.Nodes.CreateAdmin();
            foreach (var result in await admin.Partitions.ReassignAsync(replicas))
            {
                result.ThrowIfFailed();
            }

            return true;
        });
    }

    private static T[] Shuffle<T>(Run run, IEnumerable<T> items)
    {
        T[] shuffled = [.. items];
        run.Random.Shuffle(shuffled);
        return shuffled;
    }
}
