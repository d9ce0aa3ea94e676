namespace ActorBroker.Connect.Data;

/// <summary>Writes the bytes that Kafka's JsonConverter writes. A result is valid until the next call. Not thread-safe.</summary>
internal sealed class ConnectJsonWriter(int cacheSize = 1000)
{
    private readonly JacksonOutput output = new();
    private readonly ConnectSchemaCache<EncodedSchema> schemas = new(static schema => new(schema, null), cacheSize);
    private LargeJsonValues? heldBack;

    /// <summary>Gets whether Decimals are numbers rather than base64.</summary>
    public bool NumericDecimals { get; init; }

    public bool? ReplaceNullWithDefault { get; init; }

    /// <summary>Gets whether a decimal or an instant without a schema is written as a number. Java's converter rejects them.</summary>
    public bool AcceptsSchemalessLogicals { get; init; }

    /// <summary>Gets what receives the large values of a payload. If it is set, it must complete each result.</summary>
    public LargeJsonValues? LargeValues { get; init; }

    public ReadOnlySpan<byte> Payload(ConnectData data)
    {
        output.Clear();
        return WritePayload(data).Written;
    }

    public ReadOnlySpan<byte> Envelope(ConnectData data)
    {
        output.Clear();
        output.Raw(EnvelopePrefix(data.Schema));
        return WritePayload(data).Raw('}').Written;
    }

    private JacksonOutput WritePayload(ConnectData data)
    {
        LargeValues?.Clear();
        heldBack = LargeValues;
        return Write(data.Schema is null ? null : schemas.Get(data.Schema), data.Schema, data.Value);
    }

    /// <summary>Returns the cached bytes that precede the payload in an envelope.</summary>
    private ReadOnlySpan<byte> EnvelopePrefix(ConnectSchema? schema)
    {
        if (schema is null)
        {
            return "{\"schema\":null,\"payload\":"u8;
        }

        var encoded = schemas.Get(schema);
        if (encoded.Prefix is null)
        {
            heldBack = null;
            output.Clear();
            output.Raw("{\"schema\":"u8);
            WriteSchema(encoded, schema, null);
            encoded.Prefix = output.Raw(",\"payload\":"u8).Written.ToArray();
            output.Clear();
        }

        return encoded.Prefix;
    }

    private JacksonOutput Write(EncodedSchema? encoded, ConnectSchema? schema, object? value, bool isResolved = false)
    {
        value ??= ConnectValues.ResolveNull(schema, !isResolved && ReplaceNullWithDefault != false, encoded?.Field);
        if (value is not null && schema is not null && !ConnectValidation.HasType(schema, value))
        {
            throw ConnectValidation.Mismatch(schema, value, encoded!.Field);
        }

        return value switch
        {
            null => output.Raw("null"u8),
            string { Length: >= LargeJsonValues.MinLength } when heldBack is not null => heldBack.Add(output, value),
            string text => output.String(text),
            long number => output.Integer(number),
            int number => output.Integer(number),
            ConnectStruct fields when encoded is not null =>
                WriteStruct(schema!.Target is null ? encoded : schemas.Get(fields.Schema), fields),
            ConnectMap map => WriteMap(encoded, schema, map),
            bool flag => output.Raw(flag ? "true"u8 : "false"u8),
            double number => output.Float(number),
            float number => output.Float(number),
            short number => output.Integer(number),
            sbyte number => output.Integer(number),
            ConnectInstant instant when schema is not null => output.Integer(ConnectValues.Encode(schema, instant)),
            ConnectDecimal number when schema is not null =>
                NumericDecimals ? output.Raw(number.ToString()) : output.Bytes(ConnectValues.Encode(schema, number)),
            ConnectDecimal number when AcceptsSchemalessLogicals => output.Raw(number.ToString()),
            ConnectInstant instant when AcceptsSchemalessLogicals => output.Integer(instant.Milliseconds),
            byte[] { Length: >= LargeJsonValues.MinLength } when heldBack is not null => heldBack.Add(output, value),
            byte[] bytes => output.Bytes(bytes),
            IReadOnlyList<object?> list => WriteArray(encoded?.Values, schema?.ValueSchema, list),
            _ => throw new ConnectDataException($"Cannot write {ConnectValues.Describe(value)} as JSON without a schema."),
        };
    }

    private JacksonOutput WriteStruct(EncodedSchema encoded, ConnectStruct value)
    {
        output.Raw('{');
        for (var i = 0; i < encoded.Fields.Length; i++)
        {
            output.Raw(encoded.Fields[i].Label);
            Write(encoded.Fields[i], value.Schema.Fields[i].Schema, value.Get(i, ReplaceNullWithDefault), isResolved: true).Raw(',');
        }

        return output.Close('}');
    }

    private JacksonOutput WriteArray(EncodedSchema? encoded, ConnectSchema? items, IReadOnlyList<object?> list)
    {
        output.Raw('[');
        for (var i = 0; i < list.Count; i++)
        {
            Write(encoded, items, list[i]).Raw(',');
        }

        return output.Close(']');
    }

    private JacksonOutput WriteMap(EncodedSchema? encoded, ConnectSchema? schema, ConnectMap map)
    {
        var keys = schema?.KeySchema;
        var isObject = keys is null ? HasStringKeys(map) : keys.Type == ConnectType.String;
        output.Raw(isObject ? '{' : '[');
        foreach (var (key, value) in map.Entries)
        {
            output.Raw(isObject ? default : "["u8);
            var name = isObject ? key ?? ConnectValues.ResolveNull(keys, ReplaceNullWithDefault != false, encoded?.Field) ?? "null" : key;
            Write(encoded?.Keys, keys, name).Raw(isObject ? ':' : ',');
            Write(encoded?.Values, schema?.ValueSchema, value).Raw(isObject ? ","u8 : "],"u8);
        }

        return output.Close(isObject ? '}' : ']');
    }

    private static bool HasStringKeys(ConnectMap map)
    {
        foreach (var entry in map.Entries)
        {
            if (entry.Key is not string)
            {
                return false;
            }
        }

        return true;
    }

    private JacksonOutput WriteSchema(EncodedSchema? encoded, ConnectSchema? schema, string? field)
    {
        if (schema is null || encoded is null)
        {
            return output.Raw("null"u8);
        }

        output.Raw("{\"type\":"u8).String(ConnectJsonSchemaReader.TypeNames[(int)schema.Type]);
        WriteChildSchemas(encoded, schema);
        Member("optional").Raw(schema.IsOptional ? "true"u8 : "false"u8);
        WriteIfSet("name", schema.Name);
        WriteIfSet("version", schema.Version);
        WriteIfSet("doc", schema.Doc);
        if (!schema.Parameters.IsEmpty)
        {
            Member("parameters").Raw('{');
            foreach (var (name, value) in schema.Parameters)
            {
                output.String(name).Raw(':').String(value).Raw(',');
            }

            output.Close('}');
        }

        WriteIfSet("default", schema.Default, encoded, schema);
        WriteIfSet("field", field);
        return output.Raw('}');
    }

    private void WriteChildSchemas(EncodedSchema encoded, ConnectSchema schema)
    {
        switch (schema.Type)
        {
            case ConnectType.Array:
                Member("items");
                WriteSchema(encoded.Values, schema.ValueSchema, null);
                break;
            case ConnectType.Map:
                Member("keys");
                WriteSchema(encoded.Keys, schema.KeySchema, null);
                Member("values");
                WriteSchema(encoded.Values, schema.ValueSchema, null);
                break;
            case ConnectType.Struct when schema.Target is not null:
                throw new ConnectDataException($"An envelope cannot hold the recursive schema {schema}. Set schemas.enable=false.");
            case ConnectType.Struct:
                Member("fields").Raw('[');
                foreach (var (index, field) in schema.Fields.Index())
                {
                    WriteSchema(encoded.Fields[index], field.Schema, field.Name).Raw(',');
                }

                output.Close(']');
                break;
        }
    }

    private void WriteIfSet(string name, object? value, EncodedSchema? encoded = null, ConnectSchema? schema = null)
    {
        if (value is not null)
        {
            Member(name);
            Write(encoded, schema, value);
        }
    }

    private JacksonOutput Member(string name) => output.Raw(',').String(name).Raw(':');

    /// <summary>The bytes that are the same for every value of a schema.</summary>
    private sealed class EncodedSchema(ConnectSchema schema, string? name)
    {
        public string? Field { get; } = name;

        public byte[] Label { get; } = name is null ? [] : new JacksonOutput().String(name).Raw(':').Written.ToArray();

        public EncodedSchema[] Fields { get; } = [.. schema.Fields.Select(static child => new EncodedSchema(child.Schema, child.Name))];

        public EncodedSchema? Keys { get; } = schema.KeySchema is { } keys ? new(keys, name) : null;

        public EncodedSchema? Values { get; } = schema.ValueSchema is { } values ? new(values, name) : null;

        public byte[]? Prefix { get; set; }
    }
}
