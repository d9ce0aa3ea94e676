using System.Numerics;

namespace ActorBroker.Connect.Data;

/// <summary>
/// Puts a map in the iteration order of Java's HashMap. The order determines the bytes of a schemaless key, and so its
/// partition. It depends on the table's initial capacity.
/// </summary>
internal static class JavaHashOrder
{
    private const int DefaultCapacity = 16;

    /// <summary>Returns the initial capacity of a HashMap that is created as a copy.</summary>
    public static int CapacityOfCopy(ConnectMap original) => original.Count == 0 ? DefaultCapacity : (original.Count * 4 / 3) + 1;

    public static ConnectMap Apply(ConnectMap map, int initialCapacity = DefaultCapacity)
    {
        if (map.Count < 2)
        {
            return map;
        }

        var buckets = BitOperations.RoundUpToPowerOf2((uint)Math.Max(initialCapacity, ((map.Count * 4L) + 2) / 3));
        var ranks = map.Count <= 64 ? stackalloc long[map.Count] : new long[map.Count];
        for (var i = 0; i < ranks.Length; i++)
        {
            var hash = (uint)Hash(map.Entries[i].Key);
            ranks[i] = ((long)((hash ^ (hash >> 16)) & (buckets - 1)) << 32) + i;
        }

        map.Sort(ranks);
        return map;
    }

    private static int Hash(object? key) => key switch
    {
        string text => HashText(text),
        sbyte number => number,
        short number => number,
        int number => number,
        long number => (int)(number ^ (number >>> 32)),
        bool flag => flag ? 1231 : 1237,
        float number => BitConverter.SingleToInt32Bits(number),
        double number => Hash(BitConverter.DoubleToInt64Bits(number)),
        ConnectInstant instant => Hash(instant.Milliseconds),
        _ => 0,
    };

    private static int HashText(string text)
    {
        var hash = 0;
        foreach (var character in text)
        {
            hash = (31 * hash) + character;
        }

        return hash;
    }
}
