using System.Text.Json.Serialization;
using ActorBroker.Client;

namespace ActorBroker.Backup.Remote.Points;

/// <summary>Identifies the cluster that writes a series. A rebuilt cluster can have the same cluster id, but has new topic ids.</summary>
internal sealed record SeriesOwner(string ClusterId, IReadOnlyList<Guid> TopicIds)
{
    private const int MaxTopicIds = 100;

    /// <summary>Describes a cluster by the topics that are least likely to be deleted.</summary>
    public static SeriesOwner Of(string clusterId, IEnumerable<TopicDescription> topics) => new(
        clusterId,
        [
            .. topics.OrderByDescending(static topic => (topic.Name == BackupRun.StatusTopic, topic.IsInternal))
                .Take(MaxTopicIds).Select(static topic => topic.TopicId),
        ]);

    public bool Matches(string clusterId, IEnumerable<TopicDescription> topics) =>
        clusterId == ClusterId && (TopicIds.Count == 0 || topics.Select(static topic => topic.TopicId).Intersect(TopicIds).Any());
}

/// <summary>Announces a backup or a restore in progress.</summary>
/// <param name="Point">The id of the point that is being read; null for a backup.</param>
internal sealed record LeaseDocument(DateTimeOffset ExpiresAt, string? Point);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(SeriesOwner))]
[JsonSerializable(typeof(LeaseDocument))]
internal sealed partial class SeriesJson : JsonSerializerContext;
