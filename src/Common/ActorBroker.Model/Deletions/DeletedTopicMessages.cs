using System.Text.Json.Serialization;

namespace ActorBroker.Model;

/// <summary>The operations of the DeletedTopics API. Their names are part of the wire format (docs/formats/deleted-topics.md).</summary>
[JsonConverter(typeof(JsonStringEnumConverter<DeletedTopicAction>))]
internal enum DeletedTopicAction
{
    List,
    Undelete,

    /// <summary>Destroys the existing topic with a name, and the deleted ones that had it.</summary>
    Purge,
}

/// <param name="Name">The topic's name at its deletion.</param>
/// <param name="TopicId">Selects one of the topics with that name.</param>
internal sealed record DeletedTopicArguments(DeletedTopicAction Action, string? Name = null, Guid? TopicId = null)
{
    /// <summary>Gets the name under which the topic returns; null for its earlier name.</summary>
    public string? NewName { get; init; }

    /// <summary>Gets whether a topic returns even if some of its partitions have no leader.</summary>
    public bool AllowOffline { get; init; }
}

/// <summary>A topic that was listed, undeleted or purged.</summary>
/// <param name="DeletedAtMs">Milliseconds since 1970; null unless the topic is or was deleted.</param>
internal sealed record DeletedTopicEntry(
    string Name, Guid TopicId, int Partitions, IReadOnlyList<int> Brokers, IReadOnlyList<int> OfflinePartitions,
    long? DeletedAtMs = null, long? ExpiresAtMs = null);

internal sealed record DeletedTopicResult(IReadOnlyList<DeletedTopicEntry> Topics);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(DeletedTopicArguments))]
[JsonSerializable(typeof(DeletedTopicResult))]
internal sealed partial class DeletedTopicJson : JsonSerializerContext;
