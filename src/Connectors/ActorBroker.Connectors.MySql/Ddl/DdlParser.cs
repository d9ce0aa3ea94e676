using Parlot;
using Parlot.Fluent;
using static ActorBroker.Connectors.MySql.Ddl.DdlStatement;
using static ActorBroker.Connectors.MySql.Ddl.DdlTerminals;
using static Parlot.Fluent.Parsers;

namespace ActorBroker.Connectors.MySql.Ddl;

/// <summary>Parses the statements that define tables and databases, and classifies all others by their first words.</summary>
internal static class DdlParser
{
    private const int MaxTokens = 1 << 20;
    private const int MaxTokensOfOtherStatements = 4096;
    private const string CreateTableWords = "CREATE OR REPLACE TABLE|CREATE TABLE";
    private const string AlterTableWords =
        "ALTER TABLE|ALTER IGNORE TABLE|ALTER ONLINE TABLE|ALTER ONLINE IGNORE TABLE|ALTER IGNORE ONLINE TABLE";

    private static readonly Parser<bool> IfExists = Flag("IF EXISTS");
    private static readonly Parser<bool> IfNotExists = Flag("IF NOT EXISTS");
    private static readonly Parser<bool> Wait = OneOf(Phrase("NOWAIT"), Phrase("WAIT").SkipAnd(Filler)).Else(false);
    private static readonly Parser<string?> DatabaseCharset = ZeroOrMany(TableGrammar.Option).AndSkip(Rest)
        .Then(static options => options.OfType<TableEdit.SetCharset>().FirstOrDefault()?.Charset);

    // MariaDB logs SET STATEMENT variable=value FOR with the statement.
    private static readonly Parser<DdlStatement> Statement = Phrase("SET STATEMENT")
        .AndSkip(ZeroOrMany(Unless("FOR").SkipAnd(Filler.Or(Phrase(","))))).AndSkip(Phrase("FOR")).Else(false)
        .SkipAnd(OneOf(Tables().AndSkip(End), Databases(), RowChanges(), Failures()));

    public static DdlStatement Parse(string text, DdlSession session)
    {
        var source = DdlLexer.Split(text, session);
        var isDefinition = source.FirstOrDefault()?.Value.ToUpperInvariant() is "CREATE" or "ALTER" or "DROP" or "RENAME" or "SET";
        DdlToken[] tokens =
            [.. source.Take(isDefinition ? MaxTokens : MaxTokensOfOtherStatements).TakeWhile(static token => !token.Is(";"))];
        var result = default(ParseResult<DdlStatement>);
        if (tokens.Length == 0 || !Statement.Parse(new DdlParseContext(text, tokens, session), ref result))
        {
            return new Irrelevant();
        }

        // The text stays whole if a versioned comment is open at either end.
        var inner = text[tokens[0].Start..tokens[^1].End];
        var statement = tokens.Length < MaxTokens ? result.Value : new Unreadable(null, $"it has more than {MaxTokens} tokens");
        return statement with { Text = text.Contains("/*!") || text.Contains("/*M!") ? text.Trim() : inner };
    }

    private static Parser<DdlStatement> Tables() => OneOf(
        As(
            Phrase(CreateTableWords).SkipAnd(IfNotExists).And(TableName)
                .And(Phrase("LIKE").SkipAnd(TableName).Or(Enclosed(Phrase("LIKE").SkipAnd(TableName)))),
            static parts => new CreateTable(parts.Item2, parts.Item1, parts.Item3, [])),
        As(
            Phrase(CreateTableWords).SkipAnd(IfNotExists).And(TableName).And(Enclosed(ListOf(TableGrammar.Element)))
                .And(ZeroOrMany(TableGrammar.Option.AndSkip(Flag(",")))),
            static parts => new CreateTable(parts.Item2, parts.Item1, null, [.. parts.Item3, .. parts.Item4])),
        As(
            Phrase(AlterTableWords).SkipAnd(IfExists).And(TableName).AndSkip(Wait)
                .And(ZeroOrMany(TableGrammar.Alteration.AndSkip(Flag(",")))),
            static parts => new AlterTable(parts.Item2, [.. parts.Item3.SelectMany(static edits => edits)], parts.Item1)),
        As(
            Phrase("DROP TABLE|DROP TABLES").SkipAnd(IfExists).And(ListOf(TableName)).AndSkip(Rest),
            static parts => new DropTables(parts.Item2, parts.Item1)),
        As(
            Phrase("RENAME TABLE|RENAME TABLES").SkipAnd(IfExists).And(ListOf(RenameStep())),
            static parts => new RenameTables(parts.Item2, parts.Item1)),
        As(Phrase("TRUNCATE TABLE|TRUNCATE").SkipAnd(TableName).AndSkip(Rest), static name => new Truncate(name)),
        As(
            Phrase("CREATE OR REPLACE|CREATE").SkipAnd(Flag("UNIQUE")).AndSkip(Flag("FULLTEXT|SPATIAL|VECTOR")).AndSkip(Phrase("INDEX"))
                .And(IfNotExists).And(Name)
                .AndSkip(ZeroOrMany(Unless("ON").SkipAnd(Filler))).AndSkip(Phrase("ON")).And(TableName).And(TableGrammar.KeyColumns),
            static parts => new ChangeIndex(
                parts.Item4, parts.Item1 ? new TableEdit.AddKey(false, parts.Item5, parts.Item3, parts.Item2) : new TableEdit.Ignored())),
        As(
            Phrase("DROP INDEX").SkipAnd(IfExists).SkipAnd(Name).AndSkip(Phrase("ON")).And(TableName).AndSkip(Rest),
            static parts => new ChangeIndex(parts.Item2, TableGrammar.DropIndex(parts.Item1))));

    private static Parser<(MySqlTableName, MySqlTableName, string)> RenameStep() =>
        Mark().And(TableName).AndSkip(Wait).AndSkip(Phrase("TO")).And(TableName).And(Mark())
            .Then(static (context, parts) =>
                (parts.Item2, parts.Item3, ((DdlParseContext)context).Text[parts.Item1.Start..parts.Item4.End]));

    private static Parser<DdlStatement> Databases() => OneOf(
        As(
            Phrase("CREATE").SkipAnd(Flag("OR REPLACE")).AndSkip(Phrase("DATABASE|SCHEMA")).And(IfNotExists).And(Name).And(DatabaseCharset),
            static parts => new CreateDatabase(parts.Item3, parts.Item1, parts.Item2, parts.Item4)),
        Phrase("ALTER DATABASE|ALTER SCHEMA").SkipAnd(Unless("DEFAULT|COLLATE|CHARACTER|CHAR|CHARSET").SkipAnd(Name).Else(""))
            .And(DatabaseCharset)
            .Then(static DdlStatement (context, parts) =>
                new AlterDatabase(parts.Item1 == "" ? SessionOf(context).Database : parts.Item1, parts.Item2)),
        As(Phrase("DROP DATABASE|DROP SCHEMA").SkipAnd(IfExists).SkipAnd(Name), static name => new DropDatabase(name)),
        As(Phrase("SET character_set_server =").SkipAnd(NameOrString), static charset => new SetServerCharset(charset)));

    // UPDATE and DELETE can change any table that they mention. The server logs the call of a function as SELECT.
    private static Parser<DdlStatement> RowChanges() => OneOf(
        As(
            Phrase("INSERT|REPLACE").SkipAnd(ZeroOrMany(Phrase("LOW_PRIORITY|DELAYED|HIGH_PRIORITY|IGNORE|INTO"))).SkipAnd(TableName),
            static name => new ChangeRows([name])),
        As(
            Phrase("UPDATE|DELETE").SkipAnd(ZeroOrMany(OneOf(
                Phrase("SET|WHERE").SkipAnd(Rest).Then(static MySqlTableName? (_) => null),
                Phrase("LOW_PRIORITY|QUICK|IGNORE|FROM").Then(static MySqlTableName? (_) => null),
                TableName.Then(static MySqlTableName? (name) => name),
                Token(static _ => true).Then(static MySqlTableName? (_) => null)))),
            static names => new ChangeRows([.. names.OfType<MySqlTableName>()])),
        As(Phrase("SELECT|DO|LOAD|WITH"), static _ => new ChangeRows(null)));

    private static Parser<DdlStatement> Failures() => Phrase($"{CreateTableWords}|{AlterTableWords}")
        .SkipAnd(Flag("IF NOT EXISTS|IF EXISTS")).SkipAnd(TableName).Then(static MySqlTableName? (name) => name)
        .Or(Phrase($"{CreateTableWords}|{AlterTableWords}|DROP TABLE|RENAME TABLE").Then(static MySqlTableName? (_) => null))
        .Then(static DdlStatement (context, name) => new Unreadable(name, Describe((DdlParseContext)context)));

    private static string Describe(DdlParseContext context) => context.Tokens.ElementAtOrDefault(context.Furthest) is { } token
        ? $"unexpected {context.Text[token.Start..Math.Min(token.End, token.Start + 40)]} at character {token.Start + 1}"
        : "it ends too early";

    private static Parser<DdlStatement> As<T>(Parser<T> parser, Func<T, DdlStatement> create) => parser.Then(create);
}
