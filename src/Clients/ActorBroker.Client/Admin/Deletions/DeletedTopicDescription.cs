namespace ActorBroker.Client;

/// <summary>A deleted topic that can still be undeleted.</summary>
public sealed class DeletedTopicDescription
{
    internal DeletedTopicDescription(Model.DeletedTopicEntry entry)
    {
        Name = entry.Name;
        TopicId = entry.TopicId;
        Partitions = entry.Partitions;
        Brokers = entry.Brokers;
        OfflinePartitions = entry.OfflinePartitions;
        DeletedAt = DateTimeOffset.FromUnixTimeMilliseconds(entry.DeletedAtMs ?? 0);
        ExpiresAt = DateTimeOffset.FromUnixTimeMilliseconds(entry.ExpiresAtMs ?? 0);
    }

    /// <summary>Gets the topic's name at its deletion. Several deleted topics can have the same name.</summary>
    public string Name { get; }

    /// <summary>Gets the topic's id, which it retains when it returns.</summary>
    public Guid TopicId { get; }

    /// <summary>Gets the number of partitions.</summary>
    public int Partitions { get; }

    /// <summary>Gets the ids of the brokers that store its replicas.</summary>
    public IReadOnlyList<int> Brokers { get; }

    /// <summary>Gets the partitions of which no complete copy is online.</summary>
    public IReadOnlyList<int> OfflinePartitions { get; }

    /// <summary>Gets the time of the deletion.</summary>
    public DateTimeOffset DeletedAt { get; }

    /// <summary>Gets the time at which the topic is destroyed, unless a broker needs its space or memory earlier.</summary>
    public DateTimeOffset ExpiresAt { get; }
}
