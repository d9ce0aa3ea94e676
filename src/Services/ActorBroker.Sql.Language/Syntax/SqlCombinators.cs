using ActorBroker.Sql.Language.Diagnostics;
using Parlot;
using Parlot.Fluent;

namespace ActorBroker.Sql.Language.Syntax;

/// <summary>Adds query syntax, source spans, error labels and a nesting limit to Parlot's combinators.</summary>
internal static class SqlCombinators
{
    public delegate bool Step<T>(SqlParseContext context, ref ParseResult<T> result);

    public static Parser<T> Rule<T>(Step<T> step) => new StepParser<T>(step);

    public static Parser<TResult> Select<T, TResult>(this Parser<T> parser, Func<T, TResult> map) => parser.Then(map);

    /// <summary>Builds a sequence from <c>from</c> clauses. It is built once, so a parser cannot depend on an earlier value.</summary>
    public static Parser<TResult> SelectMany<T, TNext, TResult>(
        this Parser<T> first, Func<T, Parser<TNext>> next, Func<T, TNext, TResult> map) =>
        first.And(next(default!)).Select(pair => map(pair.Item1, pair.Item2));

    public static Parser<T?> OrNull<T>(this Parser<T> parser) where T : class => parser.Select(T? (value) => value).Else((T?)null);

    public static Parser<T?> OrNoValue<T>(this Parser<T> parser) where T : struct => parser.Select(T? (value) => value).Else((T?)null);

    public static Parser<SqlList<T>> OrEmpty<T>(this Parser<SqlList<T>> parser) => parser.Else(new SqlList<T>([]));

    /// <summary>Converts a value with access to the span of its text.</summary>
    public static Parser<TResult> WithSpan<T, TResult>(this Parser<T> parser, Func<T, SqlSpan, TResult> map) =>
        Rule((SqlParseContext context, ref ParseResult<TResult> result) =>
        {
            int start = context.Position;
            ParseResult<T> inner = default;
            if (!parser.Parse(context, ref inner))
            {
                return false;
            }

            result.Set(inner.Start, inner.End, map(inner.Value, context.SpanFrom(start)));
            return true;
        });

    /// <summary>Builds a node with the first alternative that matches, and sets its span.</summary>
    public static Parser<T> Node<T>(params IParser<T>[] alternatives) where T : SqlNode =>
        Parsers.OneOf(alternatives).WithSpan((node, span) => node with { Span = span });

    /// <summary>Describes a parser in errors, instead of listing each token it can start with. Null omits it from errors.</summary>
    public static Parser<T> Label<T>(this Parser<T> parser, string? description) =>
        Rule((SqlParseContext context, ref ParseResult<T> result) =>
        {
            int outer = context.MutedAt;
            context.MutedAt = context.Position;
            bool matched = parser.Parse(context, ref result);
            context.MutedAt = outer;
            context.Expect(matched ? null : description);
            return matched;
        });

    /// <summary>Builds a recursive rule that observes the nesting limit and runs at most once at each position.</summary>
    public static Parser<T> Nested<T>(string subject, Func<Parser<T>, Parser<T>> define) where T : SqlNode
    {
        Parser<T> body = null!;
        Parser<T> rule = Rule((SqlParseContext context, ref ParseResult<T> result) =>
        {
            Cursor cursor = context.Scanner.Cursor;
            int start = cursor.Offset;
            if (!context.Memo.TryGetValue((body, start), out var known))
            {
                context.CheckDepth(context.Depth++, subject, context.Next.Span);
                context.Memo[(body, start)] = known = (body.Parse(context, ref result) ? result.Value : null, cursor.Position);
                context.Depth--;
            }

            cursor.ResetPosition(known.End);
            result.Set(start, cursor.Offset, (T)known.Node!);
            return known.Node is not null;
        });
        body = define(rule);
        return rule;
    }

    private sealed class StepParser<T>(Step<T> step) : Parser<T>
    {
        public override bool Parse(ParseContext context, ref ParseResult<T> result) => step((SqlParseContext)context, ref result);
    }
}
