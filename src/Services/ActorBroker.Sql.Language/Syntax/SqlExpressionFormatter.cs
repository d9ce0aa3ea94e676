using System.Globalization;

namespace ActorBroker.Sql.Language.Syntax;

/// <summary>Formats expressions and types, with parentheses only where the structure needs them.</summary>
/// <param name="name">Formats the name of a column, field or parameter.</param>
internal sealed class SqlExpressionFormatter(Func<string, string> name)
{
    public static string Literal(object? value) => value switch
    {
        null => "NULL",
        bool flag => flag ? "TRUE" : "FALSE",
        string text => $"'{text.Replace("'", "''", StringComparison.Ordinal)}'",
        double real when real.ToString("R", CultureInfo.InvariantCulture) is var text => text.Contains('E') ? text : $"{text}E0",
        _ => Convert.ToString(value, CultureInfo.InvariantCulture)!,
    };

    public static string Join<T>(IEnumerable<T> items, Func<T, string> format) => string.Join(", ", items.Select(format));

    public static string When(bool condition, string text) => condition ? text : "";

    public string Format(SqlTypeSyntax type) => type switch
    {
        NamedTypeSyntax { Name: "ARRAY" or "MAP" or "STRUCT" or "DECIMAL" } t => SqlFormatter.Quote(t.Name),
        NamedTypeSyntax t => SqlFormatter.Name(t.Name),
        DecimalTypeSyntax t => $"DECIMAL({t.Precision}, {t.Scale})",
        ArrayTypeSyntax t => $"ARRAY<{Format(t.Element)}>",
        MapTypeSyntax t => $"MAP<{Format(t.Key)}, {Format(t.Value)}>",
        StructTypeSyntax t => $"STRUCT<{Join(t.Fields, member => $"{name(member.Name)} {Format(member.Type)}")}>",
        _ => throw new ArgumentException($"{type.GetType().Name} has no text form.", nameof(type)),
    };

    public string Format(SqlExpression expression) => expression switch
    {
        SqlLiteral e => Literal(e.Value),
        SqlDecimalLiteral e => e.Text.Contains('.') ? e.Text : $"{e.Text}.",
        SqlColumnReference e => e.Qualifier is null ? name(e.Name) : $"{name(e.Qualifier)}.{name(e.Name)}",
        SqlUnary { Operator: SqlUnaryOperator.Not } e => $"NOT {Operand(e.Operand, SqlPrecedence.Not)}",
        SqlUnary e => (e.Operator == SqlUnaryOperator.Negate ? "-" : "+") + Operand(e.Operand, SqlPrecedence.Primary),
        SqlBinary e => Binary(e),
        SqlIsNull e => $"{Operand(e.Value)} IS {When(e.Negated, "NOT ")}NULL",
        SqlBetween e => $"{Operand(e.Value)} {When(e.Negated, "NOT ")}BETWEEN {Operand(e.Low)} AND {Operand(e.High)}",
        SqlIn e => $"{Operand(e.Value)} {When(e.Negated, "NOT ")}IN ({Join(e.Items, Format)})",
        SqlLike e => $"{Operand(e.Value)} {When(e.Negated, "NOT ")}LIKE {Operand(e.Pattern)}"
            + When(e.Escape is not null, $" ESCAPE {Literal(e.Escape.ToString())}"),
        SqlCaseWhen e => Case(e),
        SqlCast e => $"CAST({Format(e.Value)} AS {Format(e.Type)})",
        SqlSubscript e => $"{Operand(e.Target, SqlPrecedence.Primary)}[{Format(e.Index)}]",
        SqlFieldAccess e => $"{Operand(e.Target, SqlPrecedence.Primary)}->{name(e.Field)}",
        SqlArrayConstructor e => $"ARRAY[{Join(e.Items, Format)}]",
        SqlMapConstructor e => $"MAP({Join(e.Entries, entry => $"{Format(entry.Key)} := {Format(entry.Value)}")})",
        SqlStructConstructor e => $"STRUCT({Join(e.Fields, member => $"{name(member.Name)} := {Format(member.Value)}")})",
        SqlCall e => $"{SqlFormatter.Name(e.Name)}({When(e.Distinct, "DISTINCT ")}{Arguments(e)})",
        SqlLambda e => $"({Join(e.Parameters, name)}) => {Format(e.Body)}",
        _ => throw new ArgumentException($"{expression.GetType().Name} has no text form.", nameof(expression)),
    };

    private string Arguments(SqlCall call) => call.Arguments switch
    {
        [] when call.Name == "COUNT" => "*",
        [SqlLiteral { Value: string unit }, _, ..] when SqlKeywords.TakesTimeUnit(call.Name) =>
            $"{SqlFormatter.Name(unit)}, {Join(call.Arguments.Skip(1), Format)}",
        _ => Join(call.Arguments, Format),
    };

    private string Binary(SqlBinary binary)
    {
        var (text, precedence) = SqlOperatorSyntax.Of(binary.Operator);
        string left = precedence == SqlPrecedence.Comparison ? Operand(binary.Left) : Operand(binary.Left, precedence);
        return $"{left} {text} {Operand(binary.Right, precedence + 1)}";
    }

    private string Case(SqlCaseWhen e) =>
        (e.Operand is null ? "CASE" : $"CASE {Format(e.Operand)}")
        + string.Concat(e.Branches.Select(branch => $" WHEN {Format(branch.When)} THEN {Format(branch.Then)}"))
        + (e.Else is null ? " END" : $" ELSE {Format(e.Else)} END");

    private string Operand(SqlExpression operand, SqlPrecedence minPrecedence = SqlPrecedence.Concat) =>
        SqlOperatorSyntax.PrecedenceOf(operand) < minPrecedence ? $"({Format(operand)})" : Format(operand);
}
