using ActorBroker.SchemaRegistry.State;

namespace ActorBroker.SchemaRegistry.Decisions;

/// <summary>Confluent's error codes. The first three digits are the HTTP status.</summary>
internal enum RegistryCode
{
    SubjectNotFound = 40401,
    VersionNotFound = 40402,
    SchemaNotFound = 40403,
    SubjectSoftDeleted = 40404,
    SubjectNotSoftDeleted = 40405,
    VersionSoftDeleted = 40406,
    VersionNotSoftDeleted = 40407,
    ConfigNotFound = 40408,
    ModeNotFound = 40409,
    Incompatible = 40901,

    /// <summary>Sent only between nodes: the node does not lead the topic, and the request can be sent again.</summary>
    NotWriter = 42101,
    InvalidSchema = 42201,
    InvalidVersion = 42202,
    InvalidLevel = 42203,
    InvalidMode = 42204,
    NotPermitted = 42205,
    StillReferenced = 42206,
    IdMismatch = 42207,
    InvalidSubject = 42208,
    TooLarge = 42209,
    InvalidRuleSet = 42210,
    ContextNotEmpty = 42211,
    StoreFailed = 50001,
    TimedOut = 50002,
    ForwardingFailed = 50003,
    LeaderUnknown = 50004,
}

/// <summary>The reason why the registry does not execute a request.</summary>
internal sealed class RegistryRejection(RegistryCode code, string message) : Exception(message)
{
    public RegistryCode Code => code;

    public static RegistryRejection NoSubject(SubjectName subject) => new(RegistryCode.SubjectNotFound, $"Subject '{subject}' not found.");

    public static RegistryRejection NoVersion(int version) => new(RegistryCode.VersionNotFound, $"Version {version} not found.");

    public static RegistryRejection Invalid(string reason) => new(
        RegistryCode.InvalidSchema,
        (reason.StartsWith("invalid ", StringComparison.Ordinal) ? $"I{reason[1..]}" : $"Invalid schema: {reason}").TrimEnd('.') + ".");
}
