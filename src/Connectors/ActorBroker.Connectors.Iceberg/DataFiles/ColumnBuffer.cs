using System.Buffers;
using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Text;

namespace ActorBroker.Connectors.Iceberg.DataFiles;

/// <summary>A column's levels and values in Parquet's PLAIN encoding, except that a boolean takes a byte.</summary>
internal sealed class ColumnBuffer(LeafColumn column)
{
    private byte[] values = [];
    private byte[] definitions = [];
    private byte[] repetitions = [];
    private int length;

    public LeafColumn Column => column;

    /// <summary>Gets the number of entries, including nulls.</summary>
    public int Count { get; private set; }

    public ReadOnlySpan<byte> Values => values.AsSpan(0, length);

    public int Nulls => Count - definitions.AsSpan(0, Count).Count(column.MaxDefinition);

    public long Capacity => values.Length + (2L * definitions.Length);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void AddLevels(byte definition, byte repetition)
    {
        if (Count == definitions.Length)
        {
            GrowLevels(1);
        }

        (definitions[Count], repetitions[Count]) = (definition, repetition);
        Count++;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public Span<byte> Reserve(int size)
    {
        if (values.Length - length < size)
        {
            Array.Resize(ref values, Math.Max(length + size, values.Length * 2));
        }

        length += size;
        return values.AsSpan(length - size, size);
    }

    public void AddInt32(int value) => BinaryPrimitives.WriteInt32LittleEndian(Reserve(sizeof(int)), value);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void AddInt64(long value) => BinaryPrimitives.WriteInt64LittleEndian(Reserve(sizeof(long)), value);

    public void AddBytes(ReadOnlySpan<byte> value)
    {
        AddInt32(value.Length);
        value.CopyTo(Reserve(value.Length));
    }

    public void AddText(string text)
    {
        var target = Reserve(sizeof(int) + (text.Length < 1024 ? text.Length * 3 : Encoding.UTF8.GetByteCount(text)));
        var size = Encoding.UTF8.GetBytes(text, target[sizeof(int)..]);
        BinaryPrimitives.WriteInt32LittleEndian(target, size);
        length -= target.Length - sizeof(int) - size;
    }

    /// <summary>Appends another buffer's entries, and returns their size.</summary>
    public int Append(ColumnBuffer other)
    {
        for (var i = 0; i < other.Count; i++)
        {
            AddLevels(other.definitions[i], other.repetitions[i]);
        }

        if (other.length == sizeof(long))
        {
            AddInt64(BinaryPrimitives.ReadInt64LittleEndian(other.values));
        }
        else
        {
            other.Values.CopyTo(Reserve(other.length));
        }

        return other.length + other.Count;
    }

    public void Clear() => (length, Count) = (0, 0);

    /// <summary>Frees the memory of an empty buffer.</summary>
    public void Release() => (values, definitions, repetitions) = ([], [], []);

    /// <summary>Writes the content of a data page (version 1).</summary>
    public void WritePage(ArrayBufferWriter<byte> page)
    {
        WriteLevels(page, repetitions.AsSpan(0, Count), column.MaxRepetition);
        WriteLevels(page, definitions.AsSpan(0, Count), column.MaxDefinition);
        if (column.Physical == PhysicalType.Boolean)
        {
            Pack(page, Values, 1);
        }
        else
        {
            page.Write(Values);
        }
    }

    /// <summary>Replaces the entries with those of a page from <see cref="WritePage"/>.</summary>
    public void ReadPage(ReadOnlySpan<byte> page, int count)
    {
        Clear();
        GrowLevels(count);
        Count = count;
        page = ReadLevels(page, repetitions.AsSpan(0, count), column.MaxRepetition);
        page = ReadLevels(page, definitions.AsSpan(0, count), column.MaxDefinition);
        if (column.Physical == PhysicalType.Boolean)
        {
            Unpack(page, Reserve(count - Nulls), 1);
        }
        else
        {
            page.CopyTo(Reserve(page.Length));
        }
    }

    private static int BitWidth(byte maxLevel) => BitOperations.Log2(maxLevel) + 1;

    /// <summary>Writes one run: of a repeated level, or of packed levels.</summary>
    private static void WriteLevels(ArrayBufferWriter<byte> page, ReadOnlySpan<byte> levels, byte maxLevel)
    {
        if (maxLevel == 0)
        {
            return;
        }

        var (isRepeated, groups) = (!levels.ContainsAnyExcept(levels[0]), (levels.Length + 7) / 8);
        var header = isRepeated ? levels.Length << 1 : (groups << 1) | 1;
        var size = (BitOperations.Log2((uint)header) / 7) + 1 + (isRepeated ? 1 : groups * BitWidth(maxLevel));
        BinaryPrimitives.WriteInt32LittleEndian(page.GetSpan(sizeof(int)), size);
        page.Advance(sizeof(int));
        ThriftStruct.WriteLength(page, header);
        if (isRepeated)
        {
            page.Write(levels[..1]);
        }
        else
        {
            Pack(page, levels, BitWidth(maxLevel));
        }
    }

    private static ReadOnlySpan<byte> ReadLevels(ReadOnlySpan<byte> page, Span<byte> levels, byte maxLevel)
    {
        if (maxLevel == 0)
        {
            levels.Clear();
            return page;
        }

        var position = sizeof(int);
        if ((ThriftStruct.ReadLength(page, ref position) & 1) == 0)
        {
            levels.Fill(page[position]);
        }
        else
        {
            Unpack(page[position..], levels, BitWidth(maxLevel));
        }

        return page[(sizeof(int) + BinaryPrimitives.ReadInt32LittleEndian(page))..];
    }

    private static void Pack(ArrayBufferWriter<byte> page, ReadOnlySpan<byte> items, int bits)
    {
        for (var start = 0; start < items.Length; start += 8)
        {
            var group = 0UL;
            for (var i = Math.Min(items.Length, start + 8) - 1; i >= start; i--)
            {
                group = (group << bits) | items[i];
            }

            BinaryPrimitives.WriteUInt64LittleEndian(page.GetSpan(sizeof(ulong)), group);
            page.Advance(bits);
        }
    }

    private static void Unpack(ReadOnlySpan<byte> packed, Span<byte> items, int bits)
    {
        for (var i = 0; i < items.Length; i++)
        {
            var (index, shift) = Math.DivRem(i * bits, 8);
            var pair = packed[index] | (shift + bits > 8 ? packed[index + 1] << 8 : 0);
            items[i] = (byte)((pair >> shift) & ((1 << bits) - 1));
        }
    }

    private void GrowLevels(int more)
    {
        if (definitions.Length - Count < more)
        {
            Array.Resize(ref definitions, Math.Max(Count + more, definitions.Length * 2));
            Array.Resize(ref repetitions, definitions.Length);
        }
    }
}
