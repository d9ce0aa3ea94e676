using System.Collections.Frozen;
using ActorBroker.Queues.Topology;
using Parlot;
using Parlot.Fluent;
using static Parlot.Fluent.Parsers;

namespace ActorBroker.Queues.Filters;

/// <summary>Compiles SQL filters and actions. It is the only type that loads the parser library. This class is thread-safe.</summary>
/// <remarks>A rule reports an error once it has seen its first token, so the parser never backtracks over an expression.</remarks>
internal static class RuleGrammar
{
    /// <summary>Azure's limit.</summary>
    private const int MaxLength = 1024;

    private const int MaxDepth = 64;

    private static readonly FrozenSet<string> Reserved = FrozenSet.Create(
        StringComparer.OrdinalIgnoreCase, "AND", "OR", "NOT", "IN", "IS", "LIKE", "ESCAPE", "EXISTS", "NULL", "TRUE", "FALSE");

    private static readonly Parser<string> Word = Terms.Pattern(IsWordPart).Then(static span => span.Span.ToString());
    private static readonly Parser<string> PlainName = Word.When(static (_, word) => !char.IsDigit(word[0]) && !Reserved.Contains(word));
    private static readonly Parser<RuleProperty> Property = CreateProperty();
    private static readonly Parser<RuleNode> Expression = Recursive<RuleNode>(CreateExpression);
    private static readonly Parser<RuleExpression> Filter = Checked(Required(Expression), static node => node.AsCondition());
    private static readonly Parser<Action<RuleScope>> Statements = CreateStatements();

    /// <exception cref="RuleException">The filter is invalid.</exception>
    public static RuleExpression CompileFilter(SqlText sql) => Compile(Filter, sql, "filter");

    /// <exception cref="RuleException">The action is invalid.</exception>
    public static Action<RuleScope> CompileAction(SqlText sql) => Compile(Statements, sql, "action");

    private static T Compile<T>(Parser<T> parser, SqlText sql, string kind)
    {
        if (sql.Text.Length > MaxLength)
        {
            throw new RuleException($"the {kind} has {sql.Text.Length} characters, but the limit is {MaxLength}.");
        }

        var context = new RuleParseContext(sql);
        var result = default(ParseResult<T>);
        try
        {
            if (!parser.Parse(context, ref result) || !sql.Text.AsSpan(context.Scanner.Cursor.Offset).IsWhiteSpace())
            {
                throw new ParseException($"expected an operator or the end of the {kind}", context.Scanner.Cursor.Position);
            }
        }
        catch (ParseException error)
        {
            var rest = sql.Text.AsSpan(Math.Min(error.Position.Offset, sql.Text.Length)).TrimStart();
            var place = rest.IsEmpty ? "its end" : $"position {sql.Text.Length - rest.Length + 1} ({rest[..Math.Min(rest.Length, 24)]})";
            var problem = error.IsNestedTooDeeply ? $"it is nested more than {MaxDepth} levels deep" : error.Message;
            throw new RuleException($"the {kind} has an error at {place}: {problem}.");
        }

        return sql.Parameters.Fields.Select(static field => field.Key).FirstOrDefault(name => !context.Used.Contains(name)) is { } unused
            ? throw new RuleException($"the {kind} does not use the parameter '{unused}'. A parameter's name must include the @.")
            : result.Value;
    }

    private static Parser<RuleProperty> CreateProperty()
    {
        var bracketed = Terms.Char('[')
            .SkipAnd(Capture(ZeroOrMany(Capture(Literals.Text("]]")).Or(Literals.Pattern(static letter => letter != ']')))))
            .AndSkip(Literals.Char(']').ElseError("expected ]"))
            .Then(static span => span.Span.ToString().Replace("]]", "]", StringComparison.Ordinal));
        var delimited = bracketed.Or(Terms.String('"', StringEscapes.Sql).Then(static span => span.Span.ToString()));
        var second = Symbol(".").SkipAnd(delimited.Or(Word).ElseError("expected a property's name"));
        return Checked(
            delimited.Or(PlainName).And(ZeroOrOne(second)),
            static parts => parts is (var scope, [var name]) ? RuleProperty.Of(scope, name) : new(false, parts.Item1));
    }

    private static Parser<RuleNode> CreateExpression(Deferred<RuleNode> expression)
    {
        var list = Separated(Symbol(","), Required(expression));
        var signed = Prefixed(Symbol("+", "-"), CreatePrimary(expression, list), static (node, sign) => node.Signed(sign));
        var sum = Chain(Chain(signed, "*", "/", "%"), "+", "-");
        var comparison = Checked(
            sum.And(ZeroOrOne(CreateTest(sum, list))), static parts => parts is (var node, [var test]) ? test(node) : parts.Item1);
        var negation = Prefixed(Keyword("NOT"), comparison, static (node, _) => node.Not());
        return Joined(Joined(negation, "AND", decisive: false), "OR", decisive: true);
    }

    private static Parser<RuleNode> CreatePrimary(Parser<RuleNode> expression, Parser<IReadOnlyList<RuleNode>> list)
    {
        var digits = Literals.Pattern(char.IsAsciiDigit);
        var exponent = Literals.Pattern(static letter => letter is 'e' or 'E', 1, 1)
            .And(ZeroOrOne(Literals.Pattern(static letter => letter is '+' or '-', 1, 1))).And(digits);
        var number = SkipWhiteSpace(Capture(digits.And(ZeroOrOne(Literals.Char('.').And(digits))).And(ZeroOrOne(exponent))));
        var parameter = Terms.Char('@').SkipAnd(Literals.Pattern(IsWordPart))
            .Then(static (context, start, _, name) => Locate(context, start, () => ((RuleParseContext)context).Bind($"@{name}")));
        var call = PlainName.AndSkip(Symbol("("))
            .And(Symbol(")").Then<IReadOnlyList<RuleNode>>(static _ => []).Or(list.AndSkip(Expect(")"))));
        return OneOf(
            Symbol("(").SkipAnd(Required(expression)).AndSkip(Expect(")")),
            Terms.String('\'', StringEscapes.Sql).Then(static text => RuleNode.Of(text.Span.ToString())),
            Checked(Symbol("'"), static RuleNode (_) => throw new RuleException("the string is not terminated")),
            Checked(number, static text => RuleNode.OfNumber(text.Span.ToString())),
            parameter,
            Keyword("TRUE").Then(static _ => RuleNode.Of(true)),
            Keyword("FALSE").Then(static _ => RuleNode.Of(false)),
            Keyword("NULL").Then(static _ => RuleNode.Of((object?)null)),
            Checked(
                Keyword("EXISTS").SkipAnd(Expect("(")).SkipAnd(Property.ElseError("expected a property")).AndSkip(Expect(")")),
                static property => RuleNode.Of(property).Exists()),
            Checked(call, static parts => RuleNode.Call(parts.Item1, parts.Item2)),
            Checked(Property, RuleNode.Of));
    }

    /// <summary>Returns the parser of what turns a value into a condition.</summary>
    private static Parser<Func<RuleNode, RuleNode>> CreateTest(Parser<RuleNode> value, Parser<IReadOnlyList<RuleNode>> list)
    {
        var compares = Symbol("<=", ">=", "<>", "!=", "=", "<", ">").And(Required(value))
            .Then<Func<RuleNode, RuleNode>>(static parts => node => node.Apply(parts.Item1 == "<>" ? "!=" : parts.Item1, parts.Item2));
        var isNull = Keyword("NULL").Then<Func<RuleNode, RuleNode>>(static _ => static node => node.IsNull());
        var isIn = Keyword("IN").SkipAnd(Expect("(")).SkipAnd(list).AndSkip(Expect(")"))
            .Then<Func<RuleNode, RuleNode>>(static items => node => node.In(items));
        var isLike = Keyword("LIKE").SkipAnd(Required(value)).And(Keyword("ESCAPE").SkipAnd(Required(value)).Else(RuleNode.Of("")))
            .Then<Func<RuleNode, RuleNode>>(static parts => node => node.Like(parts.Item1, parts.Item2));
        var unknown = Checked(
            Word.When(static (_, word) => word.ToUpperInvariant() is not ("AND" or "OR" or "SET" or "REMOVE")),
            static Func<RuleNode, RuleNode> (_) => throw new RuleException("expected an operator, such as =, IN, LIKE or IS NULL"));
        return OneOf(
            compares, Keyword("IS").SkipAnd(isNull.Or(Negated(isNull, "expected NULL")).ElseError("expected NULL or NOT NULL")),
            isIn, isLike, Negated(isIn.Or(isLike), "expected IN or LIKE"), unknown);

        static Parser<Func<RuleNode, RuleNode>> Negated(Parser<Func<RuleNode, RuleNode>> test, string error) =>
            Keyword("NOT").SkipAnd(test.ElseError(error)).Then<Func<RuleNode, RuleNode>>(static apply => node => apply(node).Not());
    }

    private static Parser<Action<RuleScope>> CreateStatements()
    {
        var target = Property.ElseError("expected a property");
        var statement = OneOf(
            Checked(
                Keyword("SET").SkipAnd(target).AndSkip(Expect("=")).And(Required(Expression)),
                static parts => parts.Item1.Set(parts.Item2)),
            Checked(Keyword("REMOVE").SkipAnd(target), static property => property.Remove())).AndSkip(ZeroOrOne(Symbol(";")));
        var required = statement.ElseError("expected SET or REMOVE");
        return required.And(ZeroOrMany(Symbol(",").SkipAnd(required).Or(statement)))
            .Then(static parts => parts.Item2.Aggregate(parts.Item1, static (earlier, next) => earlier + next));
    }

    private static Parser<RuleNode> Chain(Parser<RuleNode> operand, params string[] operations) => Checked(
        operand.And(ZeroOrMany(Symbol(operations).And(Required(operand)))),
        static parts => parts.Item2.Aggregate(parts.Item1, static (left, next) => left.Apply(next.Item1, next.Item2)));

    private static Parser<RuleNode> Joined(Parser<RuleNode> operand, string keyword, bool decisive) => Checked(
        operand.And(ZeroOrMany(Keyword(keyword).SkipAnd(Required(operand)))),
        parts => RuleNode.Join([parts.Item1, .. parts.Item2], decisive));

    private static Parser<RuleNode> Prefixed(Parser<string> prefix, Parser<RuleNode> operand, Func<RuleNode, string, RuleNode> apply) =>
        Checked(OneOrMany(prefix).And(Required(operand)), parts => parts.Item1.Reverse().Aggregate(parts.Item2, apply)).Or(operand);

    /// <summary>Converts a result, and adds the position to an error of the conversion.</summary>
    private static Parser<TResult> Checked<T, TResult>(Parser<T> parser, Func<T, TResult> convert) =>
        parser.Then((context, start, _, value) => Locate(context, start, () => convert(value)));

    private static T Locate<T>(ParseContext context, int start, Func<T> create)
    {
        try
        {
            return create();
        }
        catch (RuleException error)
        {
            throw new ParseException(error.Message.TrimEnd('.'), new TextPosition(start, context.Scanner.Cursor.Position.Line, 0));
        }
    }

    private static Parser<RuleNode> Required(Parser<RuleNode> operand) => operand.ElseError("expected a property, a constant or (");

    private static Parser<string> Expect(string symbol) => Symbol(symbol).ElseError($"expected {symbol}");

    private static Parser<string> Symbol(params string[] symbols) => OneOf(Array.ConvertAll(symbols, static symbol => Terms.Text(symbol)));

    private static Parser<string> Keyword(string keyword) =>
        Word.When((_, word) => word.Equals(keyword, StringComparison.OrdinalIgnoreCase));

    private static bool IsWordPart(char letter) => char.IsLetterOrDigit(letter) || letter == '_';

    private sealed class RuleParseContext(SqlText sql)
        : ParseContext(new Scanner(sql.Text), disableLoopDetection: true, maxRecursionDepth: MaxDepth)
    {
        public HashSet<string> Used { get; } = new(StringComparer.OrdinalIgnoreCase);

        public RuleNode Bind(string name)
        {
            Used.Add(name);
            var (key, value) = sql.Parameters.Fields.FirstOrDefault(field => name.Equals(field.Key, StringComparison.OrdinalIgnoreCase));
            return key is not null
                ? RuleNode.Of(RuleValues.FromField(value))
                : throw new RuleException($"the parameter {name} has no value");
        }
    }
}
