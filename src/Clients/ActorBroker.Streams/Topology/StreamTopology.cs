namespace ActorBroker.Streams;

/// <summary>An immutable graph of sources, processors, stores and sinks, which any number of instances can run.</summary>
public sealed class StreamTopology
{
    internal StreamTopology(
        IReadOnlyList<SubtopologyDefinition> subtopologies,
        IReadOnlyList<SubtopologyDefinition> globalSubtopologies,
        IReadOnlyList<RepartitionTopicDefinition> repartitionTopics,
        SerdeRegistry serdes)
    {
        (Subtopologies, GlobalSubtopologies, RepartitionTopics, Serdes) = (subtopologies, globalSubtopologies, repartitionTopics, serdes);
        Stores = subtopologies.Concat(globalSubtopologies).SelectMany(static part => part.Stores).ToDictionary(static store => store.Name);
    }

    /// <summary>Gets the subtopologies that have tasks. Their ids have gaps where global tables are.</summary>
    internal IReadOnlyList<SubtopologyDefinition> Subtopologies { get; }

    /// <summary>Gets the global tables: each has one source topic, and one key-value store without a changelog.</summary>
    internal IReadOnlyList<SubtopologyDefinition> GlobalSubtopologies { get; }

    internal IReadOnlyList<RepartitionTopicDefinition> RepartitionTopics { get; }

    internal IReadOnlyDictionary<string, StoreDefinition> Stores { get; }

    internal SerdeRegistry Serdes { get; }

    /// <summary>Returns the topology as text, in the format of Kafka Streams.</summary>
    public string Describe() => TopologyRenderer.Text(this);

    /// <summary>Returns the topology as a Mermaid flowchart.</summary>
    public string ToMermaid() => TopologyRenderer.Mermaid(this);

    /// <inheritdoc cref="Describe"/>
    public override string ToString() => Describe();
}
