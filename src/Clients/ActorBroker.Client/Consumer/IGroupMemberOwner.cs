using ActorBroker.Model;

namespace ActorBroker.Client;

/// <summary>What a member does around a change of its partitions.</summary>
internal interface IGroupMemberOwner
{
    /// <summary>The partitions that are read now.</summary>
    IReadOnlyList<TopicPartition> Assigned { get; }

    Task AssignAsync(IReadOnlyList<TopicPartition> added, CancellationToken cancellation);

    /// <summary>Completes when the application processes no record of the partitions. They must be revoked or lost next.</summary>
    Task WaitUntilReleasedAsync(IReadOnlyList<TopicPartition> removed, CancellationToken cancellation) => Task.CompletedTask;

    /// <summary>Stops reading partitions that go to other members, and commits where that is automatic.</summary>
    Task RevokeAsync(IReadOnlyList<TopicPartition> removed, CancellationToken cancellation);

    /// <summary>Stops reading partitions that other members may have already.</summary>
    Task LoseAsync(IReadOnlyList<TopicPartition> removed, CancellationToken cancellation);

    /// <summary>An error that no retry can mend.</summary>
    void Fail(KafkaException failure);

    /// <summary>How long the user has not asked for records; zero while it waits for some.</summary>
    TimeSpan SinceLastPoll { get; }
}
