using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActorBroker.WebConsole.Reassignments;

/// <summary>A partition.</summary>
public sealed record NamedPartition(string Topic, int Partition);

/// <param name="Topics">Null for all topics.</param>
/// <param name="Brokers">Those that are to have them; null or empty for all brokers.</param>
public sealed record PlanBody(IReadOnlyList<string>? Topics = null, IReadOnlyList<int>? Brokers = null);

/// <param name="Bytes">What is copied between brokers for it.</param>
public sealed record Plan(IReadOnlyList<PlannedMove> Moves, long Bytes);

/// <param name="To">The preferred leader first.</param>
/// <param name="Bytes">What is copied between brokers for it; 0 when only the preferred leader changes.</param>
public sealed record PlannedMove(string Topic, int Partition, IReadOnlyList<int> From, IReadOnlyList<int> To, long Bytes);

/// <param name="Throttle">What each broker sends and receives at most for it, in bytes a second; null for no limit.</param>
public sealed record MovesBody(IReadOnlyList<WantedMove> Moves, long? Throttle = null);

public sealed record WantedMove(string Topic, int Partition, IReadOnlyList<int> To);

/// <param name="DoneBytes">Null where the user may not see sizes.</param>
public sealed record ReassignmentRow(string Topic, int Partition, IReadOnlyList<int> Replicas, IReadOnlyList<int> Adding, IReadOnlyList<int> Removing, long? DoneBytes, long? TotalBytes);

/// <param name="Partitions">Null for all.</param>
public sealed record PartitionsBody(IReadOnlyList<NamedPartition>? Partitions = null);

/// <param name="Error">Null when it was done.</param>
public sealed record PartitionResult(string Topic, int Partition, string? Error);

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(PlanBody))]
[JsonSerializable(typeof(Plan))]
[JsonSerializable(typeof(MovesBody))]
[JsonSerializable(typeof(IReadOnlyList<ReassignmentRow>))]
[JsonSerializable(typeof(PartitionsBody))]
[JsonSerializable(typeof(IReadOnlyList<PartitionResult>))]
internal sealed partial class ReassignmentJson : JsonSerializerContext;
