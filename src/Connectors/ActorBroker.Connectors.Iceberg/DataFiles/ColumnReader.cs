using System.Buffers.Binary;
using System.IO.Hashing;
using System.Numerics;
using ActorBroker.Connectors.Iceberg.Format;

namespace ActorBroker.Connectors.Iceberg.DataFiles;

/// <summary>A cursor over a column chunk, with one page decoded at a time. It reads plain and dictionary pages.</summary>
/// <param name="element">The column's SchemaElement.</param>
internal sealed class ColumnReader(IcebergType type, ThriftStruct element, int maxDefinition, int maxRepetition)
{
    private const int DataPage = 0, DictionaryPage = 2;
    private const int Plain = 0, PlainDictionary = 2, RunLengthDictionary = 8;

    private readonly PhysicalType physical = (PhysicalType)element.Number(1);
    private readonly int fixedLength = (int)(element[2] as long? ?? 0);
    private PageCodec codec = new(0);
    private byte[] chunk = [];
    private byte[] page = [];
    private int[] definitions = [];
    private int[] repetitions = [];
    private int[]? indexes;
    private object[] dictionary = [];
    private int chunkPosition;
    private int pagePosition;
    private int count;
    private int entry;
    private int valueIndex;

    public int Definition => HasEntry() ? definitions[entry] : throw new InvalidDataException("A column has too few values.");

    /// <summary>Gets the level at which the next entry continues a list, or 0 if it starts a row.</summary>
    public int Repetition => HasEntry() ? repetitions[entry] : 0;

    public void Load(byte[] content, PageCodec pageCodec)
    {
        var isMicros = (element[10] as ThriftStruct) is not { } logical || (logical[7] ?? logical[8]) is not ThriftStruct time
            || time.Child(2)[2] is not null;
        if (!Enum.IsDefined(physical) || !isMicros)
        {
            throw new NotSupportedException("It has times that are not in microseconds.");
        }

        chunk = content;
        codec = pageCodec;
        chunkPosition = count = entry = 0;
    }

    public object? Read()
    {
        var isPresent = Definition == maxDefinition;
        entry++;
        return !isPresent ? null : indexes is null ? ReadPlain() : dictionary[indexes[valueIndex++]];
    }

    /// <summary>Decodes Parquet's hybrid of run lengths and packed bits.</summary>
    private static void ReadRuns(ReadOnlySpan<byte> input, int bits, Span<int> output)
    {
        for (var position = 0; !output.IsEmpty;)
        {
            var header = ThriftStruct.ReadLength(input, ref position);
            var isPacked = (header & 1) == 1;
            var run = output[..Math.Min(output.Length, (header >> 1) * (isPacked ? 8 : 1))];
            for (var i = 0; i < run.Length; i++)
            {
                run[i] = isPacked || i == 0 ? ReadBits(input[position..], (long)i * bits, bits) : run[0];
            }

            position += isPacked ? (header >> 1) * bits : (bits + 7) / 8;
            output = output[run.Length..];
        }
    }

    private static int ReadBits(ReadOnlySpan<byte> input, long start, int bits)
    {
        var window = 0L;
        for (var shift = 0; shift < (start & 7) + bits; shift += 8)
        {
            window |= (long)input[(int)((start + shift) >> 3)] << shift;
        }

        return (int)((window >> (int)(start & 7)) & ((1L << bits) - 1));
    }

    private bool HasEntry()
    {
        while (entry == count && chunkPosition < chunk.Length)
        {
            ReadPage();
        }

        return entry < count;
    }

    private object ReadPlain()
    {
        if (physical == PhysicalType.Boolean)
        {
            return ReadBits(page.AsSpan(pagePosition), valueIndex++, 1) == 1;
        }

        return StoredValues.Decode(type, physical, Take(physical switch
        {
            PhysicalType.Int32 or PhysicalType.Float => sizeof(int),
            PhysicalType.Int64 or PhysicalType.Double => sizeof(long),
            PhysicalType.ByteArray => TakeLength(),
            _ => fixedLength,
        }));
    }

    private int TakeLength() => BinaryPrimitives.ReadInt32LittleEndian(Take(sizeof(int)));

    private ReadOnlySpan<byte> Take(int length)
    {
        pagePosition += length;
        return page.AsSpan(pagePosition - length, length);
    }

    private void ReadPage()
    {
        var header = ThriftStruct.Read(chunk, ref chunkPosition);
        var content = chunk.AsSpan(chunkPosition, (int)header.Number(3));
        chunkPosition += content.Length;
        if (header[4] is long crc && crc != (int)Crc32.HashToUInt32(content))
        {
            throw new InvalidDataException("A page has a wrong checksum.");
        }

        var isDictionary = header.Number(1) == DictionaryPage;
        var isData = header.Number(1) == DataPage && header.Child(5).Number(2) is Plain or PlainDictionary or RunLengthDictionary;
        if (!isDictionary && !isData)
        {
            throw new NotSupportedException("It has pages or encodings of Parquet's version 2.");
        }

        page = codec.Decompress(content, (int)header.Number(2));
        pagePosition = valueIndex = 0;
        if (isDictionary)
        {
            dictionary = [.. Enumerable.Range(0, (int)header.Child(7).Number(1)).Select(_ => ReadPlain())];
            return;
        }

        entry = 0;
        count = (int)header.Child(5).Number(1);
        ReadLevels(ref repetitions, maxRepetition);
        ReadLevels(ref definitions, maxDefinition);
        indexes = header.Child(5).Number(2) == Plain ? null : new int[definitions.AsSpan(0, count).Count(maxDefinition)];
        if (indexes is { Length: > 0 })
        {
            ReadRuns(page.AsSpan(pagePosition + 1), page[pagePosition], indexes);
        }
    }

    private void ReadLevels(ref int[] levels, int maxLevel)
    {
        levels = levels.Length >= count ? levels : new int[count];
        if (maxLevel > 0)
        {
            ReadRuns(Take(TakeLength()), BitOperations.Log2((uint)maxLevel) + 1, levels.AsSpan(0, count));
        }
    }
}
