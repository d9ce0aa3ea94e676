using System.Collections.Immutable;

namespace ActorBroker.Controllers;

/// <summary>How a broker's log directories are.</summary>
/// <param name="Offline">The ids of those that have failed.</param>
/// <param name="Cordoned">The ids of those that are to get no new replicas.</param>
/// <param name="IsFull">Whether none has room.</param>
public sealed record DirectoryStanding(ImmutableArray<Guid> Offline, ImmutableArray<Guid> Cordoned, bool IsFull)
{
    public static DirectoryStanding Good { get; } = new([], [], IsFull: false);
}
