using ActorBroker.Connect;
using MongoDB.Bson;
using MongoDB.Bson.IO;
using MongoDB.Bson.Serialization;
using MongoDB.Bson.Serialization.Serializers;

namespace ActorBroker.Connectors.MongoDb.Bson;

/// <summary>
/// Converts untrusted text and bytes to the driver's documents and back. Invalid input is a <see cref="ConnectDataException"/>.
/// </summary>
internal static class BsonCodec
{
    /// <summary>MongoDB's limit. The driver's readers have none, and would overflow the stack.</summary>
    public const int MaxDepth = 200;

    // A request nests a document further, and fails as a whole beyond MongoDB's limit. MongoDB stores at most 180 levels.
    private const int MaxEncodedDepth = MaxDepth - 10;

    private static readonly BsonBinaryWriterSettings WriterSettings =
        new() { FixOldBinarySubTypeOnOutput = false, MaxSerializationDepth = MaxEncodedDepth, MaxDocumentSize = int.MaxValue };

    /// <summary>Parses Extended JSON in its canonical, relaxed, legacy and shell forms.</summary>
    /// <param name="what">The subject of an error message.</param>
    public static BsonValue ParseValue(string json, string what) => Guard(what, "is not valid Extended JSON", () =>
    {
        var marked = NegativeZero.Mark(json);
        using var reader = new ShallowJsonReader(marked.Trim());
        var value = BsonValueSerializer.Instance.Deserialize(BsonDeserializationContext.CreateRoot(reader));
        value = marked == json ? value : NegativeZero.Restore(value);
        return reader.IsAtEndOfFile() ? value : throw new FormatException("Text follows the value.");
    });

    public static BsonDocument Parse(string json, string what) =>
        ParseValue(json, what) as BsonDocument ?? throw new ConnectDataException($"{what} is not a JSON object.");

    /// <exception cref="PluginSettingsException">The value is not a JSON array of objects.</exception>
    public static BsonDocument[] ParseListSetting(string setting, string? json)
    {
        try
        {
            return string.IsNullOrWhiteSpace(json) ? []
                : ParseValue(json, "The value") is BsonArray items && items.All(static item => item.IsBsonDocument)
                    ? [.. items.Cast<BsonDocument>()]
                    : throw new ConnectDataException("Expected a JSON array of objects.");
        }
        catch (ConnectDataException error)
        {
            throw new PluginSettingsException(setting, error.Message);
        }
    }

    public static BsonDocument Decode(byte[] bytes, string what) => Guard(what, "is not a valid BSON document", () =>
    {
        using var reader = new ShallowBinaryReader(new MemoryStream(bytes), bytes.Length);
        var document = BsonDocumentSerializer.Instance.Deserialize(BsonDeserializationContext.CreateRoot(reader));
        document = reader.HasNegativeZero ? NegativeZero.Restore(document).AsBsonDocument : document;
        return reader.IsAtEndOfFile() ? document : throw new FormatException("Bytes follow the document.");
    });

    public static byte[] Encode(BsonDocument document) =>
        Guard("The document", "cannot be stored as BSON", () => document.ToBson(BsonDocumentSerializer.Instance, WriterSettings));

    private static T Guard<T>(string what, string problem, Func<T> convert)
    {
        try
        {
            return convert();
        }
        catch (Exception error) when (error is FormatException or BsonException or ArgumentException or InvalidOperationException
            or OverflowException or IOException or InvalidCastException or IndexOutOfRangeException or NotSupportedException)
        {
            throw new ConnectDataException($"{what} {problem}: {error.Message}", error);
        }
    }

    private static int Deeper(int depth) =>
        depth < MaxDepth ? depth + 1 : throw new FormatException($"It is nested more than {MaxDepth} levels deep.");

    private sealed class ShallowJsonReader(string json) : JsonReader(json)
    {
        private int depth;

        public override void ReadStartDocument()
        {
            depth = Deeper(depth);
            base.ReadStartDocument();
        }

        public override void ReadStartArray()
        {
            depth = Deeper(depth);
            base.ReadStartArray();
        }

        public override void ReadEndDocument()
        {
            depth--;
            base.ReadEndDocument();
        }

        public override void ReadEndArray()
        {
            depth--;
            base.ReadEndArray();
        }
    }

    private sealed class ShallowBinaryReader(Stream stream, int length)
        : BsonBinaryReader(stream, new() { FixOldBinarySubTypeOnInput = false, MaxDocumentSize = length })
    {
        private int depth;

        public bool HasNegativeZero { get; private set; }

        public override double ReadDouble()
        {
            var number = base.ReadDouble();
            var isNegativeZero = number == 0 && double.IsNegative(number);
            HasNegativeZero |= isNegativeZero;
            return isNegativeZero ? NegativeZero.Marker : number;
        }

        public override void ReadStartDocument()
        {
            depth = Deeper(depth);
            base.ReadStartDocument();
        }

        public override void ReadStartArray()
        {
            depth = Deeper(depth);
            base.ReadStartArray();
        }

        public override void ReadEndDocument()
        {
            depth--;
            base.ReadEndDocument();
        }

        public override void ReadEndArray()
        {
            depth--;
            base.ReadEndArray();
        }
    }
}
