using System.Text.Json.Serialization;
using ActorBroker.Metadata;

namespace ActorBroker.Node.Status;

/// <summary>May somebody do something?</summary>
/// <param name="Principal">For example <c>User:alice</c>.</param>
/// <param name="Host">The client's address; null for this machine's own.</param>
/// <param name="Operation">By Kafka's name, for example <c>Write</c>, <c>IdempotentWrite</c> or <c>IDEMPOTENT_WRITE</c>.</param>
/// <param name="ResourceType">By Kafka's name, for example <c>Topic</c>.</param>
/// <param name="ResourceName">Null for the cluster.</param>
public sealed record RightQuestion(string Principal, string? Host, string Operation, string ResourceType, string? ResourceName)
{
    /// <summary>Tells such a question from the id of a group.</summary>
    internal const char Mark = '\x1';
}

/// <summary>What a node answers.</summary>
/// <param name="Problem">Why there is no answer; null when there is one.</param>
public sealed record RightReport(string? Problem)
{
    public bool IsAllowed { get; init; }

    /// <summary>In words, with the ACL that decides.</summary>
    public string Reason { get; init; } = "";

    /// <summary>The ACL that decides; null when none does.</summary>
    public string? Acl { get; init; }

    /// <summary>The same, for programs in this process.</summary>
    [JsonIgnore]
    public Acl? Rule { get; init; }

    /// <summary>The command that would allow it; null when it is allowed.</summary>
    public string? Command { get; init; }

    internal static RightReport Of(string problem) => new(problem);
}
