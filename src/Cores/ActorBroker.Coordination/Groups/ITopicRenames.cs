using ActorBroker.Model;

namespace ActorBroker.Coordination.Groups;

/// <summary>The current names of deleted and undeleted topics. It is thread-safe.</summary>
internal interface ITopicRenames
{
    /// <summary>Gets an object that is replaced whenever a topic gets another name; null while no topic has had two names.</summary>
    object? Version { get; }

    /// <summary>Returns the topic of an offset that is stored under an outdated name; null if the name is current or unknown.</summary>
    (string Name, TopicId Id)? FindMoved(string name, CommittedOffset offset);

    bool Exists(string name);

    /// <summary>Returns whether a topic is deleted but can return, or has returned.</summary>
    bool HasHistory(TopicId id);
}
