using ActorBroker.Coordination.Assignors;

namespace ActorBroker.Coordination.Explanations;

/// <summary>Whether the others wait for a member, and for whom it waits.</summary>
/// <param name="HeardOfMs">Its last sign of life in milliseconds since 1970; null while a request of it waits to be answered.</param>
/// <param name="Missing">What the others wait for.</param>
/// <param name="MissingUntilMs">When the member is removed that has not done it, in milliseconds since 1970; null when it has all done.</param>
/// <param name="GivesUp">The partitions that it still has to give up.</param>
/// <param name="WaitsFor">Members that have to do something first, a few of them.</param>
public sealed record MemberExplanation(
    string MemberId, string? InstanceId, string ClientId, string ClientHost, long? HeardOfMs, MissingStep Missing, long? MissingUntilMs, PartitionSet GivesUp, IReadOnlyList<string> WaitsFor)
{
    /// <summary>How many of those that somebody waits for are named.</summary>
    public const int MaxWaitsFor = 5;
}
