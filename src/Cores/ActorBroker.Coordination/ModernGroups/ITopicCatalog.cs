using ActorBroker.Model;

namespace ActorBroker.Coordination.ModernGroups;

/// <summary>The topics of the cluster as groups see them, always the latest. Safe for any thread.</summary>
public interface ITopicCatalog
{
    /// <summary>Grows whenever something about topics may have changed.</summary>
    long Version { get; }

    /// <summary>The version in which topics were created or deleted last.</summary>
    long NamesVersion { get; }

    /// <summary>Null when there is none.</summary>
    CatalogTopic? Find(string name);

    /// <inheritdoc cref="Find(string)"/>
    CatalogTopic? Find(TopicId id);

    /// <summary>Returns whether a topic is deleted but can return. <see cref="Find(TopicId)"/> does not find it.</summary>
    bool CanReturn(TopicId id) => false;

    /// <summary>A number that differs when the topics do, or their partitions, or the racks of their replicas (KIP-1101); 0 for no topics.</summary>
    long HashOf(IEnumerable<CatalogTopic> topics);
}

/// <summary>A topic as far as it matters for assignments.</summary>
public sealed record CatalogTopic(TopicId Id, string Name, int PartitionCount);
