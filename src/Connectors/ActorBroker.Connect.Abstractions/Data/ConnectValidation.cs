namespace ActorBroker.Connect;

/// <summary>Checks values against schemas. Messages name types and fields, never values.</summary>
internal static class ConnectValidation
{
    public static void Check(ConnectSchema schema, object? value, string? field)
    {
        if (!(value is null ? schema.IsOptional : HasType(schema, value)))
        {
            throw Mismatch(schema, value, field);
        }

        if (value is not null && schema.Type >= ConnectType.Array)
        {
            CheckContent(schema.Resolved, value, field);
        }
    }

    public static ConnectDataException Mismatch(ConnectSchema schema, object? value, string? field)
    {
        var subject = field is null ? "A value" : $"Field '{field}'";
        return new(value switch
        {
            null => $"{subject} is null, but its schema ({schema}) is not optional.",
            ConnectStruct => $"{subject} is a struct whose schema differs from the expected schema ({schema}).",
            _ => $"{subject} has the type {value.GetType().Name}, which does not match its schema ({schema}).",
        });
    }

    /// <summary>Returns whether a value has the schema's CLR type, without checking its elements or fields.</summary>
    public static bool HasType(ConnectSchema schema, object value) => schema.LogicalType switch
    {
        ConnectLogicalType.None => schema.Type switch
        {
            ConnectType.Int8 => value is sbyte,
            ConnectType.Int16 => value is short,
            ConnectType.Int32 => value is int,
            ConnectType.Int64 => value is long,
            ConnectType.Float32 => value is float,
            ConnectType.Float64 => value is double,
            ConnectType.Boolean => value is bool,
            ConnectType.String => value is string,
            ConnectType.Bytes => value is byte[],
            ConnectType.Array => value is IReadOnlyList<object?>,
            ConnectType.Map => value is ConnectMap,
            _ => value is ConnectStruct inner && inner.Schema == schema.Resolved,
        },
        ConnectLogicalType.Decimal => value is ConnectDecimal,
        _ => value is ConnectInstant,
    };

    private static void CheckContent(ConnectSchema schema, object value, string? field)
    {
        switch (value)
        {
            case ConnectStruct inner:
                for (var i = 0; i < schema.Fields.Length; i++)
                {
                    Check(schema.Fields[i].Schema, inner[i], schema.Fields[i].Name);
                }

                break;
            case ConnectMap map when schema is { KeySchema: { } keys, ValueSchema: { } values }:
                foreach (var entry in map.Entries)
                {
                    Check(keys, entry.Key, field);
                    Check(values, entry.Value, field);
                }

                break;
            case IReadOnlyList<object?> list when schema.ValueSchema is { } items:
                for (var i = 0; i < list.Count; i++)
                {
                    Check(items, list[i], field);
                }

                break;
        }
    }
}
