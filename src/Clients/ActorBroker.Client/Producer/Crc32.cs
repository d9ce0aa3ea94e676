namespace ActorBroker.Client;

/// <summary>The hash by which librdkafka chooses partitions unless told otherwise: CRC-32 as in zlib.</summary>
internal static class Crc32
{
    private const uint Polynomial = 0xedb88320;
    private static readonly uint[] Table = [.. Enumerable.Range(0, 256).Select(static value => Shift((uint)value))];

    public static int PartitionOf(ReadOnlySpan<byte> key, int partitions)
    {
        var hash = uint.MaxValue;
        foreach (var value in key)
        {
            hash = Table[(byte)(hash ^ value)] ^ (hash >> 8);
        }

        return (int)(~hash % (uint)partitions);
    }

    private static uint Shift(uint value)
    {
        for (var bit = 0; bit < 8; bit++)
        {
            value = (value & 1) == 0 ? value >> 1 : Polynomial ^ (value >> 1);
        }

        return value;
    }
}
