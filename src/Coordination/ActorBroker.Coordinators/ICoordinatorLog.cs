using ActorBroker.Model;
using ActorBroker.Replicas.Partitions;

namespace ActorBroker.Coordinators;

/// <summary>Appends a coordinator's records; the smallest part of a partition that a core needs.</summary>
public interface IPartitionAppender
{
    /// <summary>The epoch in which this node coordinates: appends of it are refused in every other.</summary>
    LeaderEpoch LeaderEpoch { get; }

    /// <summary>Hands batches to the partition's leader. The request is completed exactly once, in the order of the appends.</summary>
    void Append(Append request);
}

/// <summary>A partition of an internal topic as the coordinator on its leader uses it.</summary>
public interface ICoordinatorLog : IPartitionAppender
{
    /// <summary>Earliest readable offset.</summary>
    Offset LogStartOffset { get; }

    /// <summary>Where a load may stop: everything below was appended before this node began to coordinate.</summary>
    Offset LogEndOffset { get; }

    /// <summary>Everything below is committed.</summary>
    Offset HighWatermark { get; }

    /// <summary>Whether another node may come to lead the partition.</summary>
    bool HasOtherReplicas { get; }

    /// <summary>Whole batches from <paramref name="from"/> on, at least one; empty at the end.</summary>
    /// <exception cref="IOException">The log cannot be read.</exception>
    byte[] Read(Offset from, int maxBytes);

    /// <summary>Has everything before an offset deleted, soon.</summary>
    void DeleteBefore(Offset offset);
}

/// <summary>A real partition as the log of a coordinator, while this node leads it in one epoch.</summary>
public sealed class PartitionCoordinatorLog(Partition partition, LeaderEpoch epoch) : ICoordinatorLog
{
    public LeaderEpoch LeaderEpoch => epoch;

    public Offset LogStartOffset => partition.LogStartOffset;

    public Offset LogEndOffset => partition.LogEndOffset;

    public Offset HighWatermark => partition.HighWatermark;

    public bool HasOtherReplicas => partition.HasOtherReplicas;

    public void Append(Append request) => partition.Append(request);

    public void DeleteBefore(Offset offset) => _ = partition.DeleteRecordsAsync(offset);

    public byte[] Read(Offset from, int maxBytes)
    {
        var read = partition.Read(from, maxBytes, ReadIsolation.LogEnd, atLeastOneBatch: true, LeaderEpoch.Unknown);
        if (read.Error != ReplicaError.None)
        {
            throw new IOException($"Reading at offset {from} failed: {read.Error}.");
        }

        try
        {
            return read.Records.ToArray();
        }
        finally
        {
            read.Records.Release();
        }
    }
}
