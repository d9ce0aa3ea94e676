using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Client;

/// <summary>The progress of a partition reassignment, in bytes copied to the new replicas.</summary>
/// <param name="TotalBytes">The total number of bytes to copy to all new replicas.</param>
public sealed record MoveSize(PartitionReassignment Move, long DoneBytes, long TotalBytes)
{
    /// <summary>Returns the progress of the given reassignments.</summary>
    /// <param name="moves">The reassignments, from <see cref="PartitionAdmin.ListReassignmentsAsync"/>.</param>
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
