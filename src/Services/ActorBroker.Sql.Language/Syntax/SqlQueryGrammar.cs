using Parlot.Fluent;
using static ActorBroker.Sql.Language.Syntax.SqlCombinators;
using static ActorBroker.Sql.Language.Syntax.SqlExpressionGrammar;
using static ActorBroker.Sql.Language.Syntax.SqlTerminals;
using static Parlot.Fluent.Parsers;

namespace ActorBroker.Sql.Language.Syntax;

/// <summary>The grammar of SELECT.</summary>
internal static class SqlQueryGrammar
{
    public static Parser<SelectStatement> Query { get; } = DefineQuery()
        .WithSpan((query, span) => query with { Span = span, Text = $"{span.Text};" });

    private static Parser<SelectStatement> DefineQuery() =>
        from distinct in After("SELECT", Flag("DISTINCT"))
        from items in ListOf(Item())
        from source in After("FROM", Source())
        from joins in ZeroOrMany(Join()).Then((context, joins) => CheckCount((SqlParseContext)context, joins))
        from window in After("WINDOW", OneOf(Window(), NameText.Label(null).SkipAnd(Window()))).OrNull()
        from filter in After("WHERE", Expression).OrNull()
        from groupBy in After("GROUP BY", Keys()).OrEmpty()
        from partitionBy in After("PARTITION BY", Keys()).OrEmpty()
        from having in After("HAVING", Expression).OrNull()
        from orderBy in After("ORDER BY", ListOf(Ordering())).OrEmpty()
        from emit in Choice(("EMIT CHANGES", SqlEmit.Changes), ("EMIT FINAL", SqlEmit.Final)).Else(SqlEmit.None)
        from limit in After("LIMIT", WholeNumber(long.MaxValue)).OrNoValue()
        select new SelectStatement(items, source)
        {
            Distinct = distinct,
            Joins = joins,
            Window = window,
            Where = filter,
            GroupBy = groupBy,
            PartitionBy = partitionBy,
            Having = having,
            OrderBy = orderBy,
            Emit = emit,
            Limit = limit,
        };

    private static Parser<SelectItem> Item() => Node<SelectItem>(
        Phrase("*").Select(_ => new SelectAllColumns(null)),
        from source in NameText.Label(null).AndSkip(Phrase(". *").Label(null)) select new SelectAllColumns(source),
        from target in Expression.AndSkip(Phrase("-> *").Label(null)) select new SelectAllFields(target),
        from value in Expression from alias in Alias() select new SelectExpression(value, alias));

    private static Parser<string?> Alias()
    {
        var bare = Token(null, token => IsName(token) && !SqlKeywords.Clauses.Any(token.Is)).Then((context, token) =>
        {
            ((SqlParseContext)context).LastBareAlias = token;
            return token.Value;
        });
        return OneOf(After("AS", NameText), bare).OrNull();
    }

    private static Parser<SourceClause> Source() =>
        Node(from name in TopicOrName from alias in Alias() select new SourceClause(name, alias));

    private static Parser<JoinClause> Join()
    {
        var outer = Choice(("LEFT", SqlJoinKind.Left), ("RIGHT", SqlJoinKind.Right), ("FULL", SqlJoinKind.Full)).AndSkip(Flag("OUTER"));
        var bounds = OneOf(
            from size in Duration select new WithinClause(size, size, null),
            from before in After("(", Duration) from after in Enclosed(",", Duration, ")") select new WithinClause(before, after, null));
        var within = Node(
            from clause in After("WITHIN", bounds)
            from grace in After("GRACE PERIOD", Duration).OrNoValue()
            select clause with { Grace = grace });
        return Node(
            from kind in OneOf(outer, Flag("INNER").Select(_ => SqlJoinKind.Inner))
            from source in After("JOIN", Source())
            from window in within.OrNull()
            from condition in After("ON", Expression)
            select new JoinClause(kind, source, window, condition));
    }

    private static Parser<WindowClause> Window() => Node(
        from window in OneOf(
            from size in After("TUMBLING ( SIZE", Duration) select new WindowClause(SqlWindowKind.Tumbling, size, null, null, null),
            from size in After("HOPPING ( SIZE", Duration)
            from advance in After(", ADVANCE BY", Duration)
            select new WindowClause(SqlWindowKind.Hopping, size, advance, null, null),
            from gap in After("SESSION (", Duration) select new WindowClause(SqlWindowKind.Session, gap, null, null, null))
        from retention in After(", RETENTION", Duration).OrNoValue()
        from grace in After(", GRACE PERIOD", Duration).OrNoValue().AndSkip(Phrase(")"))
        select window with { Retention = retention, Grace = grace });

    private static Parser<SqlList<SqlExpression>> Keys() => OneOf(ListOf(Expression), Enclosed("(", ListOf(Expression), ")").Label(null));

    private static Parser<OrderByItem> Ordering() => Node(
        from value in Expression
        from isDescending in Choice(("ASC", false), ("DESC", true)).Else(false)
        from nullsFirst in Choice(("NULLS FIRST", true), ("NULLS LAST", false)).OrNoValue()
        select new OrderByItem(value, isDescending, nullsFirst));

    private static SqlList<JoinClause> CheckCount(SqlParseContext context, IReadOnlyList<JoinClause> joins)
    {
        context.CheckDepth(joins.Count, "The chain of joins", joins is [.., var last] ? last.Span : default);
        return [.. joins];
    }
}
