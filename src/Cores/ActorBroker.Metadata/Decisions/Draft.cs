using System.Collections.Immutable;
using ActorBroker.Model;

namespace ActorBroker.Metadata.Decisions;

/// <summary>A decision in the making: each event is applied at once, so that what is decided next stands on what was decided before.</summary>
/// <param name="now">The time of the command.</param>
internal sealed class Draft(ControllerState before, MonotonicTime now)
{
    private readonly ImmutableArray<MetadataEvent>.Builder events = ImmutableArray.CreateBuilder<MetadataEvent>();
    private ReplicaIndex? replicas = before.Replicas;

    public MonotonicTime Now => now;

    /// <summary>The cluster after the events so far.</summary>
    public ClusterImage Image { get; private set; } = before.Image;

    public BrokerSessions Sessions { get; set; } = before.Sessions;

    public BrokerSteadiness Steadiness { get; set; } = before.Steadiness;

    /// <inheritdoc cref="ControllerState.Mutations"/>
    public MutationBuckets Mutations { get; set; } = before.Mutations;

    public BalancerInputs Balancer { get; set; } = before.Balancer;

    public BrokerHealth Health { get; set; } = before.Health;

    /// <inheritdoc cref="ControllerState.HasElectedUncleanly"/>
    public bool HasElectedUncleanly { get; set; } = before.HasElectedUncleanly;

    /// <inheritdoc cref="ControllerState.HasAdoptedTopics"/>
    public bool HasAdoptedTopics { get; set; } = before.HasAdoptedTopics;

    /// <inheritdoc cref="ControllerReply.ThrottleTimeMs"/>
    public int ThrottleTimeMs { get; set; }

    /// <summary>Whether the cluster's metadata are at a <see cref="MetadataLevel"/>, or above.</summary>
    public bool Allows(short level) => Image.LevelOf(Feature.MetadataVersion) >= level;

    /// <exception cref="InvalidOperationException">The cluster's metadata are at a level that does not have such an event: whoever decides has to look first.</exception>
    public void Add(MetadataEvent? change)
    {
        if (change is not null)
        {
            if (!Allows(change.NeededLevel))
            {
                throw new InvalidOperationException($"{change} needs {Feature.MetadataVersion.Name} {change.NeededLevel}, and the cluster is at {Image.LevelOf(Feature.MetadataVersion)}");
            }

            events.Add(change);
            var after = Image.Apply(change);
            (replicas, Image) = (replicas?.After(Image, change, after), after);
        }
    }

    /// <inheritdoc cref="ReplicaIndex.Where"/>
    public List<(TopicImage Topic, PartitionImage Partition)> PartitionsOf(NodeId broker, Func<PartitionImage, bool> condition) =>
        (replicas = ReplicaIndex.Of(Image, replicas)).Where(broker, condition);

    public void AddRange(IEnumerable<MetadataEvent> changes)
    {
        foreach (var change in changes)
        {
            Add(change);
        }
    }

    /// <summary>Sets a setting, or removes it for null. Adds no event if it already has that value.</summary>
    public void SetConfig(ConfigResource resource, string name, string? value) =>
        Add(Image.ConfigOf(resource).GetValueOrDefault(name) == value ? null : new ConfigChanged(resource, name, value));

    public Decision Answer(ControllerReply reply) => new(
        events.DrainToImmutable(), ThrottleTimeMs > 0 ? reply with { ThrottleTimeMs = ThrottleTimeMs } : reply,
        new ControllerState(Image, Sessions, Steadiness)
        {
            Mutations = Mutations, Balancer = Balancer, Health = Health, Replicas = replicas, HasElectedUncleanly = HasElectedUncleanly,
            HasAdoptedTopics = HasAdoptedTopics,
        });
}
