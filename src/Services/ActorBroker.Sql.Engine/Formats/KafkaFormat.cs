using System.Buffers;
using System.Buffers.Binary;
using System.Numerics;
using System.Text;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Engine.Formats;

/// <summary>Reads at most one column, as Kafka's serializers write it.</summary>
internal sealed class KafkaRowReader(SqlRecordPart part, int[] slots) : SqlRowReader(slots)
{
    private readonly SqlType? type = slots is [>= 0] ? part.Columns[0].Type : null;

    public override bool Read(ReadOnlySpan<byte> bytes, object?[] row)
    {
        if (type is not null)
        {
            row[Slots[0]] = (type.Kind, bytes.Length) switch
            {
                (SqlTypeKind.String, _) => Encoding.UTF8.GetString(bytes),
                (SqlTypeKind.Bytes, _) => bytes.ToArray(),
                (SqlTypeKind.Int, sizeof(int)) => BinaryPrimitives.ReadInt32BigEndian(bytes),
                (SqlTypeKind.BigInt, sizeof(long)) => BinaryPrimitives.ReadInt64BigEndian(bytes),
                (SqlTypeKind.Double, sizeof(double)) => BinaryPrimitives.ReadDoubleBigEndian(bytes),
                _ => throw new FormatException(
                    $"{part.Columns[0].Name}: {bytes.Length} bytes are not a binary {type}. For a number as text, use the JSON format."),
            };
        }

        return true;
    }
}

/// <summary>Writes at most one column, as Kafka's serializers do.</summary>
internal sealed class KafkaRowWriter(SqlRecordPart part, int[] slots) : SqlRowWriter(part, slots)
{
    public static void WriteBigEndian<T>(T number, IBufferWriter<byte> output)
        where T : IBinaryInteger<T>
    {
        number.TryWriteBigEndian(output.GetSpan(number.GetByteCount()), out var written);
        output.Advance(written);
    }

    protected override void Encode(object?[] row, IBufferWriter<byte> output)
    {
        switch (row[Slots[0]])
        {
            case string text:
                Encoding.UTF8.GetBytes(text, output);
                break;
            case int number:
                WriteBigEndian(number, output);
                break;
            case long number:
                WriteBigEndian(number, output);
                break;
            case double number:
                WriteBigEndian(BitConverter.DoubleToInt64Bits(number), output);
                break;
            case byte[] bytes:
                output.Write(bytes);
                break;
            default:
                throw new FormatException($"The KAFKA format does not support the type {Part.Columns[0].Type}.");
        }
    }
}
