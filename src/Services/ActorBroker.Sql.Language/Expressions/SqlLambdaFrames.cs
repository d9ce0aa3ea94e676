using System.Runtime.CompilerServices;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Functions;
using ActorBroker.Sql.Language.Syntax;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Language.Expressions;

/// <summary>
/// A lambda's body is evaluated on a frame instead of a row. A frame holds the arguments, then the enclosing frame or row,
/// and then a count of processed bytes that nested lambdas share.
/// </summary>
internal static class SqlLambdaFrames
{
    private const int StepCost = 32;

    /// <summary>Returns a delegate that reads a slot of the frame or row that is <paramref name="depth"/> levels out.</summary>
    public static Func<object?[], object?> Reader(int depth, int index)
    {
        if (depth == 0)
        {
            return row => row[index];
        }

        var outer = Reader(depth - 1, index);
        return frame => outer((object?[])frame[^2]!);
    }

    public static Func<object?[], object?> Closure(Func<object?[], object?> body, int arity, bool isNested) => outer =>
    {
        var processed = isNested ? (StrongBox<long>)outer[^1]! : new();
        var frame = new object?[arity + 2];
        (frame[^2], frame[^1]) = (outer, processed);
        return new SqlFunctionBody(arguments =>
        {
            processed.Value += StepCost;
            arguments.CopyTo(frame);
            return body(frame);
        });
    };

    /// <summary>Counts the operand's results. Without this limit, nested lambdas could spend unlimited time on one row.</summary>
    public static SqlOperand Meter(SqlOperand operand, SqlLimit limit) => operand with
    {
        Evaluate = frame =>
        {
            var value = operand.Evaluate(frame);

            // Reading a column copies nothing, but the function that receives it may scan it.
            var size = operand.Syntax is SqlColumnReference && value is System.Collections.ICollection collection
                ? collection.Count
                : SqlValues.EstimateSize(value, limit.Value);
            var total = ((StrongBox<long>)frame[^1]!).Value += StepCost + size;
            limit.Check(total, "The data that a lambda processes for one row", operand.Span);
            return value;
        },
    };
}
