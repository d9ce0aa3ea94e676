using ActorBroker.Model;

namespace ActorBroker.Protocol;

/// <summary>ActorBroker's private API that pauses and moves groups (docs/formats/steering.md). ApiVersions does not list it.</summary>
internal static class SteerGroupApi
{
    public const ApiKey Key = (ApiKey)1104;
    public const string Name = "SteerGroup";

    /// <summary>A broker serves the API if it supports <see cref="Level"/> of this feature.</summary>
    public const string Feature = "services.version";

    public const short Level = 2;
}

/// <summary>Carries <see cref="SteeringArguments"/>.</summary>
internal sealed class SteerGroupRequest() : JsonApiRequest(SteerGroupApi.Key);

/// <summary>Carries a <see cref="SteeringStatus"/>.</summary>
internal sealed class SteerGroupResponse() : JsonApiResponse(SteerGroupApi.Key)
{
    /// <summary>Gets the group and what the request has changed, for the audit trail. It is not sent.</summary>
    public (string Group, string Change)? Audit { get; init; }
}
