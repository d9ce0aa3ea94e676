namespace ActorBroker.Replicas.Partitions;

/// <summary>The end of a mirror's records for which the source's cleanup settings are known.</summary>
/// <param name="TruncateEpoch">Identifies the log that the offset belongs to.</param>
internal sealed record ConfirmedRecords(long EndOffset, int TruncateEpoch);

public sealed partial class Partition
{
    private volatile ConfirmedRecords? confirmed;

    /// <summary>
    /// Gets the offset below which the log may be compacted. A mirror receives records before it learns of a change to the source's
    /// settings, so it compacts only the records that it had before the settings were last confirmed.
    /// </summary>
    internal long CompactionLimit => standing.Mirror is not { Link: not null } mirror ? long.MaxValue
        : confirmed is { } known && known.TruncateEpoch == mirror.Partition.TruncateEpoch ? known.EndOffset
        : 0;

    /// <summary>Gets the value to pass to <see cref="AllowCompaction"/>. Read it before the source's settings.</summary>
    internal ConfirmedRecords CommittedRecords
    {
        get
        {
            var epoch = standing.Mirror?.Partition.TruncateEpoch ?? -1;
            return new(HighWatermark.Value, epoch);
        }
    }

    /// <summary>Gets the offset from which neither retention nor compaction may remove records yet.</summary>
    internal long RequiredFrom => Host?.RequiredOffsets?.TryGetValue((TopicId.Value, Id.Partition), out var offset) == true ? offset
        : Host?.AwaitsRequiredOffsets?.Invoke(Id.Topic) == true ? 0
        : long.MaxValue;

    /// <summary>Gets the offset below which the cleaner may work.</summary>
    internal long CleanableEnd => Math.Min(CompactionLimit, RequiredFrom);

    internal void AllowCompaction(ConfirmedRecords records) => confirmed = records;

    /// <summary>Returns the offset from which records must not expire by age.</summary>
    internal long FindHeldOffset() => Host?.RetentionHolds?.Invoke(this) ?? long.MaxValue;
}
