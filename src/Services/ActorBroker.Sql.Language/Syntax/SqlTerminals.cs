using System.Globalization;
using ActorBroker.Sql.Language.Diagnostics;
using Parlot;
using Parlot.Fluent;
using static ActorBroker.Sql.Language.Syntax.SqlCombinators;
using static Parlot.Fluent.Parsers;

namespace ActorBroker.Sql.Language.Syntax;

/// <summary>The smallest rules of the grammar: keywords, names, literals, durations and lists.</summary>
internal static class SqlTerminals
{
    public static Parser<SqlToken> EndOfText { get; } = Token(SqlSyntaxErrors.End, token => token.Kind == SqlTokenKind.End);

    public static Parser<SqlToken> EndOfStatement { get; } = Flag(";").Label(null).SkipAnd(EndOfText);

    public static Parser<SqlName> Name { get; } = Token(SqlSyntaxErrors.Name, IsName).Select(ToName);

    public static Parser<string> NameText { get; } = Name.Select(name => name.Value);

    /// <summary>Gets a name in a position where a reserved word is not ambiguous.</summary>
    public static Parser<string> AnyNameText { get; } =
        Token(SqlSyntaxErrors.Name, token => token.Kind == SqlTokenKind.Word || IsName(token)).Select(token => token.Value);

    /// <summary>Gets a name that may also contain dots and dashes, or be in single quotes.</summary>
    public static Parser<SqlName> TopicOrName { get; } = Terminal(SqlSyntaxErrors.Name, ReadTopicName).Select(ToName);

    public static Parser<string> QuotedString { get; } =
        Token(SqlSyntaxErrors.QuotedString, token => token.Kind == SqlTokenKind.String).Select(token => token.Value);

    public static Parser<SqlExpression> Number { get; } = (
        from negative in Flag("-").Label(null)
        from digits in Token("a number", token => token.Kind == SqlTokenKind.Number)
        select (negative ? "-" : "") + digits.Value).WithSpan(ToNumber);

    public static Parser<SqlExpression> Literal { get; } = Node<SqlExpression>(
        QuotedString.Select(text => new SqlLiteral(text)),
        Number,
        Choice(("TRUE", new SqlLiteral(true)), ("FALSE", new SqlLiteral(false)), ("NULL", new SqlLiteral(null))));

    public static Parser<TimeSpan> Duration { get; } = (
        from count in WholeNumber(long.MaxValue)
        from unit in OneOf(SqlKeywords.TimeUnits.Select(TimeUnit).ToArray())
        select (double)count * unit).WithSpan((milliseconds, span) => milliseconds < TimeSpan.MaxValue.TotalMilliseconds
            ? TimeSpan.FromMilliseconds((long)milliseconds)
            : throw new SqlException($"The duration is too long. Use at most {TimeSpan.MaxValue.Days} DAYS.", span));

    public static bool IsName(SqlToken token) => token.Kind == SqlTokenKind.Word
        ? !SqlKeywords.Reserved.Contains(token.Value)
        : token is { Kind: SqlTokenKind.QuotedName, Value: not "" };

    public static Parser<SqlToken> Token(string? description, Func<SqlToken, bool> matches) =>
        Terminal(description, context => matches(context.Next) ? context.Next : null);

    /// <summary>Matches a sequence of keywords and symbols, given with spaces between them.</summary>
    public static Parser<SqlToken> Phrase(string phrase) => phrase.Split(' ')
        .Select(text => Token(char.IsLetter(text[0]) ? text : $"'{text}'", token => token.Is(text)))
        .Aggregate((first, next) => first.AndSkip(next));

    public static Parser<bool> Flag(string phrase) => Phrase(phrase).Select(_ => true).Else(false);

    public static Parser<T> Choice<T>(params (string Phrase, T Value)[] choices) =>
        OneOf(Array.ConvertAll(choices, choice => Phrase(choice.Phrase).Select(_ => choice.Value)));

    public static Parser<T> After<T>(string phrase, Parser<T> parser) => Phrase(phrase).SkipAnd(parser);

    public static Parser<T> Enclosed<T>(string open, Parser<T> parser, string close) => Between(Phrase(open), parser, Phrase(close));

    public static Parser<SqlList<T>> ListOf<T>(Parser<T> item) => Separated(Phrase(","), item).Select(items => new SqlList<T>([.. items]));

    public static Parser<long> WholeNumber(long max) =>
        Token("a whole number", token => token.Kind == SqlTokenKind.Number && token.Value.All(char.IsAsciiDigit))
            .Select(token => long.TryParse(token.Value, CultureInfo.InvariantCulture, out long value) && value <= max
                ? value
                : throw new SqlException($"The number is too large. Use at most {max}.", token.Span));

    private static Parser<long> TimeUnit((string Name, long Milliseconds) unit) =>
        Token(unit.Name, token => token.Is(unit.Name) || token.Is(unit.Name[..^1])).Select(_ => unit.Milliseconds);

    private static Parser<SqlToken> Terminal(string? description, Func<SqlParseContext, SqlToken?> read) =>
        Rule((SqlParseContext context, ref ParseResult<SqlToken> result) =>
        {
            if (read(context) is not { } token)
            {
                context.Expect(description);
                return false;
            }

            int start = context.Scanner.Cursor.Offset;
            context.Consume(token.Span);
            result.Set(start, context.Scanner.Cursor.Offset, token);
            return true;
        });

    private static SqlToken? ReadTopicName(SqlParseContext context)
    {
        SqlToken token = context.Next;
        if (SqlLexer.MeasureTopicName(context.Remaining) is > 0 and var length)
        {
            SqlSpan span = token.Span with { Length = length };
            token = new SqlToken(SqlTokenKind.Word, span.Text.ToUpperInvariant(), span);
        }

        return IsName(token) || token is { Kind: SqlTokenKind.String, Value: not "" } ? token : null;
    }

    private static SqlName ToName(SqlToken token) => token.Kind == SqlTokenKind.Word
        ? new SqlName(token.Value) { Span = token.Span, Written = token.Span.Text }
        : new SqlName(token.Value) { Span = token.Span, IsQuoted = true };

    private static SqlExpression ToNumber(string text, SqlSpan span)
    {
        if (text.Contains('E', StringComparison.OrdinalIgnoreCase))
        {
            double real = double.Parse(text, CultureInfo.InvariantCulture);
            return double.IsFinite(real) ? new SqlLiteral(real) : throw new SqlException("The number is too large for DOUBLE.", span);
        }

        if (long.TryParse(text, CultureInfo.InvariantCulture, out long whole))
        {
            return whole is >= int.MinValue and <= int.MaxValue ? new SqlLiteral((int)whole) : new SqlLiteral(whole);
        }

        bool startsWithPoint = text is ['.', ..] or ['-', '.', ..];
        return new SqlDecimalLiteral(startsWithPoint ? text.Replace(".", "0.", StringComparison.Ordinal) : text.TrimEnd('.'));
    }
}
