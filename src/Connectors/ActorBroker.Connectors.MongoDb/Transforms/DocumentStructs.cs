using System.Globalization;
using ActorBroker.Connect;
using ActorBroker.Connectors.Debezium;
using MongoDB.Bson;

namespace ActorBroker.Connectors.MongoDb.Transforms;

/// <summary>Infers a schema from a document, and converts the document to a struct of that schema.</summary>
/// <param name="arraysAsDocuments">Whether an array becomes a struct with the fields _0, _1 and so on.</param>
internal sealed class DocumentStructs(bool arraysAsDocuments, NameAdjustment fieldNames)
{
    private const int MaxSchemas = 1000;

    private static readonly ConnectSchema Text = ConnectSchema.String.Optional();
    private static readonly ConnectSchema Regex =
        ConnectSchema.Struct(new("regex", Text), new("options", Text)) with { Name = "io.debezium.mongodb.regex", IsOptional = true };

    private readonly HashSet<ConnectSchema> known = [];

    /// <param name="name">The schema's name, from which those of nested documents are derived.</param>
    /// <param name="added">Fields that follow the document's.</param>
    /// <exception cref="ConnectDataException">An array mixes types.</exception>
    public ConnectStruct Convert(BsonDocument document, string? name, params IReadOnlyList<(string Name, ConnectData Data)> added)
    {
        document = Normalize(document).AsBsonDocument;
        var fields =
            FieldsOf([document], name ?? "null").Concat(added.Select(static each => new ConnectField(each.Name, each.Data.Schema!)));
        var schema = Intern(ConnectSchema.Struct(fields) with { Name = name });
        return new(
            schema, [.. document.Select((field, i) => ValueOf(field.Value, schema.Fields[i].Schema)),
                .. added.Select(static each => each.Data.Value)]);
    }

    private static object? ValueOf(BsonValue? value, ConnectSchema schema) => value switch
    {
        null or BsonNull or BsonUndefined => null,
        BsonDocument document =>
            new ConnectStruct(schema, [.. schema.Fields.Select(field => ValueOf(document.GetValue(field.Name, null), field.Schema))]),
        BsonArray items => items.Select(item => ValueOf(item, schema.ValueSchema!)).ToArray(),
        BsonString text => text.Value,
        BsonInt32 or BsonInt64 when schema.Type == ConnectType.Float64 => value.ToDouble(),
        BsonInt32 when schema.Type == ConnectType.Int64 => value.ToInt64(),
        BsonDouble number when schema.Type == ConnectType.String => number.Value.ToString(CultureInfo.InvariantCulture),
        BsonInt32 or BsonInt64 when schema.Type == ConnectType.String => value.ToString(),
        BsonInt32 number => number.Value,
        BsonInt64 number => number.Value,
        BsonDouble number => number.Value,
        BsonBoolean flag => flag.Value,
        BsonBinaryData binary => binary.Bytes,
        BsonDateTime date => new ConnectInstant(date.MillisecondsSinceEpoch),
        BsonTimestamp time => new ConnectInstant((uint)time.Timestamp * 1000L),
        BsonRegularExpression regex => new ConnectStruct(schema, [regex.Pattern, regex.Options]),
        BsonJavaScript script => script.Code,
        BsonSymbol symbol => symbol.Name,
        BsonMinKey => "MinKey",
        BsonMaxKey => "MaxKey",
        _ => value.ToString(),
    };

    private static ConnectSchema ScalarSchema(BsonValue value) => value.BsonType switch
    {
        BsonType.Int32 => ConnectSchema.Int32.Optional(),
        BsonType.Int64 => ConnectSchema.Int64.Optional(),
        BsonType.Double => ConnectSchema.Float64.Optional(),
        BsonType.Boolean => ConnectSchema.Boolean.Optional(),
        BsonType.Binary => ConnectSchema.Bytes.Optional(),
        BsonType.DateTime or BsonType.Timestamp => ConnectSchema.Timestamp.Optional(),
        BsonType.RegularExpression => Regex,
        _ => Text,
    };

    private static IEnumerable<ConnectField> FieldsOf(IEnumerable<BsonDocument> documents, string name) => documents
        .SelectMany(static document => document)
        .GroupBy(static field => field.Name, static field => field.Value)
        .Select(values => new ConnectField(values.Key, Infer(values, name, values.Key)));

    /// <summary>Returns one schema for all values at a place, such as the items of an array or one field of those items.</summary>
    private static ConnectSchema Infer(IEnumerable<BsonValue> values, string parent, string field)
    {
        var present = values.Where(static value => value is not (BsonNull or BsonUndefined)).ToList();
        if (present.Count == 0)
        {
            return Text;
        }

        if (present.TrueForAll(static value => value.IsBsonArray))
        {
            return ConnectSchema.Array(Infer(present.SelectMany(static value => value.AsBsonArray), parent, field)).Optional();
        }

        if (present.TrueForAll(static value => value.IsBsonDocument))
        {
            var schema = ConnectSchema.Struct(FieldsOf(present.Cast<BsonDocument>(), $"{parent}.{field}"));
            return schema with { Name = schema.Fields.IsEmpty ? null : $"{parent}.{field}", IsOptional = true };
        }

        if (present.TrueForAll(static value => value.IsNumeric))
        {
            return Widen(present);
        }

        var scalar = ScalarSchema(present[0]);
        return present.TrueForAll(value => value is not (BsonArray or BsonDocument) && ReferenceEquals(ScalarSchema(value), scalar))
            ? scalar
            : throw new ConnectDataException($"The field '{field}' in an array has values of the types "
                + $"{string.Join(" and ", present.Select(static value => value.BsonType).Distinct())}. Set array.encoding=document.");
    }

    /// <summary>Returns the narrowest schema that holds all numbers exactly. Like a Decimal128, they are text if no other does.</summary>
    private static ConnectSchema Widen(List<BsonValue> numbers)
    {
        const long MaxExact = 1L << 53;
        var widest = numbers.Find(static one => one.IsDecimal128) ?? numbers.Find(static one => one.IsDouble)
            ?? numbers.Find(static one => one.IsInt64) ?? numbers[0];
        var wouldRound = widest.IsDouble && numbers.Exists(static one => one is BsonInt64 { Value: > MaxExact or < -MaxExact });
        return wouldRound ? Text : ScalarSchema(widest);
    }

    /// <summary>Adjusts names, and replaces what becomes a struct with a document.</summary>
    private BsonValue Normalize(BsonValue value)
    {
        switch (value)
        {
            case BsonJavaScriptWithScope script:
                return new BsonDocument { { "code", script.Code }, { "scope", Normalize(script.Scope) } };
            case BsonArray items:
                return arraysAsDocuments
                    ? new BsonDocument(items.Select((item, index) => new BsonElement($"_{index}", Normalize(item))))
                    : new BsonArray(items.Select(Normalize));
            case BsonDocument document:
                BsonDocument adjusted = [];
                foreach (var field in document)
                {
                    // A struct cannot have an empty name.
                    var name = field.Name.Length == 0 ? "_" : fieldNames.AdjustField(field.Name);
                    adjusted[name] = adjusted.Contains(name)
                        ? throw new ConnectDataException(
                            $"Two fields have the adjusted name '{name}'. Set field.name.adjustment.mode=avro_unicode.")
                        : Normalize(field.Value);
                }

                return adjusted;
            default:
                return value;
        }
    }

    // Converters cache by the schema's identity.
    private ConnectSchema Intern(ConnectSchema schema)
    {
        if (known.TryGetValue(schema, out var existing))
        {
            return existing;
        }

        if (known.Count == MaxSchemas)
        {
            known.Clear();
        }

        known.Add(schema);
        return schema;
    }
}
