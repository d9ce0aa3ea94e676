using ActorBroker.Sql.Language.Diagnostics;
using Parlot.Fluent;
using static ActorBroker.Sql.Language.Syntax.SqlCombinators;
using static ActorBroker.Sql.Language.Syntax.SqlTerminals;
using static Parlot.Fluent.Parsers;

namespace ActorBroker.Sql.Language.Syntax;

/// <summary>The grammar of types and expressions.</summary>
internal static class SqlExpressionGrammar
{
    private const string Subject = "The nesting of the expression";
    private const int MaxUnbalancedOperands = 32;

    /// <summary>An operator and its other operands, waiting for the operand next to it.</summary>
    private delegate SqlExpression Affix(SqlExpression operand);

    public static Parser<SqlTypeSyntax> DataType { get; } = Nested<SqlTypeSyntax>("The nesting of the type", DefineType);

    public static Parser<SqlExpression> Expression { get; } =
        Nested<SqlExpression>(Subject, DefineExpression).Then((context, expression) => CheckDepth((SqlParseContext)context, expression));

    private static Parser<SqlTypeSyntax> DefineType(Parser<SqlTypeSyntax> type) => Node<SqlTypeSyntax>(
        from element in Enclosed("ARRAY <", type, ">") select new ArrayTypeSyntax(element),
        from key in After("MAP <", type) from value in Enclosed(",", type, ">") select new MapTypeSyntax(key, value),
        from fields in Enclosed("STRUCT <", ListOf(AnyNameText.And(type)).OrEmpty(), ">") select new StructTypeSyntax(fields),
        Phrase("STRUCT <>").Select(_ => new StructTypeSyntax([])),
        from precision in After("DECIMAL (", WholeNumber(int.MaxValue))
        from scale in Enclosed(",", WholeNumber(int.MaxValue), ")")
        select new DecimalTypeSyntax((int)precision, (int)scale),
        Phrase("VARCHAR ( STRING )").Select(_ => new NamedTypeSyntax("VARCHAR")),
        from name in NameExcept("ARRAY", "MAP", "STRUCT", "DECIMAL") select new NamedTypeSyntax(name.Value)).Label("a type");

    private static Parser<SqlExpression> DefineExpression(Parser<SqlExpression> expression)
    {
        var selector = OneOf(
            from index in Enclosed("[", expression, "]") select new Affix(target => new SqlSubscript(target, index)),
            from name in After("->", AnyNameText) select new Affix(target => new SqlFieldAccess(target, name)));
        var sign = Not(Number).SkipAnd(Choice(("-", SqlUnaryOperator.Negate), ("+", SqlUnaryOperator.Plus)));
        var signed = Prefixed(sign, Suffixed(Primary(expression), selector));
        var product = Suffixed(signed, Infix(SqlPrecedence.Product, signed));
        var sum = Suffixed(product, Infix(SqlPrecedence.Sum, product));
        var value = Suffixed(sum, Infix(SqlPrecedence.Concat, sum));
        var negation = Prefixed(Choice(("NOT", SqlUnaryOperator.Not)), Suffixed(value, Predicate(value, expression)));
        return Logical(SqlBinaryOperator.Or, Logical(SqlBinaryOperator.And, negation));
    }

    private static Parser<Affix> Predicate(Parser<SqlExpression> value, Parser<SqlExpression> expression) => OneOf(
        Infix(SqlPrecedence.Comparison, value),
        from right in After("!=", value) select new Affix(left => new SqlBinary(SqlBinaryOperator.NotEqual, left, right)),
        from negated in Enclosed("IS", Flag("NOT"), "NULL") select new Affix(left => new SqlIsNull(left, negated)),
        from negated in Flag("NOT")
        from low in After("BETWEEN", value)
        from high in After("AND", value)
        select new Affix(left => new SqlBetween(left, low, high, negated)),
        from negated in Flag("NOT")
        from items in Enclosed("IN (", ListOf(expression), ")")
        select new Affix(left => new SqlIn(left, items, negated)),
        from negated in Flag("NOT")
        from pattern in After("LIKE", value)
        from escape in After("ESCAPE", QuotedString.WithSpan(SingleCharacter)).OrNoValue()
        select new Affix(left => new SqlLike(left, pattern, escape, negated)));

    private static Parser<SqlExpression> Primary(Parser<SqlExpression> expression) => Node<SqlExpression>(
        Literal,
        Enclosed("(", expression, ")"),
        from operand in After("CASE", expression.OrNull())
        from branches in OneOrMany(After("WHEN", expression).And(After("THEN", expression)))
        from otherwise in After("ELSE", expression).OrNull().AndSkip(Phrase("END"))
        select new SqlCaseWhen(operand, [.. branches], otherwise),
        from value in After("CAST (", expression) from type in Enclosed("AS", DataType, ")") select new SqlCast(value, type),
        from items in Enclosed("ARRAY [", ListOf(expression).OrEmpty(), "]") select new SqlArrayConstructor(items),
        from entries in Enclosed("MAP (", ListOf(expression.And(After(":=", expression))).OrEmpty(), ")")
        select new SqlMapConstructor(entries),
        from fields in Enclosed("STRUCT (", ListOf(AnyNameText.And(After(":=", expression))).OrEmpty(), ")")
        select new SqlStructConstructor(fields),
        from type in OneOf(Phrase("DATE"), Phrase("TIME"), Phrase("TIMESTAMP"))
        from text in Node(QuotedString.Select(text => new SqlLiteral(text))).Label(null)
        select new SqlCast(text, new NamedTypeSyntax(type.Value) { Span = type.Span }),
        Call(expression),
        from first in NameText
        from second in After(".", AnyNameText).Label(null).OrNull()
        select second is null ? new SqlColumnReference(null, first) : new SqlColumnReference(first, second));

    private static Parser<SqlCall> Call(Parser<SqlExpression> expression)
    {
        var lambda =
            from parameters in OneOf(NameText.Select(name => new SqlList<string>([name])), Enclosed("(", ListOf(NameText), ")"))
            from body in After("=>", expression).Label(null)
            select new SqlLambda(parameters, body);
        var arguments = ListOf(Node<SqlExpression>(lambda.Label(null), expression));
        var call =
            from name in NameExcept("MAP", "STRUCT")
            from distinct in Phrase("(").Label(null).SkipAnd(Flag("DISTINCT").Label(null))
            from values in arguments.OrEmpty().AndSkip(Phrase(")"))
            select distinct && values.Count == 0
                ? throw new SqlException("DISTINCT requires an argument, as in COUNT(DISTINCT column).", name.Span)
                : ResolveTimeUnit(new SqlCall(name.Value.ToUpperInvariant(), values, distinct));
        return OneOf(After("COUNT", Phrase("( * )").Label(null)).Select(_ => new SqlCall("COUNT", [])), call);
    }

    private static Parser<SqlToken> NameExcept(params string[] keywords) => Token(null, token => IsName(token) && !keywords.Any(token.Is));

    private static Parser<Affix> Infix(SqlPrecedence precedence, Parser<SqlExpression> operand)
    {
        var operators = Enum.GetValues<SqlBinaryOperator>().Where(op => SqlOperatorSyntax.Of(op).Precedence == precedence);
        return
            from op in Choice(operators.Select(op => (SqlOperatorSyntax.Of(op).Text, op)).ToArray())
            from right in operand
            select new Affix(left => new SqlBinary(op, left, right));
    }

    private static Parser<SqlExpression> Suffixed(Parser<SqlExpression> operand, Parser<Affix> suffix) =>
        from first in operand
        from suffixes in ZeroOrMany(suffix.Label(null).WithSpan((apply, span) => new Affix(e => apply(e) with { Span = e.Span.To(span) })))
        select suffixes.Aggregate(first, (left, apply) => apply(left));

    private static Parser<SqlExpression> Prefixed(Parser<SqlUnaryOperator> prefix, Parser<SqlExpression> operand) =>
        from prefixes in ZeroOrMany(prefix.Label(null).WithSpan((op, at) => new Affix(e => new SqlUnary(op, e) { Span = at.To(e.Span) })))
        from last in operand.Label(SqlSyntaxErrors.Expression)
        select prefixes.Reverse().Aggregate(last, (right, apply) => apply(right));

    private static Parser<SqlExpression> Logical(SqlBinaryOperator op, Parser<SqlExpression> operand) =>
        Separated(Phrase(SqlOperatorSyntax.Of(op).Text).Label(null), operand)
            .Select(operands => Combine(op, [.. operands], balance: operands.Count > MaxUnbalancedOperands));

    // Generated conditions can have thousands of terms. AND and OR are associative, so a balanced tree is equivalent.
    private static SqlExpression Combine(SqlBinaryOperator op, ReadOnlySpan<SqlExpression> operands, bool balance)
    {
        if (operands is [var only])
        {
            return only;
        }

        int split = balance ? operands.Length / 2 : operands.Length - 1;
        SqlExpression left = Combine(op, operands[..split], balance), right = Combine(op, operands[split..], balance);
        return new SqlBinary(op, left, right) { Span = left.Span.To(right.Span) };
    }

    private static char SingleCharacter(string text, SqlSpan span) =>
        text is [var only] ? only : throw new SqlException("ESCAPE requires exactly one character.", span);

    private static SqlCall ResolveTimeUnit(SqlCall call)
    {
        if (!SqlKeywords.TakesTimeUnit(call.Name) || call.Arguments is not [var first, ..])
        {
            return call;
        }

        string unit = (first as SqlColumnReference)?.Name ?? (first as SqlLiteral)?.Value as string ?? "";
        if (SqlKeywords.MillisecondsIn(unit) is null)
        {
            string units = string.Join(", ", SqlKeywords.TimeUnits.Select(known => known.Name));
            throw new SqlException($"The first argument of {call.Name} must be a time unit: {units}.", first.Span);
        }

        return call with { Arguments = [new SqlLiteral(unit.ToUpperInvariant()) { Span = first.Span }, .. call.Arguments.Skip(1)] };
    }

    // A chain of operators is parsed in a loop, but it builds a deep tree.
    private static SqlExpression CheckDepth(SqlParseContext context, SqlExpression expression)
    {
        IReadOnlyList<SqlExpression> level = [expression];
        for (int depth = 0; level.Count > 0; depth++)
        {
            context.CheckDepth(depth, Subject, level[0].Span);
            level = [.. level.SelectMany(node => node.Children())];
        }

        return expression;
    }
}
