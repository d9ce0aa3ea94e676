namespace ActorBroker.Client;

/// <summary>Maps keys to partitions. Unlike a producer, it also hashes an empty key, because state is found by key.</summary>
internal static class KeyPartitions
{
    /// <summary>Gets the partitioners that depend only on the key.</summary>
    public static Partitioner[] Hashes { get; } = [Partitioner.Murmur2, Partitioner.Crc32, Partitioner.Fnv1a];

    public static int PartitionOf(this Partitioner partitioner, ReadOnlySpan<byte> key, int count) => partitioner switch
    {
        Partitioner.Crc32 => Crc32.PartitionOf(key, count),
        Partitioner.Fnv1a => Fnv1a.PartitionOf(key, count),
        _ => Murmur2.PartitionOf(key, count),
    };
}
