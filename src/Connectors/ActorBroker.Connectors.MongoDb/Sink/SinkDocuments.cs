using ActorBroker.Connect;
using ActorBroker.Connect.Data;
using ActorBroker.Connect.Data.Debezium;
using ActorBroker.Connectors.MongoDb.Bson;
using MongoDB.Bson;

namespace ActorBroker.Connectors.MongoDb.Sink;

/// <summary>A record's key and value as documents. Each is converted when it is first used, and is null if the record has none.</summary>
/// <param name="rowDepth">The level of the value at which a row's columns are: 1, or 2 in an envelope.</param>
internal sealed class SinkDocuments(SinkRecord record, UnavailableValue placeholder, int rowDepth)
{
    public SinkRecord Record => record;

    public BsonDocument? Key => field ??= ToDocument(record.Record.Key, "The key", 0);

    public BsonDocument? Value => field ??= ToDocument(record.Record.Value, "The value", rowDepth);

    /// <summary>Returns whether a column is Debezium's placeholder. The conversion gives all of its forms this one.</summary>
    public bool IsUnavailable(BsonValue column) => column is BsonString { Value: { Length: > 0 } text } && text == placeholder.Text;

    private static BsonDecimal128 ToDecimal(ConnectDecimal number) => Decimal128.TryParse(number.ToString(), out var exact)
        ? new(exact)
        : throw new ConnectDataException("A decimal has more than the 34 digits of MongoDB's Decimal128. Cast the field to a string.");

    private BsonDocument? ToDocument(ConnectData data, string what, int columnDepth) => data.Value switch
    {
        null => null,
        string json => BsonCodec.Parse(json, what),
        byte[] bytes => BsonCodec.Decode(bytes, what),
        ConnectStruct or ConnectMap => (BsonDocument)Convert(data.Value, 1, columnDepth),
        _ => throw new ConnectDataException(
            $"{what} is {ConnectValues.Describe(data.Value)}, not a document. Wrap it with the HoistField transform."),
    };

    private BsonValue Convert(object? value, int depth, int columnDepth)
    {
        switch (value)
        {
            case ConnectStruct or ConnectMap or IReadOnlyList<object?> when depth > BsonCodec.MaxDepth:
                throw new ConnectDataException($"The record is nested more than {BsonCodec.MaxDepth} levels deep.");
            case ConnectStruct row:
                var document = new BsonDocument();
                for (var i = 0; i < row.Values.Length; i++)
                {
                    document.Add(row.Schema.Fields[i].Name, Member(row.Values[i]));
                }

                return document;
            case ConnectMap map:
                var members = new BsonDocument();
                foreach (var (name, member) in map.Entries)
                {
                    members[name as string ?? JavaText.Of(name)] = Member(member);
                }

                return members;
            case IReadOnlyList<object?> items:
                return new BsonArray(items.Select(item => Convert(item, depth + 1, 0)));
            default:
                return value switch
                {
                    null => BsonNull.Value,
                    string text => new BsonString(text),
                    int number => new BsonInt32(number),
                    long number => new BsonInt64(number),
                    short number => new BsonInt32(number),
                    sbyte number => new BsonInt32(number),
                    double number => new BsonDouble(number),
                    float number => new BsonDouble(number),
                    bool flag => (BsonBoolean)flag,
                    byte[] bytes => new BsonBinaryData(bytes),
                    ConnectInstant time => new BsonDateTime(time.Milliseconds),
                    ConnectDecimal number => ToDecimal(number),
                    _ => throw new ConnectDataException($"Cannot convert {ConnectValues.Describe(value)} to BSON."),
                };
        }

        BsonValue Member(object? member) =>
            depth == columnDepth && placeholder.Matches(member) ? placeholder.Text : Convert(member, depth + 1, columnDepth);
    }
}
