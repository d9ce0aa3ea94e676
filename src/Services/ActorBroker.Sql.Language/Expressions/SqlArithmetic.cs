using System.Numerics;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Syntax;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Language.Expressions;

/// <summary>Compiles arithmetic. As in Java, integers wrap on overflow and doubles follow IEEE 754.</summary>
internal static class SqlArithmetic
{
    private const int MinQuotientScale = 6;

    public static SqlOperand Sign(SqlUnary node, SqlOperand operand)
    {
        Func<object, object> negate = operand.Type.Kind switch
        {
            SqlTypeKind.Int or SqlTypeKind.Null => value => -(int)value,
            SqlTypeKind.BigInt => value => -(long)value,
            SqlTypeKind.Double => value => -(double)value,
            SqlTypeKind.Decimal => value => -(SqlDecimal)value,
            _ => throw new SqlException($"A sign requires a number, but the expression has the type {operand.Type}.", node.Span),
        };
        return node.Operator == SqlUnaryOperator.Plus ? operand : operand.Map(node, operand.Type, negate);
    }

    public static SqlOperand Binary(SqlBinary node, SqlOperand left, SqlOperand right, SqlLimits limits)
    {
        var type = SqlCoercion.CommonType(left.Type, right.Type);
        if (type?.Kind == SqlTypeKind.Decimal)
        {
            var result = DecimalResult(node.Operator, left.Type, right.Type);
            return left.Combine(right, node, result, (x, y) =>
                Apply(node.Operator, SqlCasts.ToDecimal(x), SqlCasts.ToDecimal(y), result.Scale).Fit(result));
        }

        var operation = type?.Kind switch
        {
            SqlTypeKind.Int or SqlTypeKind.Null => IntegerOperation<int>(node.Operator),
            SqlTypeKind.BigInt => IntegerOperation<long>(node.Operator),
            SqlTypeKind.Double => Operation<double>(node.Operator),
            SqlTypeKind.String when node.Operator == SqlBinaryOperator.Add => Concatenate,
            _ => throw new SqlException(
                $"Arithmetic requires numbers, but the operands have the types {left.Type} and {right.Type}. Use CAST or a function.",
                node.Span),
        };
        return left.ConvertTo(type).Combine(right.ConvertTo(type), node, type, operation);

        object Concatenate(object x, object y)
        {
            limits.ValueSize.Check(SqlValues.EstimateSize(x) + SqlValues.EstimateSize(y), "The concatenated string", node.Span);
            return (string)x + (string)y;
        }
    }

    private static Func<object, object, object> Operation<T>(SqlBinaryOperator op)
        where T : INumber<T> => op switch
        {
            SqlBinaryOperator.Add => (x, y) => (T)x + (T)y,
            SqlBinaryOperator.Subtract => (x, y) => (T)x - (T)y,
            SqlBinaryOperator.Multiply => (x, y) => (T)x * (T)y,
            SqlBinaryOperator.Divide => (x, y) => (T)x / (T)y,
            _ => (x, y) => (T)x % (T)y,
        };

    // .NET throws if the minimum value is divided by -1.
    private static Func<object, object, object> IntegerOperation<T>(SqlBinaryOperator op)
        where T : INumber<T> => op switch
        {
            SqlBinaryOperator.Divide => (x, y) => T.IsZero((T)y) ? throw DivisionByZero() : (T)y == -T.One ? -(T)x : (T)x / (T)y,
            SqlBinaryOperator.Modulo => (x, y) => T.IsZero((T)y) ? throw DivisionByZero() : (T)y == -T.One ? T.Zero : (T)x % (T)y,
            _ => Operation<T>(op),
        };

    private static SqlDecimal Apply(SqlBinaryOperator op, SqlDecimal x, SqlDecimal y, int scale) => op switch
    {
        SqlBinaryOperator.Add => x + y,
        SqlBinaryOperator.Subtract => x - y,
        SqlBinaryOperator.Multiply => x * y,
        _ when y.Unscaled.IsZero => throw DivisionByZero(),
        SqlBinaryOperator.Divide => x.Divide(y, scale),
        _ => x % y,
    };

    private static SqlType DecimalResult(SqlBinaryOperator op, SqlType left, SqlType right)
    {
        var (leftDigits, rightDigits) = (SqlCoercion.IntegerDigits(left), SqlCoercion.IntegerDigits(right));
        var (digits, scale) = op switch
        {
            SqlBinaryOperator.Multiply => (leftDigits + rightDigits + 1, left.Scale + right.Scale),
            SqlBinaryOperator.Divide => (leftDigits + right.Scale, Math.Max(MinQuotientScale, left.Scale + rightDigits + right.Scale + 1)),
            SqlBinaryOperator.Modulo => (Math.Min(leftDigits, rightDigits), Math.Max(left.Scale, right.Scale)),
            _ => (Math.Max(leftDigits, rightDigits) + 1, Math.Max(left.Scale, right.Scale)),
        };
        return SqlCoercion.BoundedDecimal(digits, scale);
    }

    public static SqlValueException DivisionByZero() => new("Division by zero. Use NULLIF(divisor, 0) to get NULL without an error.");
}
