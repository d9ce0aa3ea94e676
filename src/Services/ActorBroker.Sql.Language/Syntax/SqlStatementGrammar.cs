using System.Globalization;
using ActorBroker.Sql.Language.Diagnostics;
using Parlot.Fluent;
using static ActorBroker.Sql.Language.Syntax.SqlCombinators;
using static ActorBroker.Sql.Language.Syntax.SqlExpressionGrammar;
using static ActorBroker.Sql.Language.Syntax.SqlTerminals;
using static Parlot.Fluent.Parsers;

namespace ActorBroker.Sql.Language.Syntax;

/// <summary>The grammar of statements.</summary>
internal static class SqlStatementGrammar
{
    private static readonly Parser<SqlSourceKind> Kind = Choice(("STREAM", SqlSourceKind.Stream), ("TABLE", SqlSourceKind.Table));
    private static readonly Parser<SqlList<WithProperty>> Properties = With(name => name.Value.ToUpperInvariant()).OrEmpty();

    public static Parser<SqlStatement> Statement { get; } = DefineStatement();

    private static Parser<SqlStatement> DefineStatement()
    {
        var plain = WithText(Node<SqlStatement>(
            SqlQueryGrammar.Query, After("CREATE", Create()), After("INSERT INTO", Insert()), After("DROP", Drop()),
            After("ALTER", Alter()), Show(), After("DESCRIBE", Describe()), Print(), Control(), Session(), After("ASSERT", Assert())));
        var explain = Node<SqlStatement>(
            from statement in After("EXPLAIN", plain) select new ExplainStatement(statement),
            from id in After("EXPLAIN", TopicOrName) select new ExplainQueryStatement(id));
        return OneOf(plain, WithText(explain));
    }

    private static Parser<SqlStatement> WithText(Parser<SqlStatement> parser) =>
        parser.Select(statement => statement with { Text = $"{statement.Span.Text};" });

    private static Parser<SqlStatement> Create() => Node<SqlStatement>(
        from replace in Flag("OR REPLACE")
        from kind in Kind
        from ifNotExists in Flag("IF NOT EXISTS")
        from name in Name
        from properties in Properties
        from query in After("AS", SqlQueryGrammar.Query)
        select new CreateAsSelectStatement(kind, name, properties, query) { OrReplace = replace, IfNotExists = ifNotExists },
        from replace in Flag("OR REPLACE")
        from isSource in Flag("SOURCE")
        from kind in Kind
        from ifNotExists in Flag("IF NOT EXISTS")
        from name in Name
        from columns in Enclosed("(", ListOf(ConstrainedColumn()), ")").OrEmpty()
        from properties in Properties
        select new CreateSourceStatement(kind, name, properties, columns, isSource) { OrReplace = replace, IfNotExists = ifNotExists },
        from ifNotExists in After("TYPE", Flag("IF NOT EXISTS"))
        from name in Name
        from type in After("AS", DataType)
        select new CreateTypeStatement(name, type, ifNotExists),
        from isSource in Choice(("SOURCE CONNECTOR", true), ("SINK CONNECTOR", false))
        from ifNotExists in Flag("IF NOT EXISTS")
        from name in TopicOrName
        from properties in With(key => key.Written)
        select new CreateConnectorStatement(name, isSource, properties, ifNotExists));

    private static Parser<ColumnDeclaration> Column() =>
        Node(from name in NameText from type in DataType select new ColumnDeclaration(name, type, ColumnConstraint.None, null));

    private static Parser<ColumnDeclaration> ConstrainedColumn() => Node(
        from column in Column()
        from key in Enclosed("HEADER (", QuotedString, ")")
        select column with { Constraint = ColumnConstraint.Header, HeaderKey = key },
        from column in Column()
        from constraint in Choice(
            ("KEY", ColumnConstraint.Key), ("PRIMARY KEY", ColumnConstraint.PrimaryKey), ("HEADERS", ColumnConstraint.Headers))
        select column with { Constraint = constraint },
        Column());

    private static Parser<SqlStatement> Insert() => Node<SqlStatement>(
        from target in TopicOrName
        from columns in Enclosed("(", ListOf(Name), ")").OrEmpty()
        from values in Enclosed("VALUES (", ListOf(Expression).OrEmpty(), ")")
        select new InsertValuesStatement(target, columns, values),
        from target in TopicOrName
        from properties in Properties
        from query in SqlQueryGrammar.Query
        select new InsertSelectStatement(target, properties, query));

    private static Parser<SqlStatement> Drop() => Node<SqlStatement>(
        from kind in Kind
        from ifExists in Flag("IF EXISTS")
        from name in Name
        from deleteTopic in Flag("DELETE TOPIC")
        select new DropSourceStatement(kind, name, ifExists, deleteTopic),
        from ifExists in After("TYPE", Flag("IF EXISTS")) from name in Name select new DropTypeStatement(name, ifExists),
        from ifExists in After("CONNECTOR", Flag("IF EXISTS")) from name in TopicOrName select new DropConnectorStatement(name, ifExists));

    private static Parser<SqlStatement> Alter() => Node<SqlStatement>(
        from kind in Kind
        from name in Name
        from columns in ListOf(OneOf(After("ADD COLUMN", Column()), After("ADD", Not(Phrase("COLUMN")).SkipAnd(Column()))))
        select new AlterSourceStatement(kind, name, columns),
        from name in After("SYSTEM", QuotedString) from value in After("=", QuotedString) select new AlterSystemStatement(name, value));

    private static Parser<SqlStatement> Show()
    {
        ShowTarget[] extensible = [ShowTarget.Streams, ShowTarget.Tables, ShowTarget.Queries, ShowTarget.Topics, ShowTarget.AllTopics];
        return OneOf(Phrase("SHOW"), Phrase("LIST")).SkipAnd(Node<SqlStatement>(
            from target in Keyword(extensible) from extended in Flag("EXTENDED") select new ShowStatement(target, extended),
            from target in Keyword(Enum.GetValues<ShowTarget>()) select new ShowStatement(target, false)));
    }

    private static Parser<SqlStatement> Describe() => Node<SqlStatement>(
        from name in After("FUNCTION", Name) select new DescribeFunctionStatement(name),
        from name in After("CONNECTOR", TopicOrName) select new DescribeConnectorStatement(name),
        from kind in Choice(("STREAMS", SqlSourceKind.Stream), ("TABLES", SqlSourceKind.Table))
        from extended in Flag("EXTENDED").AndSkip(Peek(EndOfStatement))
        select new DescribeAllStatement(kind, extended),
        from name in TopicOrName
        from extended in Flag("EXTENDED").AndSkip(Peek(EndOfStatement))
        select new DescribeSourceStatement(name, extended),
        from name in After("EXTENDED", TopicOrName) select new DescribeSourceStatement(name, true));

    private static Parser<PrintStatement> Print() =>
        from topic in After("PRINT", TopicOrName)
        from fromBeginning in Flag("FROM BEGINNING")
        from interval in OneOf(Phrase("INTERVAL"), Phrase("SAMPLE")).SkipAnd(WholeNumber(long.MaxValue))
            .WithSpan((value, span) => value > 0 ? value : throw new SqlException("The interval must be at least 1.", span)).OrNoValue()
        from limit in After("LIMIT", WholeNumber(long.MaxValue)).OrNoValue()
        select new PrintStatement(topic with { Value = topic.Written }, fromBeginning, interval, limit);

    private static Parser<QueryControlStatement> Control() =>
        from action in Keyword(Enum.GetValues<QueryControlAction>())
        from id in TopicOrName
        select new QueryControlStatement(action, id is { Value: "ALL", IsQuoted: false } ? null : id);

    private static Parser<SqlStatement> Session()
    {
        var variable = Token(SqlSyntaxErrors.Name, token => token.Kind == SqlTokenKind.Word).Select(token => token.Span.Text);
        return Node<SqlStatement>(
            from name in After("SET", QuotedString) from value in After("=", QuotedString) select new SetStatement(name, value),
            from name in After("UNSET", QuotedString) select new UnsetStatement(name),
            from name in After("DEFINE", variable) from value in After("=", QuotedString) select new DefineStatement(name, value),
            from name in After("UNDEFINE", variable) select new UndefineStatement(name));
    }

    private static Parser<SqlStatement> Assert() => Node<SqlStatement>(
        from absent in Flag("NOT EXISTS")
        from topic in After("TOPIC", TopicOrName)
        from properties in Properties
        from timeout in After("TIMEOUT", Duration).OrNoValue()
        select new AssertTopicStatement(topic.Written, properties, !absent, timeout),
        from absent in Flag("NOT EXISTS").AndSkip(After("SCHEMA", Peek(OneOf(Phrase("SUBJECT"), Phrase("ID")))))
        from subject in After("SUBJECT", TopicOrName).OrNull()
        from id in After("ID", WholeNumber(int.MaxValue)).OrNoValue()
        from timeout in After("TIMEOUT", Duration).OrNoValue()
        select new AssertSchemaStatement(subject?.Written, (int?)id, !absent, timeout));

    private static Parser<T> Keyword<T>(T[] values) where T : struct, Enum =>
        Choice(Array.ConvertAll(values, value => (SqlFormatter.Keyword(value), value)));

    private static Parser<SqlList<WithProperty>> With(Func<SqlName, string> toKey)
    {
        var property = Node(
            from name in TopicOrName from value in After("=", Literal) select new WithProperty(toKey(name), PropertyValue(value)));
        return Enclosed("WITH (", ListOf(property), ")").Select(RejectDuplicates);
    }

    private static object? PropertyValue(SqlExpression literal) => literal switch
    {
        SqlLiteral plain => plain.Value,
        SqlDecimalLiteral number when double.Parse(number.Text, CultureInfo.InvariantCulture) is var real && double.IsFinite(real) => real,
        _ => throw new SqlException("The number is too large for a property.", literal.Span),
    };

    private static SqlList<WithProperty> RejectDuplicates(SqlList<WithProperty> properties)
    {
        HashSet<string> seen = [];
        return properties.FirstOrDefault(property => !seen.Add(property.Name)) is { } duplicate
            ? throw new SqlException($"The property {duplicate.Name} is set twice. Remove one of the values.", duplicate.Span)
            : properties;
    }
}
