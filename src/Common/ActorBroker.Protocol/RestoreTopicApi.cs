using System.Text.Json.Serialization;
using ActorBroker.Model.Services;

namespace ActorBroker.Protocol;

/// <summary>ActorBroker's private API for restoring a tiered topic (docs/formats/remote-store.md). ApiVersions does not list it.</summary>
internal static class RestoreTopicApi
{
    public const ApiKey Key = (ApiKey)1101;
    public const string Name = "RestoreTopic";
}

/// <summary>Carries <see cref="TopicRestoreArguments"/>.</summary>
internal sealed class RestoreTopicRequest() : JsonApiRequest(RestoreTopicApi.Key);

/// <summary>Carries a <see cref="TopicRestoreStatus"/>.</summary>
internal sealed class RestoreTopicResponse() : JsonApiResponse(RestoreTopicApi.Key)
{
    /// <summary>Gets the topic whose restore was requested, for the audit trail. It is not sent.</summary>
    public string? AuditedTopic { get; init; }
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(TopicRestoreArguments))]
[JsonSerializable(typeof(TopicRestoreStatus))]
internal sealed partial class RestoreTopicJson : JsonSerializerContext;
