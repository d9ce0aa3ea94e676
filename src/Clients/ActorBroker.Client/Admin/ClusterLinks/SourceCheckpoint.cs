using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActorBroker.Client;

/// <summary>The offsets of the services' groups at a link's source, between two readings of its end offsets.</summary>
/// <param name="Topics">The topics that the link selects. One that the source did not have yet is omitted.</param>
/// <param name="GroupPattern">The link's pattern for the groups whose offsets it copies.</param>
/// <param name="IsSourceDormant">Whether the source's services were stopped, because a reversal had made their topics read-only.</param>
internal sealed record SourceCheckpoint(
    Dictionary<string, CheckpointTopic> Topics, Dictionary<string, CheckpointGroup> Groups, string GroupPattern, bool IsSourceDormant);

/// <summary>The end offsets by partition, before and after the groups were read. If unknown, they are 0 and the largest offset.</summary>
internal sealed record CheckpointTopic(long[] Before, long[] After);

/// <param name="IsStable">Whether no transaction had offsets pending.</param>
internal sealed record CheckpointGroup(CheckpointOffset[] Offsets, bool IsStable);

internal sealed record CheckpointOffset(string Topic, int Partition, long Offset, string Metadata);

/// <summary>The proof that a service has taken over after a switch.</summary>
/// <param name="TopicId">The id of the service's main state topic.</param>
/// <param name="SealEpoch">The leader epoch in which that topic was sealed, which identifies the switch.</param>
/// <param name="Notes">A sentence for each object that does not simply continue.</param>
internal sealed record TakeoverRecord(Guid TopicId, int SealEpoch, string[] Notes);

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(SourceCheckpoint))]
[JsonSerializable(typeof(TakeoverRecord))]
internal sealed partial class StandbyJson : JsonSerializerContext;
