using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using MongoDB.Bson;
using MongoDB.Bson.Serialization;
using MongoDB.Bson.Serialization.Serializers;

namespace ActorBroker.Connectors.MongoDb.Bson;

/// <summary>A field of a <see cref="RawDocument"/>. The default stands for a missing field.</summary>
internal readonly record struct RawElement(BsonType Type, ReadOnlyMemory<byte> Name, ReadOnlyMemory<byte> Value)
{
    public bool Exists => Type != BsonType.EndOfDocument;

    public string NameText => Encoding.UTF8.GetString(Name.Span);

    /// <summary>Gets the bytes of a string, without its length and terminator.</summary>
    public ReadOnlySpan<byte> Utf8 => Type is BsonType.String or BsonType.Symbol or BsonType.JavaScript ? Value.Span[4..^1] : default;

    public string Text => Encoding.UTF8.GetString(Utf8);

    /// <summary>Gets the value of an integer, a date or a timestamp.</summary>
    public long Number => Type switch
    {
        BsonType.Int32 => BinaryPrimitives.ReadInt32LittleEndian(Value.Span),
        BsonType.Int64 or BsonType.DateTime or BsonType.Timestamp => BinaryPrimitives.ReadInt64LittleEndian(Value.Span),
        _ => 0,
    };

    /// <summary>Gets the content of a document or an array; otherwise the default.</summary>
    public RawDocument Children => Type is BsonType.Document or BsonType.Array ? new(Value) : default;

    public bool HasValueOf(RawElement other) => Type == other.Type && Value.Span.SequenceEqual(other.Value.Span);

    /// <summary>Returns the value as the driver's type.</summary>
    public BsonValue ToDriver() => RawDocument.Of([this]).ToDriver()[0];
}

/// <summary>
/// The bytes of a well-formed BSON document. Unlike the driver's types, it holds everything that MongoDB stores, such as invalid
/// UTF-8 and repeated names. The default stands for a missing document, and has no fields.
/// </summary>
internal readonly struct RawDocument(ReadOnlyMemory<byte> bytes)
{
    public static IBsonSerializer<RawDocument> Serializer { get; } = new CopyingSerializer();

    public ReadOnlyMemory<byte> Bytes => bytes;

    public bool Exists => !bytes.IsEmpty;

    public RawElement this[ReadOnlySpan<byte> name]
    {
        get
        {
            foreach (var element in this)
            {
                if (element.Name.Span.SequenceEqual(name))
                {
                    return element;
                }
            }

            return default;
        }
    }

    public static RawDocument Of(IEnumerable<RawElement> elements)
    {
        var output = new ArrayBufferWriter<byte>();
        output.Write<byte>([0, 0, 0, 0]);
        foreach (var (type, name, value) in elements)
        {
            output.Write([(byte)type]);
            output.Write(name.Span);
            output.Write<byte>([0]);
            output.Write(value.Span);
        }

        byte[] document = [.. output.WrittenSpan, 0];
        BinaryPrimitives.WriteInt32LittleEndian(document, document.Length);
        return new(document);
    }

    /// <exception cref="FormatException">The text is not the base64 of a document.</exception>
    public static RawDocument FromBase64(string text)
    {
        var document = Convert.FromBase64String(text);
        try
        {
            if (document is [_, _, _, _, .., 0] && BinaryPrimitives.ReadInt32LittleEndian(document) == document.Length
                && new RawDocument(document).ToList().Count > 0)
            {
                return new(document);
            }
        }
        catch (ArgumentOutOfRangeException)
        {
            // A field extends beyond the document.
        }

        throw new FormatException("The bytes are not a BSON document.");
    }

    public string ToBase64() => Convert.ToBase64String(bytes.Span);

    /// <summary>Returns a document that the driver writes without parsing it.</summary>
    public RawBsonDocument ToDriver() => new(bytes.ToArray());

    public List<RawElement> ToList() => [.. this];

    public Enumerator GetEnumerator() => new(bytes.IsEmpty ? default : bytes[4..^1]);

    internal struct Enumerator(ReadOnlyMemory<byte> rest)
    {
        public RawElement Current { get; private set; }

        public bool MoveNext()
        {
            var span = rest.Span;
            if (span.IsEmpty)
            {
                return false;
            }

            var type = span[0] == 0xFF ? BsonType.MinKey : (BsonType)span[0];
            var nameLength = span[1..].IndexOf((byte)0);
            var length = LengthOf(type, span[(nameLength + 2)..]);
            Current = new(type, rest.Slice(1, nameLength), rest.Slice(nameLength + 2, length));
            rest = rest[(nameLength + 2 + length)..];
            return true;
        }

        private static int LengthOf(BsonType type, ReadOnlySpan<byte> value) => type switch
        {
            BsonType.Double or BsonType.DateTime or BsonType.Timestamp or BsonType.Int64 => 8,
            BsonType.String or BsonType.JavaScript or BsonType.Symbol => BinaryPrimitives.ReadInt32LittleEndian(value) + 4,
            BsonType.Document or BsonType.Array or BsonType.JavaScriptWithScope => BinaryPrimitives.ReadInt32LittleEndian(value),
            BsonType.Binary => BinaryPrimitives.ReadInt32LittleEndian(value) + 5,
            BsonType.Undefined or BsonType.Null or BsonType.MinKey or BsonType.MaxKey => 0,
            BsonType.ObjectId => 12,
            BsonType.Boolean => 1,
            BsonType.Int32 => 4,
            BsonType.Decimal128 => 16,
            BsonType.RegularExpression => value.IndexOf((byte)0) + 1 is var options ? options + value[options..].IndexOf((byte)0) + 1 : 0,
            BsonTypes.DbPointer => BinaryPrimitives.ReadInt32LittleEndian(value) + 16,
            _ => throw new FormatException($"The BSON type {(int)type} is unknown."),
        };
    }

    private sealed class CopyingSerializer : SerializerBase<RawDocument>
    {
        public override RawDocument Deserialize(BsonDeserializationContext context, BsonDeserializationArgs args)
        {
            using var slice = context.Reader.ReadRawBsonDocument();
            var copy = GC.AllocateUninitializedArray<byte>(slice.Length);
            slice.GetBytes(0, copy, 0, copy.Length);
            return new(copy);
        }
    }
}

internal static class BsonTypes
{
    /// <summary>A deprecated type that MongoDB still stores, but the driver does not know.</summary>
    public const BsonType DbPointer = (BsonType)0x0C;
}
