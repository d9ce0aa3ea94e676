using System.Globalization;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Syntax;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Language.Expressions;

/// <summary>Compiles literals and the ARRAY, MAP and STRUCT constructors.</summary>
internal static class SqlConstructors
{
    public static SqlOperand Literal(SqlExpression node, object? value)
    {
        var type = value switch
        {
            null => SqlType.Null,
            bool => SqlType.Boolean,
            int => SqlType.Int,
            long => SqlType.BigInt,
            double => SqlType.Double,
            string => SqlType.String,
            _ => throw new ArgumentOutOfRangeException(nameof(value)),
        };
        return SqlOperand.Constant(node, type, value);
    }

    /// <summary>Returns a constant of the narrowest exact type that holds the number.</summary>
    public static SqlOperand Number(SqlExpression node, string text) =>
        int.TryParse(text, CultureInfo.InvariantCulture, out var small) ? Literal(node, small)
        : long.TryParse(text, CultureInfo.InvariantCulture, out var large) ? Literal(node, large)
        : SqlDecimal.TryParse(text.Trim(), out var number) && number.Type is { Precision: <= SqlDecimal.MaxPrecision } type
            ? SqlOperand.Constant(node, type, number.Fit(type))
            : throw new SqlException($"Expected a number of at most {SqlDecimal.MaxPrecision} digits.", node.Span);

    public static SqlOperand Array(SqlArrayConstructor node, SqlOperand[] items, SqlExpressionBinder binder)
    {
        var (type, unified) = Unify(AdaptLiterals(items));
        SqlOperand[] elements = [.. unified.Select(binder.Confine)];
        var limits = binder.Options.Limits;
        return new SqlOperand(node, SqlType.Array(type), row => EvaluateAll(elements, row, limits)).Fold(elements);
    }

    public static SqlOperand Map(SqlMapConstructor node, SqlOperand[] keys, SqlOperand[] values, SqlExpressionBinder binder)
    {
        (var keyType, keys) = Unify(AdaptLiterals(keys));
        (var valueType, values) = Unify(AdaptLiterals(values));
        SqlOperand[] operands = [.. keys.Concat(values).Select(binder.Confine)];
        var limits = binder.Options.Limits;
        return binder.Confine(new SqlOperand(node, SqlType.Map(keyType, valueType), row =>
        {
            var (items, map) = (EvaluateAll(operands, row, limits), new SqlMap(keys.Length));
            for (var i = 0; i < keys.Length; i++)
            {
                if (items[i] is { } key)
                {
                    map[key] = items[keys.Length + i];
                }
                else
                {
                    SqlFailureScope.Report(new("A map key cannot be NULL."));
                }
            }

            return map;
        }).Fold(operands));
    }

    public static SqlOperand Struct(SqlStructConstructor node, SqlOperand[] values, SqlExpressionBinder binder)
    {
        var type = SqlTypeResolver.Struct([.. node.Fields.Zip(values, (field, value) => new SqlField(field.Name, value.Type))], node.Span);
        SqlOperand[] fields = [.. values.Select(binder.Confine)];
        var limits = binder.Options.Limits;
        return new SqlOperand(node, type, row => new SqlStruct(type, EvaluateAll(fields, row, limits))).Fold(fields);
    }

    /// <summary>Converts the operands to their common type.</summary>
    public static (SqlType Type, SqlOperand[] Operands) Unify(SqlOperand[] operands)
    {
        var common = operands.Aggregate(SqlType.Null, (type, next) => SqlCoercion.CommonType(type, next.Type) ?? throw next.Mismatch(type));
        return (common, [.. operands.Select(operand => operand.ConvertTo(common))]);
    }

    /// <summary>Converts the literals in a list to or from STRING, to match the first element that has a type.</summary>
    public static SqlOperand[] AdaptLiterals(SqlOperand[] items)
    {
        var type = items.Select(item => item.Type).FirstOrDefault(type => type != SqlType.Null, SqlType.Null);
        return [.. items.Select(item => (item.Value, type.Kind) switch
        {
            (not null, _) when item.Syntax is SqlArrayConstructor or SqlMapConstructor or SqlStructConstructor =>
                item.ConvertTo(AdaptMembers(item.Type, type)),
            _ when item.Syntax is not (SqlLiteral or SqlDecimalLiteral) => item,
            (string text, _) when type.IsNumeric => Number(item.Syntax, text),
            (string text, SqlTypeKind.Boolean) when SqlCasts.ParseBoolean(text) is { } flag => Literal(item.Syntax, flag),
            (string, SqlTypeKind.Date or SqlTypeKind.Time or SqlTypeKind.Timestamp) or (_, SqlTypeKind.String) => item.ConvertTo(type),
            _ => item,
        })];
    }

    /// <summary>Returns the type of a nested literal whose text and numbers are converted to the members of another type.</summary>
    private static SqlType AdaptMembers(SqlType literal, SqlType wanted) => (literal.Kind, wanted.Kind) switch
    {
        (SqlTypeKind.Array, SqlTypeKind.Array) => SqlType.Array(AdaptMembers(literal.Element, wanted.Element)),
        (SqlTypeKind.Map, SqlTypeKind.Map) => SqlType.Map(AdaptMembers(literal.Key, wanted.Key), AdaptMembers(literal.Value, wanted.Value)),
        (SqlTypeKind.Struct, SqlTypeKind.Struct) => SqlType.Struct(literal.Fields.Select(field =>
            wanted.IndexOfField(field.Name) is >= 0 and var i ? new(field.Name, AdaptMembers(field.Type, wanted.Fields[i].Type)) : field)),
        (SqlTypeKind.String, _) when wanted.IsNumeric || wanted.IsTemporal => wanted,
        (_, SqlTypeKind.String) when literal.IsNumeric || literal == SqlType.Boolean => wanted,
        _ => literal,
    };

    private static object?[] EvaluateAll(SqlOperand[] operands, object?[] row, SqlLimits limits)
    {
        var values = new object?[operands.Length];
        long size = 0;
        for (var i = 0; i < values.Length; i++)
        {
            values[i] = operands[i].Evaluate(row);
            limits.ValueSize.Check(size += SqlValues.EstimateSize(values[i]), "The ARRAY, MAP or STRUCT", operands[i].Span);
        }

        return values;
    }
}
