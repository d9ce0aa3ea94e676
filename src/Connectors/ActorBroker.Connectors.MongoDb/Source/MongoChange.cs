using ActorBroker.Connectors.MongoDb.Bson;

namespace ActorBroker.Connectors.MongoDb.Source;

/// <summary>The fields of a change event. Those that the event lacks have their defaults.</summary>
internal struct MongoChange
{
    public RawDocument Token;
    public RawElement Operation;
    public RawDocument Namespace;
    public RawDocument RenamedTo;
    public RawDocument Key;
    public RawElement Id;
    public long ClusterTime;
    public long? WallTime;
    public RawDocument Before;
    public RawDocument After;
    public RawDocument Update;
    public RawDocument Session;
    public long TransactionNumber;
    public long Bytes;

    /// <summary>Gets Debezium's <c>op</c>, or null for an event that changes no single document.</summary>
    public readonly string? Code => Operation.Utf8 switch
    {
        var name when name.SequenceEqual("insert"u8) => "c",
        var name when name.SequenceEqual("update"u8) || name.SequenceEqual("replace"u8) => "u",
        var name when name.SequenceEqual("delete"u8) => "d",
        _ => null,
    };

    public readonly long TimeMs => WallTime ?? (ClusterTime >>> 32) * 1000;

    /// <summary>Adds an event, or one of the fragments into which MongoDB splits a large event.</summary>
    /// <returns>Whether the event is complete.</returns>
    public bool Add(RawDocument fragment)
    {
        var isLast = true;
        Bytes += fragment.Bytes.Length;
        foreach (var field in fragment)
        {
            var name = field.Name.Span;
            switch (name.Length)
            {
                case 2 when name.SequenceEqual("ns"u8):
                    Namespace = field.Children;
                    break;
                case 2 when name.SequenceEqual("to"u8):
                    RenamedTo = field.Children;
                    break;
                case 3 when name.SequenceEqual("_id"u8):
                    Token = field.Children;
                    break;
                case 4 when name.SequenceEqual("lsid"u8):
                    Session = field.Children;
                    break;
                case 8 when name.SequenceEqual("wallTime"u8):
                    WallTime = field.Number;
                    break;
                case 9 when name.SequenceEqual("txnNumber"u8):
                    TransactionNumber = field.Number;
                    break;
                case 10 when name.SequenceEqual("splitEvent"u8):
                    isLast = field.Children["fragment"u8].Number == field.Children["of"u8].Number;
                    break;
                case 11 when name.SequenceEqual("clusterTime"u8):
                    ClusterTime = field.Number;
                    break;
                case 11 when name.SequenceEqual("documentKey"u8):
                    (Key, Id) = (field.Children, field.Children["_id"u8]);
                    break;
                case 12 when name.SequenceEqual("fullDocument"u8):
                    After = field.Children;
                    break;
                case 13 when name.SequenceEqual("operationType"u8):
                    Operation = field;
                    break;
                case 17 when name.SequenceEqual("updateDescription"u8):
                    Update = field.Children;
                    break;
                case 24 when name.SequenceEqual("fullDocumentBeforeChange"u8):
                    Before = field.Children;
                    break;
            }
        }

        return isLast;
    }
}
