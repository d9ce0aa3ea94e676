using ActorBroker.Model;

namespace ActorBroker.Queues.Core;

/// <summary>Where a consumer of a stream starts. A position outside the log stands for its nearer end.</summary>
/// <param name="SinceMs">The time of the first message, which takes precedence over the offset.</param>
internal sealed record StreamStart(long Offset, long? SinceMs = null)
{
    public static StreamStart Last { get; } = new(-1);

    public static StreamStart Next { get; } = new(-2);

    /// <summary>Gets the position of a consumer that an earlier leader has served; null for a new consumer.</summary>
    public LogPosition? Resumes { get; init; }
}
