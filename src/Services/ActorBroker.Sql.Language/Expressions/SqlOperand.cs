using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Syntax;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Language.Expressions;

/// <summary>A type-checked subexpression and the delegate that evaluates it.</summary>
internal sealed record SqlOperand(SqlExpression Syntax, SqlType Type, Func<object?[], object?> Evaluate)
{
    // Larger results are computed for each row, so that a compiled statement retains little memory.
    private const int MaxFoldedSize = 4096;

    /// <summary>Gets whether <see cref="Value"/> is the result for every row.</summary>
    public bool IsFolded { get; private init; }

    public object? Value { get; private init; }

    public SqlSpan Span => Syntax.Span;

    public static SqlOperand Constant(SqlExpression syntax, SqlType type, object? value) =>
        new(syntax, type, _ => value) { IsFolded = true, Value = value };

    /// <summary>Evaluates the operand now if its inputs are constants. A failure is left to be reported for each row.</summary>
    public SqlOperand Fold(params SqlOperand[] inputs)
    {
        try
        {
            return inputs.All(input => input.IsFolded) && Evaluate([]) is var value
                && SqlValues.EstimateSize(value, MaxFoldedSize) <= MaxFoldedSize ? Constant(Syntax, Type, value) : this;
        }
        catch (SqlValueException)
        {
            return this;
        }
    }

    /// <summary>Applies a function to the value unless it is NULL.</summary>
    public SqlOperand Map(SqlExpression syntax, SqlType type, Func<object, object?> function)
    {
        var evaluate = Evaluate;
        return new SqlOperand(syntax, type, row => evaluate(row) is { } value ? function(value) : null).Fold(this);
    }

    /// <summary>Applies a function to two values unless either is NULL.</summary>
    public SqlOperand Combine(SqlOperand other, SqlExpression syntax, SqlType type, Func<object, object, object?> function)
    {
        var (left, right) = (Evaluate, other.Evaluate);
        return new SqlOperand(syntax, type, row => left(row) is { } x && right(row) is { } y ? function(x, y) : null).Fold(this, other);
    }

    /// <summary>Applies an implicit conversion. A constant that cannot be converted is an error in the statement.</summary>
    public SqlOperand ConvertTo(SqlType type)
    {
        if (type == Type)
        {
            return this;
        }

        var cast = SqlCasts.Find(Type, type, exact: true) ?? throw Mismatch(type);
        try
        {
            return Value is null ? Map(Syntax, type, cast) : Constant(Syntax, type, cast(Value));
        }
        catch (SqlValueException error)
        {
            throw new SqlException(error.Message, Span, error);
        }
    }

    public SqlOperand WidenTo(SqlType type) => SqlCoercion.CanWiden(Type, type) ? ConvertTo(type) : throw Mismatch(type);

    public SqlException Mismatch(SqlType expected) => new(
        $"Expected {expected}, but the expression has the type {Type}.{(SqlCasts.Find(Type, expected) is null ? "" : " Use CAST.")}", Span);
}
