namespace ActorBroker.Sql.Language.Syntax;

/// <summary>An expression. The parser limits its depth, so it is safe to process recursively.</summary>
internal abstract record SqlExpression : SqlNode;

/// <summary>NULL, or a bool, int, long, double (a number with an exponent) or string. A number includes its sign.</summary>
internal sealed record SqlLiteral(object? Value) : SqlExpression;

/// <summary>A number with a decimal point, or an integer too large for BIGINT, in the form <c>-?digits[.digits]</c>.</summary>
internal sealed record SqlDecimalLiteral(string Text) : SqlExpression;

/// <summary>A column, pseudo column or lambda parameter, optionally qualified by a source or its alias.</summary>
internal sealed record SqlColumnReference(string? Qualifier, string Name) : SqlExpression;

internal enum SqlUnaryOperator { Not, Negate, Plus }

internal sealed record SqlUnary(SqlUnaryOperator Operator, SqlExpression Operand) : SqlExpression;

internal enum SqlBinaryOperator
{
    Or,
    And,
    Equal,
    NotEqual,
    Less,
    LessOrEqual,
    Greater,
    GreaterOrEqual,
    IsDistinctFrom,
    IsNotDistinctFrom,
    Concat,
    Add,
    Subtract,
    Multiply,
    Divide,
    Modulo,
}

internal sealed record SqlBinary(SqlBinaryOperator Operator, SqlExpression Left, SqlExpression Right) : SqlExpression;

internal sealed record SqlIsNull(SqlExpression Value, bool Negated) : SqlExpression;

internal sealed record SqlBetween(SqlExpression Value, SqlExpression Low, SqlExpression High, bool Negated) : SqlExpression;

internal sealed record SqlIn(SqlExpression Value, SqlList<SqlExpression> Items, bool Negated) : SqlExpression;

internal sealed record SqlLike(SqlExpression Value, SqlExpression Pattern, char? Escape, bool Negated) : SqlExpression;

/// <summary>CASE. With an <paramref name="Operand"/>, each WHEN is a value to compare it with instead of a condition.</summary>
internal sealed record SqlCaseWhen(SqlExpression? Operand, SqlList<(SqlExpression When, SqlExpression Then)> Branches, SqlExpression? Else)
    : SqlExpression;

/// <summary>CAST, or a typed literal such as <c>DATE '2026-01-31'</c>.</summary>
internal sealed record SqlCast(SqlExpression Value, SqlTypeSyntax Type) : SqlExpression;

/// <summary><c>target[index]</c>, on an array or a map.</summary>
internal sealed record SqlSubscript(SqlExpression Target, SqlExpression Index) : SqlExpression;

/// <summary><c>target->field</c>.</summary>
internal sealed record SqlFieldAccess(SqlExpression Target, string Field) : SqlExpression;

internal sealed record SqlArrayConstructor(SqlList<SqlExpression> Items) : SqlExpression;

internal sealed record SqlMapConstructor(SqlList<(SqlExpression Key, SqlExpression Value)> Entries) : SqlExpression;

internal sealed record SqlStructConstructor(SqlList<(string Name, SqlExpression Value)> Fields) : SqlExpression;

/// <summary>A call of a scalar, aggregate or table function. The name is in upper case. <c>COUNT(*)</c> has no arguments.</summary>
internal sealed record SqlCall(string Name, SqlList<SqlExpression> Arguments, bool Distinct = false) : SqlExpression;

/// <summary>A lambda. It occurs only as an argument, and its body refers to parameters as unqualified columns.</summary>
internal sealed record SqlLambda(SqlList<string> Parameters, SqlExpression Body) : SqlExpression;
