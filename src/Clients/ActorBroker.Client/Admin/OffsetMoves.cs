using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Client;

/// <summary>The target of a group offset reset.</summary>
public readonly record struct OffsetTarget
{
    private const long MaxTimestampMs = 253_402_300_799_999;

    internal enum Kind
    {
        Spec,
        Current,
        Offset,
        Shift,
    }

    internal Kind Way { get; private init; }

    internal long Number { get; private init; }

    internal bool IsTime => Way == Kind.Spec && Number >= 0;

    /// <summary>Gets the target for the earliest available record.</summary>
    public static OffsetTarget Earliest => new() { Number = OffsetSpec.Earliest.Timestamp };

    /// <summary>Gets the target for the end of the partition.</summary>
    public static OffsetTarget Latest => new() { Number = OffsetSpec.Latest.Timestamp };

    /// <summary>
    /// Gets the target that keeps the committed offset, or uses the end of a partition that has no committed offset.
    /// </summary>
    public static OffsetTarget Current => new() { Way = Kind.Current };

    /// <summary>Returns the target for an absolute offset.</summary>
    public static OffsetTarget At(long offset) => new() { Way = Kind.Offset, Number = offset };

    /// <summary>
    /// Returns the target that shifts the committed offset forward, or backward if the count is negative.
    /// </summary>
    public static OffsetTarget By(long records) => new() { Way = Kind.Shift, Number = records };

    /// <summary>
    /// Returns the target for the first record at or after a timestamp, in Unix milliseconds. If no record matches, the
    /// target is the end of the partition.
    /// </summary>
    public static OffsetTarget Time(long timestampMs) => new() { Number = Math.Max(0, timestampMs) };

    /// <summary>Returns the target as the options of <c>groups reset-offsets</c>.</summary>
    internal string Describe() => Way switch
    {
        Kind.Current => "--to-current",
        Kind.Offset => FormattableString.Invariant($"--to-offset {Number}"),
        Kind.Shift => FormattableString.Invariant($"--shift-by {Number}"),
        _ when IsTime => FormattableString.Invariant(
            $"--to-datetime {DateTimeOffset.FromUnixTimeMilliseconds(Math.Min(Number, MaxTimestampMs)):yyyy-MM-dd'T'HH:mm:ss.fff}"),
        _ => this == Earliest ? "--to-earliest" : "--to-latest",
    };
}

/// <summary>A planned offset reset for one partition.</summary>
/// <param name="From">The committed offset; null if there is none.</param>
/// <param name="To">The new offset, clamped to the partition's range.</param>
/// <param name="Wanted">The requested offset, which may be out of range.</param>
public sealed record OffsetMove(TopicPartition Partition, long? From, long To, long Wanted);

/// <summary>Resets the offsets of empty groups of any type.</summary>
public sealed class OffsetMoves(KafkaAdmin admin)
{
    private const string ShareType = "share";

    /// <summary>Computes an offset reset without applying it.</summary>
    /// <param name="partitions">
    /// The partitions to reset; null for all partitions in which the group has offsets.
    /// </param>
    /// <exception cref="KafkaException">
    /// A partition does not exist, or has no committed offset to shift (<see cref="ErrorCode.InvalidRequest"/>).
    /// </exception>
    public async Task<IReadOnlyList<OffsetMove>> PlanAsync(GroupDescription group, IReadOnlyCollection<TopicPartition>? partitions, OffsetTarget target, CancellationToken cancellation = default)
    {
        var committed = group is { Type: ShareType, State: GroupDescription.Dead } ? []
            : group.Type == ShareType
            ? (await admin.ListShareGroupOffsetsAsync(group.GroupId, cancellation).ConfigureAwait(false)).Where(static one => one.StartOffset >= 0).ToDictionary(static one => one.Partition, static one => one.StartOffset)
            : (await admin.ListGroupOffsetsAsync(group.GroupId, cancellation: cancellation).ConfigureAwait(false)).Where(static one => one.Offset >= 0).ToDictionary(static one => one.Partition, static one => one.Offset);
        return await PlanAsync(committed, partitions, _ => target, cancellation).ConfigureAwait(false);
    }

    internal async Task<IReadOnlyList<OffsetMove>> PlanAsync(
        Dictionary<TopicPartition, long> committed, IReadOnlyCollection<TopicPartition>? partitions,
        Func<TopicPartition, OffsetTarget> targetOf,
        CancellationToken cancellation)
    {
        partitions ??= committed.Keys;
        var begins = await OffsetsAsync(partitions, static _ => OffsetSpec.Earliest, cancellation).ConfigureAwait(false);
        var ends = await OffsetsAsync(partitions, static _ => OffsetSpec.Latest, cancellation).ConfigureAwait(false);
        var found = partitions.Where(one => targetOf(one).Way == OffsetTarget.Kind.Spec).ToList() is [_, ..] searched
            ? await OffsetsAsync(searched, one => new OffsetSpec(targetOf(one).Number), cancellation).ConfigureAwait(false)
            : [];
        return [.. partitions.Distinct().OrderBy(static one => one.Topic, StringComparer.Ordinal).ThenBy(static one => one.Partition).Select(one =>
        {
            long? current = committed.TryGetValue(one, out var offset) ? offset : null;
            var target = targetOf(one);
            var wanted = target.Way switch
            {
                OffsetTarget.Kind.Spec => found[one] >= 0 ? found[one] : ends[one],
                OffsetTarget.Kind.Current => current ?? ends[one],
                OffsetTarget.Kind.Offset => target.Number,
                _ => current + target.Number ?? throw new KafkaException(ErrorCode.InvalidRequest, $"{one}: cannot shift, there is no committed offset."),
            };
            return new OffsetMove(one, current, Math.Clamp(wanted, begins[one], ends[one]), wanted);
        })];
    }

    /// <summary>Sets the offsets of a group.</summary>
    public Task<IReadOnlyList<OperationResult<TopicPartition>>> ApplyAsync(GroupDescription group, IReadOnlyDictionary<TopicPartition, long> offsets, CancellationToken cancellation = default) =>
        group.Type == ShareType ? admin.ShareGroups.AlterOffsetsAsync(group.GroupId, offsets, cancellation)
            : admin.AlterGroupOffsetsAsync(group.GroupId, offsets.ToDictionary(static one => one.Key, static one => new OffsetAndMetadata(one.Value)), cancellation);

    private async Task<Dictionary<TopicPartition, long>> OffsetsAsync(
        IReadOnlyCollection<TopicPartition> partitions, Func<TopicPartition, OffsetSpec> specOf, CancellationToken cancellation)
    {
        var found = await admin.ListOffsetsAsync(partitions.Distinct().ToDictionary(static one => one, specOf), cancellation: cancellation)
            .ConfigureAwait(false);
        return found.ToDictionary(static one => one.Partition, static one => one.Error == ErrorCode.None ? one.Offset : throw new KafkaException(one.Error, one.Partition.ToString()));
    }
}
