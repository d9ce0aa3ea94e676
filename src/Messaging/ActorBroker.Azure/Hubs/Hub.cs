using System.Globalization;
using ActorBroker.Azure.Nodes;
using ActorBroker.Azure.Wire;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Queues.Topology;
using ActorBroker.Services.Runtime.State;

namespace ActorBroker.Azure.Hubs;

/// <summary>A Kafka topic, as one user's event hub. A topic that is recreated is another hub.</summary>
internal sealed class Hub
{
    /// <summary>The client id of all Kafka requests, to which quotas can refer.</summary>
    public const string ClientId = "actorbroker-event-hubs";

    private const string OutOfRange = "com.microsoft:argument-out-of-range";

    private Hub(LinkUser user, string topic, Guid topicId) => (User, Topic, TopicId) = (user, topic, topicId);

    public LinkUser User { get; }

    public string Topic { get; }

    public Guid TopicId { get; }

    /// <summary>Gets the client that the hubs of the user's connection share.</summary>
    public PartitionClient Client => User.Caller.Shared(CreateClient);

    /// <summary>Gets a client that bypasses ACLs and quotas.</summary>
    public PartitionClient NodeClient => User.Context.Self.Shared(CreateClient);

    /// <exception cref="QueueException">The topic has been deleted.</exception>
    public int PartitionCount =>
        User.Context.FindTopic(Topic) is { } topic && topic.TopicId == TopicId ? topic.PartitionCount : throw Missing(User, Topic);

    /// <summary>Finds the topic with a name, or else with that name in lower case, since Azure's names ignore case.</summary>
    /// <exception cref="ServiceException">The topic does not exist, or the user lacks the permission.</exception>
    public static Hub Open(LinkUser user, string name, AclOperation operation)
    {
        if (user.Caller.Admission is { HasEntityKey: true })
        {
            throw new QueueException(QueueError.AccessRefused, $"The key of a Service Bus entity does not open the event hub '{name}'.");
        }

        var topic = Resolve(user.Context, name) ?? name;
        user.Caller.Demand(operation, AclResourceType.Topic, topic);
        return new(user, topic, (user.Context.FindTopic(topic) ?? throw Missing(user, name)).TopicId);
    }

    /// <summary>Returns the name of a hub's topic, without checking permissions; null if it does not exist.</summary>
    public static string? Resolve(ServiceContext context, string name) =>
        context.FindTopic(name) is not null ? name
        : name.ToLowerInvariant() is var lower && context.FindTopic(lower) is not null ? lower
        : null;

    /// <summary>Throws if the topic has been deleted, or the user has lost the permission.</summary>
    public void Check(AclOperation operation)
    {
        User.Caller.Demand(operation, AclResourceType.Topic, Topic);
        _ = PartitionCount;
    }

    /// <exception cref="ConditionException">The hub does not have the partition.</exception>
    public TopicPartition ParsePartition(string? id) =>
        int.TryParse(id, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number < PartitionCount
            ? new(Topic, number)
            : throw new ConditionException(OutOfRange, $"Event hub '{Topic}' has the partitions 0 to {PartitionCount - 1}, not '{id}'.");

    /// <summary>A node that is stopping knows no topics. Its clients must retry.</summary>
    private static QueueException Missing(LinkUser user, string name) => user.Context.Node.Health is (false, var text)
        ? new(QueueError.Unavailable, $"The event hub '{name}' is unavailable: {text}")
        : QueueException.NoEntity(name);

    private PartitionClient CreateClient(Caller caller) => new(caller, ClientId, User.Context.Options.Queues.RequestTimeoutMs);
}
