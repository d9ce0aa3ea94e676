using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Client;

/// <summary>Where a group is to go on reading.</summary>
public readonly record struct OffsetTarget
{
    internal enum Kind
    {
        Spec,
        Current,
        Offset,
        Shift,
    }

    internal Kind Way { get; private init; }

    internal long Number { get; private init; }

    /// <summary>At the first record.</summary>
    public static OffsetTarget Earliest => new() { Number = OffsetSpec.Earliest.Timestamp };

    /// <summary>At the end.</summary>
    public static OffsetTarget Latest => new() { Number = OffsetSpec.Latest.Timestamp };

    /// <summary>Where it is; at the end of partitions of which it has nothing.</summary>
    public static OffsetTarget Current => new() { Way = Kind.Current };

    /// <summary>This offset.</summary>
    public static OffsetTarget At(long offset) => new() { Way = Kind.Offset, Number = offset };

    /// <summary>So many records further, or back when negative.</summary>
    public static OffsetTarget By(long records) => new() { Way = Kind.Shift, Number = records };

    /// <summary>At the first record at or after a time, milliseconds since 1970; at the end where there is none.</summary>
    public static OffsetTarget Time(long timestampMs) => new() { Number = Math.Max(0, timestampMs) };
}

/// <summary>What moving a group would do in a partition.</summary>
/// <param name="From">What it has committed; null when nothing.</param>
/// <param name="To">Never outside of what the partition has.</param>
/// <param name="Wanted">What was asked for, perhaps outside.</param>
public sealed record OffsetMove(TopicPartition Partition, long? From, long To, long Wanted);

/// <summary>Moves groups without members to other offsets, of whatever type they are.</summary>
public sealed class OffsetMoves(KafkaAdmin admin)
{
    private const string ShareType = "share";

    /// <summary>Says what would become of a group. Changes nothing.</summary>
    /// <param name="partitions">Null for all of which it has offsets.</param>
    /// <exception cref="KafkaException">A partition does not exist, or there is nothing to shift from: <see cref="ErrorCode.InvalidRequest"/>.</exception>
    public async Task<IReadOnlyList<OffsetMove>> PlanAsync(GroupDescription group, IReadOnlyCollection<TopicPartition>? partitions, OffsetTarget target, CancellationToken cancellation = default)
    {
        var committed = group.Type == ShareType
            ? (await admin.ListShareGroupOffsetsAsync(group.GroupId, cancellation).ConfigureAwait(false)).Where(static one => one.StartOffset >= 0).ToDictionary(static one => one.Partition, static one => one.StartOffset)
            : (await admin.ListGroupOffsetsAsync(group.GroupId, cancellation: cancellation).ConfigureAwait(false)).Where(static one => one.Offset >= 0).ToDictionary(static one => one.Partition, static one => one.Offset);
        partitions ??= committed.Keys;
        var begins = await OffsetsAsync(partitions, OffsetSpec.Earliest, cancellation).ConfigureAwait(false);
        var ends = await OffsetsAsync(partitions, OffsetSpec.Latest, cancellation).ConfigureAwait(false);
        var found = target.Way == OffsetTarget.Kind.Spec ? await OffsetsAsync(partitions, new OffsetSpec(target.Number), cancellation).ConfigureAwait(false) : [];
        return [.. partitions.Distinct().OrderBy(static one => one.Topic, StringComparer.Ordinal).ThenBy(static one => one.Partition).Select(one =>
        {
            long? current = committed.TryGetValue(one, out var offset) ? offset : null;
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

    private async Task<Dictionary<TopicPartition, long>> OffsetsAsync(IReadOnlyCollection<TopicPartition> partitions, OffsetSpec spec, CancellationToken cancellation)
    {
        var found = await admin.ListOffsetsAsync(partitions.Distinct().ToDictionary(static one => one, _ => spec), cancellation: cancellation).ConfigureAwait(false);
        return found.ToDictionary(static one => one.Partition, static one => one.Error == ErrorCode.None ? one.Offset : throw new KafkaException(one.Error, one.Partition.ToString()));
    }
}
