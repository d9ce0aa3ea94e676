using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Budgets;
using ActorBroker.Model.Configs;
using ActorBroker.Model.Inventories;

namespace ActorBroker.Server;

/// <summary>Leases the memory of a broker's replicas for their creators, and refuses partitions that would not fit.</summary>
/// <remarks>It assumes that the replicas are spread evenly, and that the other brokers have as much memory as this one.</remarks>
internal sealed class PartitionMemory : IDisposable
{
    private const int ReplicaBytes = 14 << 10;
    private const string Anonymous = "ANONYMOUS";

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private readonly Lock gate = new();
    private readonly Broker broker;
    private readonly UserLeases leases;
    private readonly ITimer timer;
    private ClusterImage? counted;

    public PartitionMemory(Broker broker, MemoryBudget budget, TimeProvider time)
    {
        this.broker = broker;
        leases = new(budget, MemoryUse.Partitions);
        timer = time.CreateTimer(_ => Count(), null, TimeSpan.Zero, Interval);
    }

    /// <summary>Returns why a command's new partitions do not fit; null if they do, or if it has none.</summary>
    public string? Admit(ControllerCommand command)
    {
        if (command is not (CreateTopics or CreatePartitions))
        {
            return null;
        }

        var image = broker.Cluster.Image;
        lock (gate)
        {
            foreach (var (principal, bytes) in Sum(image, ListAdded(image, command)))
            {
                if (!leases.Fits(principal, bytes))
                {
                    Count();
                }

                if (leases.FindShortage(principal, bytes) is { } shortage)
                {
                    return $"The new partitions need {MemoryReport.Format(bytes)} on each broker: {shortage}.";
                }

                // The next count corrects this if the command fails.
                leases.Add(principal, bytes);
                counted = null;
            }
        }

        return null;
    }

    /// <summary>Returns whether deleted topics fit into the memory that the others leave. They never deny a new partition.</summary>
    public bool HasRoomFor(IEnumerable<TopicImage> deleted)
    {
        Count();
        var sum = Sum(broker.Cluster.Image, deleted.Select(static topic => ((string?)null, ReplicasOf(topic, topic.Partitions.Count))));
        return leases.Fits(MemoryBudget.Node, sum.Values.Sum());
    }

    public void Dispose()
    {
        timer.Dispose();
        leases.Release();
    }

    private static long ReplicasOf(TopicImage topic, int partitions) => (long)partitions * topic.Partitions[0].Replicas.Length;

    private static Dictionary<string, long> Sum(ClusterImage image, IEnumerable<(string? User, long Replicas)> topics) => topics
        .Where(static one => one.Replicas > 0)
        .GroupBy(static one => one.User is null ? MemoryBudget.Node : $"User:{one.User}", static one => one.Replicas)
        .ToDictionary(static same => same.Key, same => same.Sum() * ReplicaBytes / Math.Max(1, image.Brokers.Count));

    /// <summary>Without authentication, or before services.version 1, topics have no creators and count for the node.</summary>
    private static string? Recorded(ClusterImage image, string? user) =>
        image.LevelOf(Feature.ServicesVersion) < 1 || user == Anonymous ? null : user;

    /// <summary>The controller rejects larger requests with Kafka's own errors.</summary>
    private bool IsPlausible(int partitions) => partitions <= broker.Options.Topics.MaxPartitionsPerRequest;

    private IEnumerable<(string? User, long Replicas)> ListAdded(ClusterImage image, ControllerCommand command)
    {
        if (command is CreatePartitions grow)
        {
            return from more in grow.Topics
                   let topic = image.FindTopic(more.Topic)
                   where topic is not null && IsPlausible(more.Count - topic.Partitions.Count)
                   select (Recorded(image, image.CreatorOf(topic.Id)), ReplicasOf(topic, more.Count - topic.Partitions.Count));
        }

        var (create, defaults, services) = ((CreateTopics)command, broker.Options.Topics, Inventory.Of(broker.Options));
        return from topic in create.Topics
               let partitions = topic.Assignments.Count > 0 ? topic.Assignments.Count
                   : topic.Partitions > 0 ? topic.Partitions
                   : defaults.NumPartitions
               let factor = topic.ReplicationFactor > 0 ? topic.ReplicationFactor : Math.Max(3, (int)defaults.DefaultReplicationFactor)
               where image.FindTopic(topic.Name) is null && IsPlausible(partitions) && !TopicName.IsInternal(topic.Name)
               where services.FindOwned(topic.Name) is not { Match: InventoryMatch.Literal }
               let user = (create.MayAssignCreators ? topic.Configs.GetValueOrDefault(LimitEntries.Creator) : null) ?? create.Client?.User
               select (Recorded(image, user), (long)partitions * Math.Min(factor, image.Brokers.Count));
    }

    private void Count()
    {
        lock (gate)
        {
            var image = broker.Cluster.Image;
            if (!ReferenceEquals(image, counted))
            {
                counted = image;
                leases.Set(Sum(image, image.VisibleTopics.Where(static topic => topic.Partitions.Count > 0)
                    .Select(topic => (Recorded(image, image.CreatorOf(topic.Id)), ReplicasOf(topic, topic.Partitions.Count)))));
            }
        }
    }
}
