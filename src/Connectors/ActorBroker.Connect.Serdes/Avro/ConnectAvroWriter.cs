using System.Globalization;
using ActorBroker.Connect.Data;
using ActorBroker.Schemas;
using Avro.IO;

namespace ActorBroker.Connect.Serdes;

/// <summary>Encodes the values of one Connect schema. Thread-safe. Invalid input throws <see cref="ConnectDataException"/>.</summary>
/// <param name="root">The schema, or null for schemaless data.</param>
internal sealed class ConnectAvroWriter(ConnectSchema? root, AvroMappingOptions options)
{
    public AvroSchema Schema { get; } = ConnectToAvroSchema.Convert(root, options);

    /// <summary>Appends a value without framing. After a failure, the stream may hold part of it.</summary>
    public void Write(Stream output, object? value) => Write(output, Schema, value);

    /// <summary>Appends a value in the Avro schema from which the Connect schema was derived.</summary>
    public void Write(Stream output, AvroSchema source, object? value) => Write(new BinaryEncoder(output), source.Root, root, value, null);

    private static ConnectDataException Invalid(string? field, string reason) =>
        new($"{(field is null ? "A value" : $"Field '{field}'")} {reason}.");

    private void Write(BinaryEncoder output, AvroType type, ConnectSchema? schema, object? value, string? field)
    {
        if (type.Kind == AvroKind.Union)
        {
            WriteUnion(output, type, schema, value, field);
        }
        else if (schema is null && type.Kind == AvroKind.Record)
        {
            WriteSchemaless(output, type, value, field);
        }
        else if (schema is not null && (value is null || !ConnectValidation.HasType(schema, value)))
        {
            throw ConnectValidation.Mismatch(schema, value, field);
        }
        else
        {
            WriteValue(output, type, schema, value!, field);
        }
    }

    private void WriteValue(BinaryEncoder output, AvroType type, ConnectSchema? schema, object value, string? field)
    {
        switch (value)
        {
            case string text when type.Kind == AvroKind.Enum:
                output.WriteEnum(type.Symbols.TryGetValue(options.ScrubInvalidNames ? ConnectAvroNames.Scrub(text) : text, out var ordinal)
                    ? ordinal
                    : throw Invalid(field, $"is not a symbol of {type}"));
                break;
            case string text:
                output.WriteString(text);
                break;
            case long or int or short or sbyte:
                output.WriteLong(Convert.ToInt64(value, CultureInfo.InvariantCulture));
                break;
            case bool flag:
                output.WriteBoolean(flag);
                break;
            case float number:
                output.WriteFloat(number);
                break;
            case double number:
                output.WriteDouble(number);
                break;
            case ConnectInstant instant:
                output.WriteLong(ConnectValues.Encode(schema!, instant));
                break;
            case ConnectDecimal number when type.Kind == AvroKind.Fixed:
                var digits = ConnectValues.Encode(schema!, number);
                var padding = Enumerable.Repeat(digits[0] > 0x7F ? byte.MaxValue : byte.MinValue, Math.Max(0, type.Size - digits.Length));
                WriteValue(output, type, schema, padding.Concat(digits).ToArray(), field);
                break;
            case ConnectDecimal number:
                output.WriteBytes(ConnectValues.Encode(schema!, number));
                break;
            case byte[] bytes when type.Kind == AvroKind.Fixed:
                output.WriteFixed(bytes.Length == type.Size ? bytes : throw Invalid(field, $"must have {type.Size} bytes"));
                break;
            case byte[] bytes:
                output.WriteBytes(bytes);
                break;
            case ConnectStruct inner:
                WriteRecord(output, type, inner);
                break;
            case ConnectMap map:
                WriteMap(output, type, schema, map, field);
                break;
            default:
                WriteArray(output, type, schema, (IReadOnlyList<object?>)value, field);
                break;
        }
    }

    private void WriteRecord(BinaryEncoder output, AvroType type, ConnectStruct value)
    {
        for (var i = 0; i < value.Values.Length; i++)
        {
            var (name, schema) = value.Schema.Fields[i];
            var keepNull = (options.IgnoreDefaultForNullables ?? value.Schema.IsChangeEvent) && schema.IsOptional;
            Write(output, type.Fields.GetAt(i).Value.Type, schema, keepNull ? value.Values[i] : value[i], name);
        }
    }

    private void WriteArray(BinaryEncoder output, AvroType type, ConnectSchema? schema, IReadOnlyList<object?> items, string? field)
    {
        output.SetItemCount(items.Count);
        for (var i = 0; i < items.Count; i++)
        {
            Write(output, type.Element, schema?.ValueSchema, items[i], field);
        }

        output.WriteArrayEnd();
    }

    private void WriteMap(BinaryEncoder output, AvroType type, ConnectSchema? schema, ConnectMap map, string? field)
    {
        output.SetItemCount(map.Count);
        foreach (var (key, value) in map.Entries)
        {
            if (type.Kind == AvroKind.Map)
            {
                output.WriteString(key as string ?? throw Invalid(field, "has a map key that is not a string"));
                Write(output, type.Element, schema?.ValueSchema, value, field);
            }
            else
            {
                Write(output, type.Element.Fields["key"].Type, schema?.KeySchema, key, field);
                Write(output, type.Element.Fields["value"].Type, schema?.ValueSchema, value, field);
            }
        }

        output.WriteMapEnd();
    }

    private void WriteUnion(BinaryEncoder output, AvroType type, ConnectSchema? schema, object? value, string? field)
    {
        var index = 0;
        if (value is ConnectStruct { Schema.Name: ConnectAvroNames.UnionStruct } union && union.Schema == schema)
        {
            index = union.Values.IndexOfAnyExcept((object?)null);
            (schema, value) = index < 0 ? (schema, null) : (schema.Fields[index].Schema, union.Values[index]);
        }

        if (value is null)
        {
            index = Array.FindIndex(type.Children, static branch => branch.Kind == AvroKind.Null);
            output.WriteUnionIndex(index >= 0 ? index : throw Invalid(field, "is null, but its union is not optional"));
            return;
        }

        index += Array.FindIndex(type.Children, 0, index + 1, static branch => branch.Kind == AvroKind.Null) >= 0 ? 1 : 0;
        output.WriteUnionIndex(index);
        Write(output, type.Children[index], schema, value, field);
    }

    /// <summary>Schemaless data is a record with one optional field per type.</summary>
    private void WriteSchemaless(BinaryEncoder output, AvroType type, object? value, string? field)
    {
        var slot = value switch
        {
            null => "",
            bool => "boolean",
            byte[] => "bytes",
            double => "double",
            float => "float",
            sbyte or short or int => "int",
            long => "long",
            string => "string",
            IReadOnlyList<object?> => "array",
            ConnectMap => "map",
            _ => throw Invalid(field, $"has the type {value.GetType().Name}, which needs a schema"),
        };
        foreach (var (name, candidate) in type.Fields)
        {
            WriteUnion(output, candidate.Type, null, name == slot ? value : null, field);
        }
    }
}
