using ActorBroker.Model;

namespace ActorBroker.Backup.Restoring;

/// <summary>A method of writing the records of a backup. Every step can be repeated after an interruption.</summary>
internal interface IRecordRestore
{
    /// <summary>Checks that each existing topic is unused, or was left by an interrupted restore of the same records.</summary>
    Task CheckAsync(IReadOnlyList<TopicRestore> topics, CancellationToken cancellation);

    /// <summary>Returns whether the topic may have another value for a setting while it is loaded.</summary>
    bool IsTemporary(string setting);

    /// <summary>Creates the topics and writes their records.</summary>
    Task LoadAsync(IReadOnlyList<TopicRestore> topics, CancellationToken cancellation);

    /// <summary>Returns the offset at which a group continues in a loaded partition.</summary>
    long Translate(TopicPartition partition, SavedGroupOffset offset);

    /// <summary>Makes loaded topics ready for clients.</summary>
    Task FinishAsync(IReadOnlyList<TopicRestore> topics, CancellationToken cancellation);
}
