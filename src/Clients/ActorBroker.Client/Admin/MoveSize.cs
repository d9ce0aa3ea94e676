using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Client;

/// <summary>How much of a partition that moves has been copied to the brokers that are new to it.</summary>
/// <param name="TotalBytes">What all of them have to get.</param>
public sealed record MoveSize(PartitionReassignment Move, long DoneBytes, long TotalBytes)
{
    /// <param name="moves">As <see cref="PartitionAdmin.ListReassignmentsAsync"/> returned them.</param>
    public static async Task<IReadOnlyList<MoveSize>> OfAsync(KafkaAdmin admin, IReadOnlyCollection<PartitionReassignment> moves, CancellationToken cancellation = default)
    {
        if (moves.Count == 0)
        {
            return [];
        }

        var directories = await admin.DescribeLogDirsAsync(null, [.. moves.Select(static one => one.Partition)], cancellation).ConfigureAwait(false);
        var sizes = directories.Where(static directory => directory.Error == ErrorCode.None)
            .SelectMany(static directory => directory.Replicas.Select(replica => (Key: (directory.BrokerId, replica.Partition), replica.SizeBytes))).DistinctBy(static one => one.Key)
            .ToDictionary(static one => one.Key, static one => one.SizeBytes);
        return [.. moves.Select(move =>
        {
            var whole = move.Replicas.Except(move.Adding).Select(broker => sizes.GetValueOrDefault((broker, move.Partition))).DefaultIfEmpty().Max();
            return new MoveSize(move, move.Adding.Sum(broker => Math.Min(whole, sizes.GetValueOrDefault((broker, move.Partition)))), whole * move.Adding.Count);
        })];
    }
}
