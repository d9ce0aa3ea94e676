using System.Buffers;
using System.Text;
using ActorBroker.Records;

namespace ActorBroker.Connectors.Iceberg.DataFiles;

/// <summary>A struct in Thrift's compact protocol, which Parquet uses for its footer and page headers.</summary>
/// <remarks>A value is a bool, int, long, string, byte array, struct or array of those. Reading returns longs and byte arrays.</remarks>
internal sealed class ThriftStruct
{
    private const byte True = 1, False = 2, Int8 = 3, Int16 = 4, Int32 = 5, Int64 = 6, Binary = 8, List = 9, Struct = 12;

    private readonly SortedList<int, object?> fields = [];

    public object? this[int id] { get => fields.GetValueOrDefault(id); set => fields[id] = value; }

    public static ThriftStruct Read(ReadOnlySpan<byte> input, ref int position)
    {
        var result = new ThriftStruct();
        for (var id = 0; input[position++] is not 0 and var header;)
        {
            id = header >> 4 == 0 ? (int)ReadSigned(input, ref position) : id + (header >> 4);
            result[id] = ReadValue(input, ref position, header & 15);
        }

        return result;
    }

    public static int ReadLength(ReadOnlySpan<byte> input, ref int position) =>
        ReadSigned(input, ref position) is var value ? checked((int)((value << 1) ^ (value >> 63))) : 0;

    /// <summary>Writes an unsigned varint, as the zigzag form of another number.</summary>
    public static void WriteLength(IBufferWriter<byte> output, int length) => WriteSigned(output, (length >>> 1) ^ -(length & 1));

    public long Number(int id) => (long)this[id]!;

    public ThriftStruct Child(int id) => (ThriftStruct)this[id]!;

    public IEnumerable<ThriftStruct> Children(int id) => ((object[])this[id]!).Cast<ThriftStruct>();

    public byte[] ToBytes()
    {
        var output = new ArrayBufferWriter<byte>();
        WriteValue(output, this);
        return output.WrittenSpan.ToArray();
    }

    private static long ReadSigned(ReadOnlySpan<byte> input, ref int position) =>
        Varint.TryReadLong(input, ref position, out var value) ? value : throw new InvalidDataException("The Parquet file is truncated.");

    private static void WriteSigned(IBufferWriter<byte> output, long value) =>
        output.Advance(Varint.WriteLong(output.GetSpan(Varint.MaximumLongSize), value));

    private static object ReadValue(ReadOnlySpan<byte> input, ref int position, int type)
    {
        switch (type)
        {
            case True or False:
                return type == True;
            case Int8:
                return (long)(sbyte)input[position++];
            case Int16 or Int32 or Int64:
                return ReadSigned(input, ref position);
            case Binary:
                var length = ReadLength(input, ref position);
                position += length;
                return input.Slice(position - length, length).ToArray();
            case List:
                var header = input[position++];
                var items = new object[Math.Min(input.Length, header >> 4 == 15 ? ReadLength(input, ref position) : header >> 4)];
                for (var i = 0; i < items.Length; i++)
                {
                    items[i] = ReadValue(input, ref position, header & 15);
                }

                return items;
            default:
                return type == Struct ? Read(input, ref position)
                    : throw new InvalidDataException($"The Thrift type {type} is unexpected.");
        }
    }

    private static byte TypeOf(object value) => value switch
    {
        bool flag => flag ? True : False,
        int => Int32,
        long => Int64,
        string or byte[] => Binary,
        object[] => List,
        _ => Struct,
    };

    private static void WriteValue(ArrayBufferWriter<byte> output, object value)
    {
        switch (value)
        {
            case int or long:
                WriteSigned(output, value as int? ?? (long)value);
                break;
            case string or byte[]:
                var bytes = value as byte[] ?? Encoding.UTF8.GetBytes((string)value);
                WriteLength(output, bytes.Length);
                output.Write(bytes);
                break;
            case object[] items:
                output.Write([(byte)((Math.Min(items.Length, 15) << 4) | TypeOf(items[0]))]);
                if (items.Length >= 15)
                {
                    WriteLength(output, items.Length);
                }

                Array.ForEach(items, item => WriteValue(output, item));
                break;
            case ThriftStruct nested:
                // Parquet's field ids are close enough for the short form of a field's header.
                var previous = 0;
                foreach (var (id, field) in nested.fields.Where(static field => field.Value is not null))
                {
                    output.Write([(byte)(((id - previous) << 4) | TypeOf(field!))]);
                    WriteValue(output, field!);
                    previous = id;
                }

                output.Write([(byte)0]);
                break;
        }
    }
}
