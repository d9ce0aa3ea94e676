using Parlot;
using Parlot.Fluent;
using static Parlot.Fluent.Parsers;

namespace ActorBroker.Connectors.MySql.Ddl;

/// <summary>The state of one parse. The scanner has a placeholder for each token, so its offset is a token's index.</summary>
internal sealed class DdlParseContext(string text, DdlToken[] tokens, DdlSession session)
    : ParseContext(new Scanner(new string('_', tokens.Length)), disableLoopDetection: true)
{
    public string Text { get; } = text;

    public DdlToken[] Tokens { get; } = tokens;

    public DdlSession Session { get; } = session;

    /// <summary>Gets or sets the index of the furthest token that a rule has looked at.</summary>
    public int Furthest { get; set; }
}

/// <summary>The smallest rules of the grammar.</summary>
internal static class DdlTerminals
{
    /// <summary>Returns how many tokens match, or -1.</summary>
    public delegate int Measure(ReadOnlySpan<DdlToken> rest);

    public static Parser<string> Name { get; } = Token(static token => token.IsName).Then(static token => token.Value);

    public static Parser<string> NameOrString { get; } =
        Token(static token => token.IsName || token.Kind == DdlTokenKind.String).Then(static token => token.Value);

    /// <summary>Gets a column's name, which may be qualified with its table.</summary>
    public static Parser<string> ColumnName { get; } = Separated(Phrase("."), Name).Then(static parts => parts[^1]);

    public static Parser<MySqlTableName> TableName { get; } = Name.And(Phrase(".").SkipAnd(Name).Else(""))
        .Then(static (context, parts) => parts.Item2 == ""
            ? new MySqlTableName(SessionOf(context).Database, parts.Item1)
            : new MySqlTableName(parts.Item1, parts.Item2));

    /// <summary>Gets the rule for parentheses with anything in them.</summary>
    public static Parser<bool> Group { get; } = Skip(static rest =>
    {
        for (int index = 0, depth = 0; index < rest.Length && rest[0].Is("("); index++)
        {
            if ((depth += rest[index].Is("(") ? 1 : rest[index].Is(")") ? -1 : 0) == 0)
            {
                return index + 1;
            }
        }

        return -1;
    });

    /// <summary>Gets the rule for a part of a list item that does not affect the records.</summary>
    public static Parser<bool> Filler { get; } =
        Group.Or(Skip(static rest => rest is [var next, ..] && !next.Is(",") && !next.Is("(") && !next.Is(")") ? 1 : -1));

    public static Parser<bool> RestOfItem { get; } = ZeroOrMany(Filler).Then(static _ => true);

    public static Parser<bool> Rest { get; } = Skip(static rest => rest.Length);

    public static Parser<bool> End { get; } = Skip(static rest => rest.IsEmpty ? 0 : -1);

    public static DdlSession SessionOf(ParseContext context) => ((DdlParseContext)context).Session;

    public static Parser<DdlToken> Token(Func<DdlToken, bool> matches) =>
        new Terminal<DdlToken>(rest => rest is [var next, ..] && matches(next) ? 1 : -1, static (context, at) => context.Tokens[at]);

    public static Parser<bool> Skip(Measure measure) => new Terminal<bool>(measure, static (_, _) => true);

    /// <summary>Matches the first of several sequences of keywords, such as <c>CHARACTER SET|CHARSET</c>.</summary>
    public static Parser<bool> Phrase(string alternatives) => Skip(MeasureOf(alternatives));

    public static Parser<bool> Flag(string alternatives) => Phrase(alternatives).Else(false);

    /// <summary>Matches no token, and only where none of the phrases follows.</summary>
    public static Parser<bool> Unless(string alternatives)
    {
        var measure = MeasureOf(alternatives);
        return Skip(rest => measure(rest) < 0 ? 0 : -1);
    }

    public static Parser<IReadOnlyList<T>> ListOf<T>(Parser<T> item) => Separated(Phrase(","), item);

    public static Parser<T> Enclosed<T>(Parser<T> inner) => Between(Phrase("("), inner, Phrase(")"));

    /// <summary>Matches no token, and returns where the next token starts and the previous one ends.</summary>
    public static Parser<(int Start, int End)> Mark() => new Terminal<(int, int)>(static _ => 0, static (context, at) =>
        (at < context.Tokens.Length ? context.Tokens[at].Start : context.Text.Length, at > 0 ? context.Tokens[at - 1].End : 0));

    private static Measure MeasureOf(string alternatives)
    {
        var phrases = Array.ConvertAll(alternatives.Split('|'), static phrase => phrase.Split(' '));
        return rest =>
        {
            foreach (var words in phrases)
            {
                var matched = 0;
                while (matched < words.Length && matched < rest.Length && rest[matched].Is(words[matched]))
                {
                    matched++;
                }

                if (matched == words.Length)
                {
                    return matched;
                }
            }

            return -1;
        };
    }

    private sealed class Terminal<T>(Measure measure, Func<DdlParseContext, int, T> value) : Parser<T>
    {
        public override bool Parse(ParseContext context, ref ParseResult<T> result)
        {
            var (ddl, start) = ((DdlParseContext)context, context.Scanner.Cursor.Offset);
            ddl.Furthest = Math.Max(ddl.Furthest, start);
            var count = measure(ddl.Tokens.AsSpan(start));
            if (count < 0)
            {
                return false;
            }

            if (count > 0)
            {
                context.Scanner.Cursor.Advance(count);
            }

            result.Set(start, start + count, value(ddl, start));
            return true;
        }
    }
}
