using System.Collections;
using System.Globalization;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActorBroker.Streams;

/// <summary>
/// Shows Avro records with the fields of their schema, and Protobuf messages in Protobuf's JSON. It finds both libraries by
/// name, so that applications without them do not need them.
/// </summary>
/// <param name="plain">The options without this converter.</param>
internal sealed class SchemaValueConverter(JsonSerializerOptions plain) : JsonConverterFactory
{
    private const string SpecificRecord = "Avro.Specific.ISpecificRecord";
    private const string GenericRecord = "Avro.Generic.GenericRecord";
    private const string Message = "Google.Protobuf.IMessage";

    public override bool CanConvert(Type typeToConvert) =>
        (Find(typeToConvert, SpecificRecord) ?? Find(typeToConvert, GenericRecord) ?? Find(typeToConvert, Message)) is not null;

    public override JsonConverter CreateConverter(Type typeToConvert, JsonSerializerOptions options) =>
        (JsonConverter)Activator.CreateInstance(typeof(Converter<>).MakeGenericType(typeToConvert), plain)!;

    /// <summary>Returns the type itself, its base type or its interface with the given name.</summary>
    private static Type? Find(Type? type, string name) =>
        type is null || type.FullName == name ? type : type.GetInterface(name) ?? Find(type.BaseType, name);

    private static object Get(object owner, string property) => owner.GetType().GetProperty(property)!.GetValue(owner)!;

    private static void WriteRecord(Utf8JsonWriter writer, object record, JsonSerializerOptions options)
    {
        var specific = Find(record.GetType(), SpecificRecord);
        var type = specific ?? Find(record.GetType(), GenericRecord)!;
        var get = type.GetMethod(specific is null ? "GetValue" : "Get", [typeof(int)])!;
        writer.WriteStartObject();
        foreach (var field in (IEnumerable)Get(type.GetProperty("Schema")!.GetValue(record)!, "Fields"))
        {
            writer.WritePropertyName((string)field.GetType().GetField("Name")!.GetValue(field)!);
            WriteDatum(writer, get.Invoke(record, [Get(field, "Pos")]), options);
        }

        writer.WriteEndObject();
    }

    private static void WriteDatum(Utf8JsonWriter writer, object? datum, JsonSerializerOptions options)
    {
        switch (datum)
        {
            case Enum:
                writer.WriteStringValue(datum.ToString());
                break;
            case IDictionary map:
                writer.WriteStartObject();
                foreach (DictionaryEntry entry in map)
                {
                    writer.WritePropertyName((string)entry.Key);
                    WriteDatum(writer, entry.Value, options);
                }

                writer.WriteEndObject();
                break;
            case IList items and not byte[]:
                writer.WriteStartArray();
                foreach (var item in items)
                {
                    WriteDatum(writer, item, options);
                }

                writer.WriteEndArray();
                break;
            case IFormattable number when number.GetType().FullName == "Avro.AvroDecimal":
                writer.WriteRawValue(number.ToString()!.Replace(CultureInfo.CurrentCulture.NumberFormat.NumberDecimalSeparator, "."));
                break;
            case not null when (Find(datum.GetType(), "Avro.Generic.GenericEnum") ?? Find(datum.GetType(), "Avro.Generic.GenericFixed"))
                is { } wrapper:
                WriteDatum(writer, wrapper.GetProperty("Value")!.GetValue(datum), options);
                break;
            default:
                JsonSerializer.Serialize(writer, datum, options);
                break;
        }
    }

    private sealed class Converter<T>(JsonSerializerOptions plain) : JsonConverter<T>
    {
        private static readonly Type? MessageType = Find(typeof(T), Message);

        public override T? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        {
            if (MessageType is null)
            {
                return Find(typeof(T), GenericRecord) is null
                    ? JsonSerializer.Deserialize<T>(ref reader, plain)
                    : throw new NotSupportedException("A generic Avro record cannot be read without its schema.");
            }

            var parser = typeof(T).GetProperty("Parser")?.GetValue(null) ?? throw new NotSupportedException($"{typeof(T)} has no parser.");
            var parse = Find(parser.GetType(), "Google.Protobuf.MessageParser")!.GetMethod("ParseJson")!;
            try
            {
                return (T?)parse.Invoke(parser, [JsonElement.ParseValue(ref reader).GetRawText()]);
            }
            catch (TargetInvocationException error)
            {
                throw new JsonException(error.InnerException?.Message, error.InnerException);
            }
        }

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options)
        {
            if (MessageType?.Assembly.GetType("Google.Protobuf.JsonFormatter")!.GetMethod("ToDiagnosticString") is { } format)
            {
                // Unlike the standard formatter, this one accepts an Any of an unknown type.
                JsonElement.Parse((string)format.Invoke(null, [value])!).WriteTo(writer);
            }
            else
            {
                WriteRecord(writer, value!, options);
            }
        }
    }
}
