using System.Text.Json.Serialization;

namespace ActorBroker.Model;

/// <summary>The operations of the SteerGroup API. Their names are part of the wire format (docs/formats/steering.md).</summary>
[JsonConverter(typeof(JsonStringEnumConverter<SteeringAction>))]
internal enum SteeringAction
{
    Describe,
    Pause,

    /// <summary>Also cancels a move of any of the partitions.</summary>
    Resume,

    /// <summary>Stores a move, which pauses its partitions.</summary>
    Begin,

    /// <summary>Commits a move's offsets and resumes its partitions, in one write.</summary>
    Apply,

    /// <summary>Forgets a move, whether or not it was applied.</summary>
    Finish,
}

/// <param name="Partitions">What to pause or resume, and what the status is about.</param>
internal sealed record SteeringArguments(string Group, SteeringAction Action, PartitionSelection Partitions, PendingMove? Move = null);

/// <summary>The state of a group after a <see cref="SteeringAction"/>.</summary>
internal sealed record SteeringStatus
{
    /// <summary>Gets the broker to ask instead. The other properties are then unset.</summary>
    public int? Coordinator { get; init; }

    /// <summary>Gets the stored state; null if nothing is paused or pending.</summary>
    public GroupSteering? Steering { get; init; }

    /// <summary>Gets whether the leaders of the partitions enforce the pause, as for share groups and queues.</summary>
    public bool IsShared { get; init; }

    /// <summary>Gets why the group cannot be steered; null if it can.</summary>
    public string? Obstacle { get; init; }

    /// <summary>Gets what may still commit an offset of the partitions; null once nothing can.</summary>
    public string? ReleaseBlocker { get; init; }

    /// <summary>Gets whether the members have those of the partitions that are neither paused nor unsubscribed.</summary>
    public bool IsAssigned { get; init; }

    /// <summary>Gets the committed offsets of the partitions.</summary>
    public IReadOnlyList<PendingOffset> Committed { get => field ?? []; init; }
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(SteeringArguments))]
[JsonSerializable(typeof(SteeringStatus))]
internal sealed partial class SteeringJson : JsonSerializerContext;
