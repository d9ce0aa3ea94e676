using ActorBroker.Model;

namespace ActorBroker.Protocol;

/// <summary>ActorBroker's private API that lists, undeletes and purges topics (docs/formats/deleted-topics.md). It is unlisted.</summary>
internal static class DeletedTopicsApi
{
    public const ApiKey Key = (ApiKey)1105;
    public const string Name = "DeletedTopics";

    /// <summary>A broker serves the API if it supports <see cref="Level"/> of this feature.</summary>
    public const string Feature = "services.version";

    public const short Level = 2;
}

/// <summary>Carries <see cref="DeletedTopicArguments"/>.</summary>
internal sealed class DeletedTopicsRequest() : JsonApiRequest(DeletedTopicsApi.Key);

/// <summary>Carries a <see cref="DeletedTopicResult"/>.</summary>
internal sealed class DeletedTopicsResponse() : JsonApiResponse(DeletedTopicsApi.Key)
{
    /// <summary>Gets or sets the topic and the requested change, for the audit trail. It is not sent.</summary>
    public (string Topic, string Change)? Audit { get; set; }
}
