namespace ActorBroker.Client;

/// <summary>The 32-bit FNV-1a hash, as librdkafka and Sarama use it for partitioning: signed, and then without its sign.</summary>
internal static class Fnv1a
{
    private const uint OffsetBasis = 0x811c9dc5;
    private const uint Prime = 0x01000193;

    public static int PartitionOf(ReadOnlySpan<byte> key, int partitions)
    {
        var hash = OffsetBasis;
        foreach (var next in key)
        {
            hash = unchecked((hash ^ next) * Prime);
        }

        return (int)(Math.Abs((long)unchecked((int)hash)) % partitions);
    }
}
