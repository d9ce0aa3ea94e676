using System.Globalization;

namespace ActorBroker.Model;

/// <summary>A reader's place in a partition. An offset alone can come to mean another record. See docs/decisions/0064.</summary>
/// <param name="TopicId">The topic that was read; empty if it is unknown.</param>
/// <param name="LeaderEpoch">The epoch of a leader whose log had all records below the offset; -1 if it is unknown.</param>
/// <param name="Offset">The next offset to read.</param>
internal readonly record struct LogPosition(Guid TopicId, int LeaderEpoch, long Offset)
{
    public const int NoEpoch = -1;

    /// <summary>Creates a position that cannot be validated, such as an operator's or an earlier release's.</summary>
    public static LogPosition At(long offset) => new(Guid.Empty, NoEpoch, offset);

    /// <summary>Parses the result of <see cref="ToString"/>. Returns null for any other text.</summary>
    public static LogPosition? Parse(string? text) =>
        text?.Split('@', ':') is [var first, var second, var third]
        && long.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out var offset)
        && Guid.TryParseExact(second, "N", out var id)
        && int.TryParse(third, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var epoch) && epoch >= NoEpoch
            ? new(id, epoch, offset)
            : null;

    /// <summary>Returns false if the position is known to belong to another topic.</summary>
    public bool MayBeIn(Guid topicId) => TopicId == topicId || TopicId == Guid.Empty || topicId == Guid.Empty;

    /// <summary>Returns whether a record precedes this position. A record of a later epoch has replaced the one that did.</summary>
    public bool Covers(long offset, int leaderEpoch) => offset < Offset && (LeaderEpoch == NoEpoch || leaderEpoch <= LeaderEpoch);

    /// <summary>Returns another position in the same log. The epoch says nothing about later offsets.</summary>
    public LogPosition MoveTo(long offset) => new(TopicId, offset <= Offset ? LeaderEpoch : NoEpoch, offset);

    /// <summary>Returns the position in a mirror or a restored copy, which has the same offsets but its own epochs.</summary>
    /// <param name="topicId">The copy's id.</param>
    /// <param name="copiedEnd">The end of the copied records; null while they are still being copied.</param>
    public LogPosition InCopy(Guid topicId, long? copiedEnd) => new(topicId, NoEpoch, Math.Min(Offset, copiedEnd ?? Offset));

    /// <summary>Returns the stored form, <c>OFFSET@TOPIC-ID:EPOCH</c>.</summary>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Offset}@{TopicId:N}:{LeaderEpoch}");
}
