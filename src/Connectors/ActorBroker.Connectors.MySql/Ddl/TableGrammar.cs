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

    private static readonly Parser<string> KeyName = Unless("USING").SkipAnd(Name).Else("");

    /// <summary>Gets the rule for the list of an index's columns, and what precedes and follows it.</summary>
    public static Parser<IReadOnlyList<string>> KeyColumns { get; } = ZeroOrMany(Unless("(").SkipAnd(Filler))
        .SkipAnd(Enclosed(ListOf(Name.Or(Group.Then(static _ => "")).AndSkip(RestOfItem))))
        .AndSkip(RestOfItem);

    /// <summary>Gets the rule for a column or a constraint.</summary>
    public static Parser<TableEdit> Element { get; } = OneOf(
        Phrase("CONSTRAINT").SkipAnd(Condition).SkipAnd(Unless("PRIMARY|UNIQUE|FOREIGN|CHECK").SkipAnd(Name).Else("")).Else("")
            .And(Constraint()).Then(static parts => parts.Item2 switch
            {
                AddKey { Name: "" } key => key with { Name = parts.Item1 },
                AddForeignKey foreign => new AddForeignKey(foreign.Key with { Name = parts.Item1 }),
                var other => other,
            }),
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

    public static TableEdit DropIndex(string name, bool mayBeForeign = false) =>
        name.Equals("PRIMARY", StringComparison.OrdinalIgnoreCase) ? new DropPrimaryKey() : new DropKey(name, IsIndex: true, mayBeForeign);

    private static Parser<TableEdit> Constraint() => OneOf(
        Edit(Phrase("PRIMARY KEY").SkipAnd(Condition).And(KeyColumns), static parts => new AddKey(true, parts.Item2, "", parts.Item1)),
        Edit(
            Phrase("UNIQUE KEY|UNIQUE INDEX|UNIQUE").SkipAnd(Condition).And(KeyName).And(KeyColumns),
            static parts => new AddKey(false, parts.Item3, parts.Item2, parts.Item1)),
        ForeignKey(),
        Ignore(Phrase(OtherKeys).SkipAnd(RestOfItem)));

    private static Parser<TableEdit> ForeignKey()
    {
        // Without a database, the parent is in that of the child, which need not be the session's.
        var parent = Separated(Phrase("."), Name);
        var action = Phrase("CASCADE").Then(static _ => "CASCADE").Or(Phrase("SET NULL").Then(static _ => "SET NULL"));
        var rule = Phrase("ON").SkipAnd(Name).And(action).Or(Filler.Then(static _ => ("", "")));
        return Edit(
            Phrase("FOREIGN KEY").SkipAnd(ZeroOrMany(Unless("REFERENCES").SkipAnd(Filler))).SkipAnd(Phrase("REFERENCES")).SkipAnd(parent)
                .And(Enclosed(ListOf(Name)).Else((IReadOnlyList<string>)[])).And(ZeroOrMany(rule)),
            static parts =>
            {
                var (names, columns, rules) = parts;
                return new AddForeignKey(new("", names.Count > 1 ? names[0] : "", names[^1], columns, On("DELETE"), On("UPDATE")));

                string? On(string change) =>
                    rules.FirstOrDefault(one => change.Equals(one.Item1, StringComparison.OrdinalIgnoreCase)).Item2;
            });
    }

    private static Parser<TableEdit> Clause() => OneOf(
        Edit(
            Phrase("EXCHANGE PARTITION|CONVERT PARTITION").SkipAnd(Name).SkipAnd(Phrase("WITH TABLE|TO TABLE"))
                .Or(Phrase("CONVERT TABLE")).SkipAnd(TableName).AndSkip(Rest),
            static other => new MoveRows(other)),
        Edit(Phrase("DROP PARTITION|TRUNCATE PARTITION|IMPORT|DISCARD").SkipAnd(Rest), static _ => new MoveRows(Other: null)),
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
        Edit(
            Phrase("RENAME INDEX|RENAME KEY").SkipAnd(Condition).SkipAnd(Name).AndSkip(Phrase("TO")).And(Name),
            static names => new RenameKey(names.Item1, names.Item2)),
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
        Edit(Phrase("INDEX|KEY").SkipAnd(Condition).SkipAnd(Name), static name => DropIndex(name)),
        Edit(Phrase("CONSTRAINT").SkipAnd(Condition).SkipAnd(Name), static name => DropIndex(name, mayBeForeign: true)),
        Edit(Phrase("FOREIGN KEY").SkipAnd(Condition).SkipAnd(Name), static name => new DropKey(name, IsIndex: false, IsForeign: true)),
        Ignore(Phrase("FOREIGN KEY|CHECK|PERIOD FOR|PERIOD IF")),
        Edit(Flag("COLUMN").SkipAnd(Condition).SkipAnd(ColumnName), static name => new DropColumn(name)));

    private static Parser<TableEdit> Edit<T>(Parser<T> parser, Func<T, TableEdit> create) => parser.Then(create);

    private static Parser<TableEdit> Ignore<T>(Parser<T> parser) => Edit(parser, static _ => new Ignored());
}
