namespace ActorBroker.Client;

/// <summary>The processors of a Kafka Streams application, as the application reported them (KIP-1331).</summary>
/// <param name="Subtopologies">The parts of the topology that run as tasks.</param>
/// <param name="GlobalStores">The stores that every instance maintains in full.</param>
public sealed record TopologyDescription(
    IReadOnlyList<SubtopologyDescription> Subtopologies, IReadOnlyList<GlobalStoreDescription> GlobalStores);

/// <summary>A connected part of a topology.</summary>
public sealed record SubtopologyDescription(string Id, IReadOnlyList<TopologyNode> Nodes);

/// <summary>The source and the processor that update a global store.</summary>
public sealed record GlobalStoreDescription(TopologyNode Source, TopologyNode Processor);

/// <summary>A step of a topology.</summary>
/// <param name="Name">The name, which is unique in the topology.</param>
/// <param name="Type"><c>source</c>, <c>processor</c> or <c>sink</c>; <c>unknown</c> for a type that this client predates.</param>
/// <param name="Topics">The topics that a source reads or a sink writes. Empty if a sink chooses the topic for each record.</param>
/// <param name="Stores">The state stores of a processor.</param>
/// <param name="Successors">The names of the nodes that receive its records.</param>
/// <param name="Predecessors">The names of the nodes that send it records.</param>
public sealed record TopologyNode(
    string Name,
    string Type,
    IReadOnlyList<string> Topics,
    IReadOnlyList<string> Stores,
    IReadOnlyList<string> Successors,
    IReadOnlyList<string> Predecessors);
