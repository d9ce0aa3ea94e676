namespace ActorBroker.Client;

/// <summary>The hash by which librdkafka chooses partitions unless told otherwise: CRC-32 as in zlib.</summary>
internal static class Crc32
{
    public static int PartitionOf(ReadOnlySpan<byte> key, int partitions) =>
        (int)(System.IO.Hashing.Crc32.HashToUInt32(key) % (uint)partitions);
}
