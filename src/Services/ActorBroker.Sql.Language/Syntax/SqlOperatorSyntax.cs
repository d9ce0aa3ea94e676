namespace ActorBroker.Sql.Language.Syntax;

/// <summary>How tightly an operator binds, from loosest to tightest.</summary>
internal enum SqlPrecedence { Or, And, Not, Comparison, Concat, Sum, Product, Sign, Primary }

/// <summary>The spelling and precedence of operators, shared by the grammar and the formatter.</summary>
internal static class SqlOperatorSyntax
{
    public static (string Text, SqlPrecedence Precedence) Of(SqlBinaryOperator op) => op switch
    {
        SqlBinaryOperator.Or => ("OR", SqlPrecedence.Or),
        SqlBinaryOperator.And => ("AND", SqlPrecedence.And),
        SqlBinaryOperator.Equal => ("=", SqlPrecedence.Comparison),
        SqlBinaryOperator.NotEqual => ("<>", SqlPrecedence.Comparison),
        SqlBinaryOperator.Less => ("<", SqlPrecedence.Comparison),
        SqlBinaryOperator.LessOrEqual => ("<=", SqlPrecedence.Comparison),
        SqlBinaryOperator.Greater => (">", SqlPrecedence.Comparison),
        SqlBinaryOperator.GreaterOrEqual => (">=", SqlPrecedence.Comparison),
        SqlBinaryOperator.IsDistinctFrom => ("IS DISTINCT FROM", SqlPrecedence.Comparison),
        SqlBinaryOperator.IsNotDistinctFrom => ("IS NOT DISTINCT FROM", SqlPrecedence.Comparison),
        SqlBinaryOperator.Concat => ("||", SqlPrecedence.Concat),
        SqlBinaryOperator.Add => ("+", SqlPrecedence.Sum),
        SqlBinaryOperator.Subtract => ("-", SqlPrecedence.Sum),
        SqlBinaryOperator.Multiply => ("*", SqlPrecedence.Product),
        SqlBinaryOperator.Divide => ("/", SqlPrecedence.Product),
        SqlBinaryOperator.Modulo => ("%", SqlPrecedence.Product),
        _ => throw new ArgumentOutOfRangeException(nameof(op)),
    };

    public static SqlPrecedence PrecedenceOf(SqlExpression expression) => expression switch
    {
        SqlBinary binary => Of(binary.Operator).Precedence,
        SqlUnary { Operator: SqlUnaryOperator.Not } => SqlPrecedence.Not,
        SqlIsNull or SqlBetween or SqlIn or SqlLike => SqlPrecedence.Comparison,
        SqlUnary or SqlDecimalLiteral or SqlLiteral { Value: int or long or double } => SqlPrecedence.Sign,
        _ => SqlPrecedence.Primary,
    };
}
