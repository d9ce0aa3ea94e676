using System.Numerics;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Syntax;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Language.Expressions;

/// <summary>Compiles comparisons, BETWEEN and IN. A comparison with NULL is false.</summary>
internal static class SqlComparisons
{
    public static SqlOperand Binary(SqlBinary node, SqlOperand left, SqlOperand right)
    {
        left = AdaptTimeText(left, right);
        left = left.ConvertTo(ComparisonType(left, AdaptTimeText(right, left)));
        var (evaluate, test) = (left.Evaluate, CreateTest(node.Operator, left, right));
        return new SqlOperand(node, SqlType.Boolean, row => SqlValues.Box(test(evaluate(row), row))).Fold(left, right);
    }

    public static SqlOperand Between(SqlBetween node, SqlOperand value, SqlOperand low, SqlOperand high)
    {
        value = AdaptTimeText(value, low);
        var above = CreateTest(SqlBinaryOperator.GreaterOrEqual, value, low);
        var below = CreateTest(SqlBinaryOperator.LessOrEqual, value, high);
        return new(
            node, SqlType.Boolean, row => SqlValues.Box((value.Evaluate(row) is { } x && above(x, row) && below(x, row)) != node.Negated));
    }

    public static SqlOperand In(SqlIn node, SqlOperand value, SqlOperand[] items)
    {
        var all = UnifyList(value, items);
        var constants = all[1..].Select(item => item.Value).ToHashSet(SqlValueComparer.Instance);
        var computed = Array.FindAll(all[1..], item => !item.IsFolded);
        return new(node, SqlType.Boolean, row => SqlValues.Box((all[0].Evaluate(row) is { } x && Contains(x, row)) != node.Negated));

        bool Contains(object wanted, object?[] row)
        {
            var found = constants.Contains(wanted);
            for (var i = 0; i < computed.Length && !found; i++)
            {
                found = SqlValueComparer.Instance.Equals(wanted, computed[i].Evaluate(row));
            }

            return found;
        }
    }

    /// <summary>Returns the value and the items of IN, converted to their common type.</summary>
    public static SqlOperand[] UnifyList(SqlOperand value, SqlOperand[] items)
    {
        var (_, all) = SqlConstructors.Unify(SqlConstructors.AdaptLiterals([value, .. items.Select(item => AdaptTimeText(item, value))]));
        return all;
    }

    /// <summary>Returns a test of the left operand's value and the row, so that several tests can share one evaluation.</summary>
    public static Func<object?, object?[], bool> CreateTest(SqlBinaryOperator op, SqlOperand left, SqlOperand right)
    {
        right = AdaptTimeText(right, left);
        var type = ComparisonType(left, right);
        if (op is >= SqlBinaryOperator.Less and <= SqlBinaryOperator.GreaterOrEqual && (type.IsNested || type == SqlType.Boolean))
        {
            throw new SqlException($"{type.BaseName} values can be compared only for equality.", left.Span.To(right.Span));
        }

        var (other, comparer) = (right.ConvertTo(type).Evaluate, SqlValueComparer.Instance);
        Func<object?, object?[], bool> test = (op, type.Kind) switch
        {
            (SqlBinaryOperator.IsDistinctFrom, _) => (x, row) => !comparer.Equals(x, other(row)),
            (SqlBinaryOperator.IsNotDistinctFrom, _) => (x, row) => comparer.Equals(x, other(row)),
            (_, SqlTypeKind.Int) => NumberTest<int>(op, other),
            (_, SqlTypeKind.BigInt) => NumberTest<long>(op, other),
            (_, SqlTypeKind.Double) => NumberTest<double>(op, other),
            (SqlBinaryOperator.Equal, _) => (x, row) => x is not null && comparer.Equals(x, other(row)),
            (SqlBinaryOperator.NotEqual, _) => (x, row) => x is not null && other(row) is { } y && !comparer.Equals(x, y),
            _ => (x, row) => x is not null && other(row) is { } y && Holds(op, comparer.Compare(x, y), 0),
        };
        var cast = SqlCasts.Find(left.Type, type)!;
        return left.Type == type ? test : (x, row) => test(x is null ? null : cast(x), row);
    }

    private static Func<object?, object?[], bool> NumberTest<T>(SqlBinaryOperator op, Func<object?[], object?> other)
        where T : INumber<T> => (x, row) => x is not null && other(row) is { } y && Holds(op, (T)x, (T)y);

    public static bool Holds<T>(SqlBinaryOperator op, T x, T y)
        where T : INumber<T> => op switch
        {
            SqlBinaryOperator.Equal => x == y,
            SqlBinaryOperator.NotEqual => x != y,
            SqlBinaryOperator.Less => x < y,
            SqlBinaryOperator.LessOrEqual => x <= y,
            SqlBinaryOperator.Greater => x > y,
            _ => x >= y,
        };

    private static SqlType ComparisonType(SqlOperand left, SqlOperand right) => SqlCoercion.CommonType(left.Type, right.Type)
        ?? (!left.Type.IsNested && SqlCoercion.CanAssign(left.Type, right.Type) ? right.Type
            : !left.Type.IsNested && SqlCoercion.CanAssign(right.Type, left.Type) ? left.Type
            : throw new SqlException($"Cannot compare {left.Type} with {right.Type}. Use CAST on one side.", left.Span.To(right.Span)));

    /// <summary>Converts a time to milliseconds if it is compared with a pseudo column that holds a time.</summary>
    public static SqlOperand AdaptTimeText(SqlOperand operand, SqlOperand other) =>
        other is { Syntax: SqlColumnReference { Name: "ROWTIME" or "WINDOWSTART" or "WINDOWEND" }, Type.Kind: SqlTypeKind.BigInt }
        && operand.Value is string or DateTime or DateOnly
            ? SqlConstructors.Literal(operand.Syntax, SqlTimes.ToMillis((DateTime)operand.ConvertTo(SqlType.Timestamp).Value!))
            : operand;
}
