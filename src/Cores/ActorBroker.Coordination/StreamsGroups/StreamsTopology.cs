namespace ActorBroker.Coordination.StreamsGroups;

/// <summary>What an application of Kafka Streams reads, keeps and writes (KIP-1071), as its first member told it.</summary>
/// <param name="Epoch">Grows with each version of the application.</param>
public sealed record StreamsTopology(int Epoch, ValueList<Subtopology> Subtopologies)
{
    /// <summary>All topics that members need, sorted, each once.</summary>
    public IEnumerable<string> RequiredTopics => Subtopologies
        .SelectMany(static part => part.Sources.Concat(part.ChangelogTopics.Select(static topic => topic.Name)))
        .Distinct().Order(StringComparer.Ordinal);

    /// <summary>The part that reads a topic; null for none.</summary>
    public Subtopology? ReaderOf(string topic) => Subtopologies.FirstOrDefault(part => part.Sources.Contains(topic));
}

/// <summary>A part of a topology whose topics are processed together. Each of their partitions gives a task.</summary>
/// <param name="SourceTopics">Topics from outside of the application.</param>
/// <param name="SourceExpressions">Regular expressions for such topics. They are kept for the record only: no member can bring any yet.</param>
/// <param name="ChangelogTopics">In which the part keeps its state; none for one without state.</param>
/// <param name="RepartitionSinks">Topics inside of the application that it writes to.</param>
/// <param name="RepartitionSources">Topics inside of the application that it reads.</param>
/// <param name="CopartitionGroups">Sources that must have as many partitions as each other.</param>
public sealed record Subtopology(
    string Id,
    ValueList<string> SourceTopics,
    ValueList<string> SourceExpressions,
    ValueList<StreamsTopic> ChangelogTopics,
    ValueList<string> RepartitionSinks,
    ValueList<StreamsTopic> RepartitionSources,
    ValueList<CopartitionGroup> CopartitionGroups)
{
    /// <summary>The names of all topics that it reads.</summary>
    public IEnumerable<string> Sources => SourceTopics.Concat(RepartitionSources.Select(static topic => topic.Name));
}

/// <summary>A topic that belongs to the application, and is made for it.</summary>
/// <param name="Partitions">0 where it follows from the topology.</param>
/// <param name="ReplicationFactor">0 for the broker's default.</param>
public sealed record StreamsTopic(string Name, int Partitions, short ReplicationFactor, ValueList<KeyValuePair<string, string>> Configs);

/// <summary>Places in the lists of a part's sources.</summary>
public sealed record CopartitionGroup(ValueList<short> SourceTopics, ValueList<short> SourceExpressions, ValueList<short> RepartitionSources);
