using ActorBroker.Faults.Machine;
using ActorBroker.Model;

namespace ActorBroker.Faults.Brokers;

/// <summary>What else happens to brokers that coordinate something, beside all that others must stand.</summary>
internal static class CoordinatorFaults
{
    private static readonly TimeSpan Patient = TimeSpan.FromSeconds(60);

    /// <param name="stateTopics">Where the coordinators are that are meant: the leaders of these topics.</param>
    public static IReadOnlyList<BrokerFault> Of(params string[] stateTopics) =>
    [
        new("kill-coordinator", false, context => BrokerFaults.Kill(context, Coordinator(context, stateTopics))),
        new("pause-coordinator", false, context => BrokerFaults.Pause(context, Coordinator(context, stateTopics))),
        new("cut-coordinator", true, context => CutOffCoordinators(context, stateTopics[context.Random.Next(stateTopics.Length)])),
        new("move-partitions", false, MovePartitions),
        new("lose-tail", false, LoseTail),
    ];

    /// <summary>The leader of some partition of one of the topics.</summary>
    private static int Coordinator(FaultContext context, string[] stateTopics)
    {
        var topic = stateTopics[context.Random.Next(stateTopics.Length)];
        List<int> leaders = [];
        Patience.Await($"{topic} has leaders", Patient, () =>
            (leaders = [.. ClusterView.Leaders(context.Cluster).Where(leader => leader.Key.Topic == topic).Select(static leader => leader.Value)]).Count > 0);
        return leaders[context.Random.Next(leaders.Count)];
    }

    /// <summary>One node leads all of a topic and nothing else, and is cut off from the others. So clients have no other reason to leave it, and go on working meanwhile.</summary>
    private static string CutOffCoordinators(FaultContext context, string stateTopic)
    {
        var node = context.Cluster.Ids.ElementAt(context.Random.Next(context.Cluster.Size));
        var others = context.Others(node).ToArray();
        var partitions = ClusterView.Leaders(context.Cluster).Keys.ToList();
        foreach (var partition in partitions)
        {
            context.Random.Shuffle(others);
            int[] replicas = partition.Topic == stateTopic ? [node, .. others] : [.. others, node];
            Try($"{partition} prefers another leader", () => ControllerCalls.Reassign(context.Cluster.EndPoints[1], partition.Topic, partition.Partition, replicas));
        }

        ElectPreferred(context, partitions);
        context.Load.AwaitProgress();
        context.Last(1_000, 2_000); // clients find the coordinators
        return $"{BrokerFaults.CutOff(context, node)}, which led {stateTopic}";
    }

    private static void ElectPreferred(FaultContext context, IEnumerable<TopicPartition> partitions)
    {
        foreach (var topic in partitions.GroupBy(static partition => partition.Topic))
        {
            Try($"{topic.Key} has its preferred leaders", () => ControllerCalls.ElectPreferred(context.Cluster.EndPoints[1], topic.Key, topic.Max(static partition => partition.Partition) + 1));
        }
    }

    /// <summary>Some partitions, those of coordinators among them, lose a replica, get it back, and another leader, while they are written.</summary>
    private static string MovePartitions(FaultContext context)
    {
        var partitions = ClusterView.Leaders(context.Cluster).Keys.ToArray();
        context.Random.Shuffle(partitions);
        var moving = partitions.Take(partitions.Length / 3).ToList();
        foreach (var replicas in new[] { 2, 3 })
        {
            foreach (var partition in moving)
            {
                var nodes = context.Cluster.Ids.ToArray();
                context.Random.Shuffle(nodes);
                Try($"{partition} gets other replicas", () => ControllerCalls.Reassign(context.Cluster.EndPoints[1], partition.Topic, partition.Partition, nodes.Take(replicas)));
            }

            context.Load.AwaitProgress();
            context.Last(500, 3_000);
        }

        context.Load.AwaitWhole("partitions were moved");
        ElectPreferred(context, moving);
        context.Load.AwaitProgress();
        return $"{moving.Count} partitions, {moving.Count(static partition => IsInternal(partition))} of them of coordinators";
    }

    /// <summary>A node loses its power, and with it a part of what it had not flushed.</summary>
    private static string LoseTail(FaultContext context)
    {
        var node = context.Cluster.Ids.ElementAt(context.Random.Next(context.Cluster.Size));
        context.Cluster[node].Kill();
        var lost = UnflushedTails.Cut(context.Cluster.DataOf(node), context.Random);
        context.Last(0, 3_000);
        context.Cluster[node].Start();
        return $"node {node}, {lost}";
    }

    private static bool IsInternal(TopicPartition partition) => partition.Topic.StartsWith("__", StringComparison.Ordinal);

    private static void Try(string what, Action action)
    {
        var last = "";
        Patience.Await(what, Patient, () =>
        {
            try
            {
                action();
                return true;
            }
            catch (IOException error)
            {
                last = error.Message;
                return false;
            }
        }, () => last);
    }
}
