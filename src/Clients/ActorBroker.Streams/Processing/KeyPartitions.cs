using ActorBroker.Client;

namespace ActorBroker.Streams;

/// <summary>Maps keys to partitions. Unlike a producer, it also hashes an empty key, because state is found by key.</summary>
internal static class KeyPartitions
{
    public static int PartitionOf(this Partitioner partitioner, ReadOnlySpan<byte> key, int count) =>
        partitioner == Partitioner.Crc32 ? Crc32.PartitionOf(key, count) : Murmur2.PartitionOf(key, count);
}
