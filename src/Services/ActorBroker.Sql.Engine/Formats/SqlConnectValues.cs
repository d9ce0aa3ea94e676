using System.Globalization;
using System.Text;
using ActorBroker.Connect;
using ActorBroker.Connect.Data;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Engine.Formats;

/// <summary>Converts Connect's values to SQL's and back. Failures are <see cref="FormatException"/>.</summary>
internal static class SqlConnectValues
{
    public static object? ToSql(object? value, SqlType type) => (value, type.Kind) switch
    {
        (null, _) or (string, SqlTypeKind.String) or (long, SqlTypeKind.BigInt) or (int, SqlTypeKind.Int) => value,
        (double, SqlTypeKind.Double) or (bool, SqlTypeKind.Boolean) or (byte[], SqlTypeKind.Bytes) => value,
        (_, SqlTypeKind.String) => ToText(value),
        (string text, _) => SqlWireValues.Parse(text, type),
        (sbyte or short or int or long, _) => SqlWireValues.FromInteger(Convert.ToInt64(value, CultureInfo.InvariantCulture), type),
        (float number, SqlTypeKind.Double) => (double)number,
        (float or double, SqlTypeKind.Decimal) => SqlWireValues.Parse(ToText(value), type),
        (ConnectDecimal number, SqlTypeKind.Decimal) => SqlWireValues.Fit(SqlDecimal.From(number), type),
        (ConnectDecimal number, SqlTypeKind.Double) => number.ToDouble(),
        (ConnectInstant instant, SqlTypeKind.Date) => SqlWireValues.FromInteger(instant.Days, type),

        // An INTEGER can hold only the days of a date or the milliseconds of a time of day.
        (ConnectInstant instant, SqlTypeKind.Int) when instant.Milliseconds % ConnectInstant.DayMs == 0 => instant.Days,
        (ConnectInstant instant, _) => SqlWireValues.FromInteger(instant.Milliseconds, type),
        _ => ToNested(value, type),
    };

    /// <summary>Returns a converter from a SQL type to a schema. Fields are matched by name.</summary>
    /// <exception cref="FormatException">The schema cannot hold the type.</exception>
    public static Func<object?, object?> CreateConverter(SqlType type, ConnectSchema? schema)
    {
        var target = SqlConnectTypes.ToType(schema, foldsNames: false);
        if (IsDictionaryAsStruct(type, target))
        {
            return static value => value is null ? null : new ConnectMap();
        }

        var widens = type.Kind is SqlTypeKind.Int or SqlTypeKind.BigInt && target.Kind is SqlTypeKind.BigInt or SqlTypeKind.Double;
        if (schema is null || (type.Kind != target.Kind && !widens))
        {
            throw new FormatException($"The type is {type}, but the schema has {target}.");
        }

        var convert = type.Kind switch
        {
            SqlTypeKind.Struct => CreateStructConverter(type, schema),
            SqlTypeKind.Map => CreateMapConverter(type, schema),
            SqlTypeKind.Array when CreateConverter(type.Element, schema.ValueSchema) is var item =>
                value => ((object?[])value).Select(item).ToArray(),
            _ => value => ToScalar(value, schema, target),
        };
        return value => value is null ? null : convert(value);
    }

    /// <summary>Sources that 0.4.0 created store a JSON object without declared properties as an empty struct.</summary>
    public static bool IsDictionaryAsStruct(SqlType declared, SqlType found) =>
        declared is { Kind: SqlTypeKind.Struct, Fields: [] } && found is { Kind: SqlTypeKind.Map, Key.Kind: SqlTypeKind.String };

    private static object ToNested(object value, SqlType type)
    {
        switch (value, type.Kind)
        {
            case (ConnectStruct fields, SqlTypeKind.Struct):
                return new SqlStruct(type, [.. type.Fields.Select(member =>
                    SqlConnectTypes.IndexOf(fields.Schema, member.Name) is >= 0 and var i ? ToSql(fields.Values[i], member.Type) : null)]);
            case (ConnectMap entries, SqlTypeKind.Struct):
                return new SqlStruct(type, [.. type.Fields.Select(member => ToSql(
                    entries.FirstOrDefault(entry => member.Name.Equals(entry.Key as string, StringComparison.OrdinalIgnoreCase)).Value,
                    member.Type))]);
            case (ConnectMap entries, SqlTypeKind.Map):
                var map = new SqlMap(entries.Count);
                foreach (var (key, item) in entries.Entries)
                {
                    map[ToSql(key, type.Key) ?? throw new FormatException("A map has a null key.")] = ToSql(item, type.Value);
                }

                return map;
            case (IReadOnlyList<object?> items, SqlTypeKind.Array):
                return items.Select(item => ToSql(item, type.Element)).ToArray();
            default:
                throw SqlWireValues.Mismatch(type);
        }
    }

    private static string ToText(object value) => value switch
    {
        ConnectInstant instant => SqlValues.ToText(instant.Milliseconds),
        ConnectStruct or ConnectMap or IReadOnlyList<object?> => Encoding.UTF8.GetString(AppendJson(new(), value).Written),
        _ => SqlValues.ToText(value),
    };

    private static JacksonOutput AppendJson(JacksonOutput json, object? value) => value switch
    {
        null => json.Raw("null"u8),
        ConnectStruct fields => AppendObject(json, fields.Schema.Fields.Select((member, i) => (member.Name, fields.Values[i]))),
        ConnectMap map => AppendObject(json, map.Select(static entry => (SqlValues.ToText(entry.Key), entry.Value))),
        IReadOnlyList<object?> items => items.Aggregate(json.Raw('['), static (text, item) => AppendJson(text, item).Raw(',')).Close(']'),
        string or byte[] => json.String(ToText(value)),
        float number => json.Float(number),
        double number => json.Float(number),
        _ => json.Raw(ToText(value)),
    };

    private static JacksonOutput AppendObject(JacksonOutput json, IEnumerable<(string Name, object? Value)> members) =>
        members.Aggregate(json.Raw('{'), static (text, one) => AppendJson(text.String(one.Name).Raw(':'), one.Value).Raw(',')).Close('}');

    private static object ToScalar(object value, ConnectSchema schema, SqlType target) => (value, schema.Type) switch
    {
        (string text, _) => SqlSurrogates.Repair(text),
        (SqlDecimal number, _) => SqlWireValues.Fit(number, target).ToConnect(),
        (DateOnly date, _) => ConnectInstant.From(date),
        (DateTime or TimeOnly, _) => new ConnectInstant(SqlWireValues.ToInteger(value)!.Value),
        (int and (< sbyte.MinValue or > sbyte.MaxValue), ConnectType.Int8)
            or (int and (< short.MinValue or > short.MaxValue), ConnectType.Int16)
            => throw new FormatException($"A number does not fit the schema's {schema}."),
        (int or long or double, _) => JavaNumbers.Cast(value, schema.Type),
        _ => value,
    };

    private static Func<object, object> CreateMapConverter(SqlType type, ConnectSchema schema)
    {
        var (keys, values) = (CreateConverter(type.Key, schema.KeySchema), CreateConverter(type.Value, schema.ValueSchema));
        return value =>
        {
            var map = new ConnectMap();
            foreach (var (key, item) in (SqlMap)value)
            {
                map[keys(key)] = values(item);
            }

            return map;
        };
    }

    private static Func<object, object> CreateStructConverter(SqlType type, ConnectSchema schema)
    {
        var members = type.Fields.Select(member => BindField(member, schema)).ToArray();
        var defaults = schema.Fields.Select(static member => member.Schema.Default).ToArray();
        var required = schema.Fields.Where((member, i) =>
            member.Schema is { IsOptional: false, Default: null } && !members.Any(bound => bound.Index == i));
        if (required.Select(static member => member.Name).FirstOrDefault() is { } missing)
        {
            throw new FormatException($"The schema requires the field '{missing}'. Add a column with that name.");
        }

        return value =>
        {
            object?[] values = [.. defaults];
            for (var i = 0; i < members.Length; i++)
            {
                values[members[i].Index] = members[i].Convert(((SqlStruct)value).Values[i]);
            }

            return new ConnectStruct(schema, values);
        };
    }

    private static (int Index, Func<object?, object?> Convert) BindField(SqlField member, ConnectSchema schema)
    {
        try
        {
            return SqlConnectTypes.IndexOf(schema, member.Name) is >= 0 and var index
                ? (index, CreateConverter(member.Type, schema.Fields[index].Schema))
                : throw new FormatException("The schema has no field with this name.");
        }
        catch (FormatException error)
        {
            throw new FormatException($"{member.Name}: {error.Message}", error);
        }
    }
}
