using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActorBroker.WebConsole.Groups;

/// <param name="SharePartitions">Null where the user may not see them.</param>
/// <param name="DeadLetters">Null when the group has no topic for them.</param>
public sealed record ShareGroupDetails(
    string Group, string Type, string State, int Members, IReadOnlyList<string> Topics, long? Lag, int Coordinator, string Protocol, int? GroupEpoch, int? AssignmentEpoch,
    IReadOnlyList<MemberRow> MembersList, IReadOnlyList<OffsetRow> Offsets, IReadOnlyList<GroupEvent> Timeline, IReadOnlyList<string> Why,
    IReadOnlyList<SharePartitionRow>? SharePartitions, DeadLetterCount? DeadLetters)
    : GroupDetails(Group, Type, State, Members, Topics, Lag, Coordinator, Protocol, GroupEpoch, AssignmentEpoch, MembersList, Offsets, Timeline, Why);

/// <summary>What is stored of a partition for the group, and what its leader knows of the moment.</summary>
/// <param name="StartOffset">Everything below is done with.</param>
/// <param name="EndOffset">The partition's high watermark.</param>
/// <param name="Available">Records that are not done with, and that no member has.</param>
/// <param name="Acquired">Records that members have now; null when the leader does not answer.</param>
/// <param name="Archived">Records from the start on that were given up.</param>
/// <param name="Deliveries">Records by how often they were delivered, of those that are not done with.</param>
public sealed record SharePartitionRow(
    string Topic, int Partition, long StartOffset, long? EndOffset, long? Available, long? Acquired, long Archived, long? Lag, IReadOnlyDictionary<int, long> Deliveries);

/// <param name="Records">Of all groups that send theirs there.</param>
public sealed record DeadLetterCount(string Topic, long Records);

/// <summary>A dead letter.</summary>
/// <param name="Topic">The topic of dead letters.</param>
public sealed record ResendBody(string Topic, int Partition, long Offset);

/// <param name="Topic">Where the record is now again.</param>
public sealed record ResentMessage(string Topic, int Partition, long Offset);

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(ShareGroupDetails))]
[JsonSerializable(typeof(ResendBody))]
[JsonSerializable(typeof(ResentMessage))]
internal sealed partial class ShareGroupJson : JsonSerializerContext;
