namespace ActorBroker.Coordination.Groups;

/// <summary>
/// The latest commits from outside a group. A consumer that assigns its own partitions sends the same request as a reset, but repeats it.
/// </summary>
internal sealed record OutsideCommits(long LastMs, long? PreviousMs)
{
    private const long WindowMs = 60_000;

    public bool IsRecent(long nowMs) => nowMs - LastMs < WindowMs;

    public bool IsRepeated(long nowMs) => nowMs - PreviousMs < WindowMs;
}
