using Parlot.Fluent;
using static ActorBroker.Connectors.MySql.Ddl.ColumnGrammar;
using static ActorBroker.Connectors.MySql.Ddl.DdlTerminals;
using static ActorBroker.Connectors.MySql.Ddl.TableEdit;
using static Parlot.Fluent.Parsers;

namespace ActorBroker.Connectors.MySql.Ddl;

/// <summary>The grammar of the clauses of CREATE TABLE and ALTER TABLE.</summary>
internal static class TableGrammar
{
    private const string OtherKeys = "INDEX|KEY|FULLTEXT|SPATIAL|FOREIGN|CHECK|PERIOD FOR|PERIOD IF|VECTOR INDEX|VECTOR KEY";

    private static readonly Parser<bool> Condition = Flag("IF NOT EXISTS|IF EXISTS");

    /// <summary>Gets the rule for the list of an index's columns, and what precedes and follows it.</summary>
    public static Parser<IReadOnlyList<string>> KeyColumns { get; } = ZeroOrMany(Unless("(").SkipAnd(Filler))
        .SkipAnd(Enclosed(ListOf(Name.Or(Group.Then(static _ => "")).AndSkip(RestOfItem))))
        .AndSkip(RestOfItem);

    /// <summary>Gets the rule for a column or a constraint.</summary>
    public static Parser<TableEdit> Element { get; } = OneOf(
        Phrase("CONSTRAINT").SkipAnd(Condition).SkipAnd(Unless("PRIMARY|UNIQUE|FOREIGN|CHECK").SkipAnd(Name).Else("")).Else("")
            .SkipAnd(OneOf(
            Edit(Phrase("PRIMARY KEY").SkipAnd(KeyColumns), static columns => new AddKey(true, columns)),
            Edit(Phrase("UNIQUE").SkipAnd(KeyColumns), static columns => new AddKey(false, columns)),
            Ignore(Phrase(OtherKeys).SkipAnd(RestOfItem)))),
        Edit(Unless("CONSTRAINT|PRIMARY|UNIQUE|SELECT|LIKE").SkipAnd(Column), static definition => definition));

    /// <summary>Gets the rule for one table option. A query, which would add columns, does not match.</summary>
    public static Parser<TableEdit> Option { get; } = OneOf(
        Edit(Phrase(CharsetKeyword).SkipAnd(Flag("=")).SkipAnd(NameOrString), static name => new SetCharset(CharsetOf(name), false)),
        Edit(Phrase("COLLATE").SkipAnd(Flag("=")).SkipAnd(NameOrString), static name =>
            CharsetOf(name) is { } charset ? new SetCharset(charset, false) : new Ignored()),
        Edit(Phrase("COMMENT").SkipAnd(Flag("=")).SkipAnd(NameOrString), static text => new SetComment(text)),
        Edit(Phrase("WITH SYSTEM VERSIONING"), static _ => new SetVersioning(true)),
        Ignore(Unless("SELECT|( SELECT|AS|TABLE|WITH").SkipAnd(Filler)));

    public static Parser<IReadOnlyList<TableEdit>> Alteration { get; } = OneOf(
        Clause().Then(static IReadOnlyList<TableEdit> (edit) => [edit]),
        Unless("ADD|CHANGE|MODIFY|DROP|RENAME|CONVERT").SkipAnd(OneOrMany(Option.Or(Ignore(Filler)))));

    public static TableEdit DropIndex(string name) =>
        name.Equals("PRIMARY", StringComparison.OrdinalIgnoreCase) ? new DropPrimaryKey() : new Ignored();

    private static Parser<TableEdit> Clause() => OneOf(
        Edit(
            Phrase("DROP PARTITION|TRUNCATE PARTITION|EXCHANGE PARTITION|CONVERT PARTITION|CONVERT TABLE|IMPORT|DISCARD").SkipAnd(Rest),
            static _ => new MoveRows()),
        Ignore(Phrase("ADD PARTITION|ORDER BY|ANALYZE|CHECK PARTITION|OPTIMIZE|REBUILD|REPAIR|REORGANIZE").SkipAnd(Rest)),
        Edit(Phrase("ADD SYSTEM VERSIONING"), static _ => new SetVersioning(true)),
        Phrase("ADD").SkipAnd(Flag("COLUMN")).SkipAnd(Condition)
            .And(Enclosed(ListOf(Element)).Or(Element.Then(static IReadOnlyList<TableEdit> (edit) => [edit])))
            .Then(static TableEdit (parts) => new AddColumns(
                [.. parts.Item2.Select(edit => edit is DefineColumn column ? column with { IsConditional = parts.Item1 } : edit)])),
        Edit(
            Phrase("CHANGE COLUMN|CHANGE").SkipAnd(Condition).And(ColumnName).And(Column),
            static parts => parts.Item3 with { Replaces = parts.Item2, IsConditional = parts.Item1 }),
        Edit(
            Phrase("MODIFY COLUMN|MODIFY").SkipAnd(Condition).And(Column),
            static parts => parts.Item2 with { Replaces = parts.Item2.Column.Name, IsConditional = parts.Item1 }),
        Phrase("DROP").SkipAnd(Removal()).AndSkip(RestOfItem),
        Ignore(Phrase("RENAME INDEX|RENAME KEY").SkipAnd(RestOfItem)),
        Edit(
            Phrase("RENAME COLUMN").SkipAnd(Condition).SkipAnd(Name).AndSkip(Phrase("TO")).And(Name),
            static names => new RenameColumn(names.Item1, names.Item2)),
        Edit(Phrase("RENAME").SkipAnd(Flag("TO|AS|=")).SkipAnd(TableName), static name => new Rename(name)),
        Edit(
            Phrase("ALTER COLUMN|ALTER").SkipAnd(Condition).SkipAnd(Name)
                .And(Phrase("SET DEFAULT").SkipAnd(DefaultValue).Or(Phrase("DROP DEFAULT").Then(static _ => DdlLiteral.None)))
                    .AndSkip(RestOfItem),
            static parts => new SetDefault(parts.Item1, parts.Item2)),
        Ignore(Phrase("ALTER").SkipAnd(RestOfItem)),
        Edit(
            Phrase("CONVERT TO").SkipAnd(Phrase(CharsetKeyword)).SkipAnd(NameOrString).AndSkip(RestOfItem),
            static name => new SetCharset(CharsetOf(name), true)))
        .AndSkip(Phrase("PARTITION BY|REMOVE PARTITIONING").SkipAnd(Rest).Else(false));

    private static Parser<TableEdit> Removal() => OneOf(
        Edit(Phrase("PRIMARY KEY"), static _ => new DropPrimaryKey()),
        Edit(Phrase("SYSTEM VERSIONING"), static _ => new SetVersioning(false)),
        Phrase("INDEX|KEY|CONSTRAINT").SkipAnd(Condition).SkipAnd(Name).Then(DropIndex),
        Ignore(Phrase("FOREIGN KEY|CHECK|PERIOD FOR|PERIOD IF")),
        Edit(Flag("COLUMN").SkipAnd(Condition).SkipAnd(ColumnName), static name => new DropColumn(name)));

    private static Parser<TableEdit> Edit<T>(Parser<T> parser, Func<T, TableEdit> create) => parser.Then(create);

    private static Parser<TableEdit> Ignore<T>(Parser<T> parser) => Edit(parser, static _ => new Ignored());
}
