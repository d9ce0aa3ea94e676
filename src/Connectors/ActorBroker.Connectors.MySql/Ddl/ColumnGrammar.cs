using System.Globalization;
using Parlot.Fluent;
using static ActorBroker.Connectors.MySql.Ddl.DdlTerminals;
using static Parlot.Fluent.Parsers;
using Definition = ActorBroker.Connectors.MySql.Ddl.TableEdit.DefineColumn;

namespace ActorBroker.Connectors.MySql.Ddl;

/// <summary>The grammar of a column's definition.</summary>
internal static class ColumnGrammar
{
    public const string CharsetKeyword = "CHARACTER SET|CHAR SET|CHARSET";

    private static readonly Parser<DdlLiteral> Constant = Token(IsIntroducer).Then(static _ => true).Else(false).SkipAnd(OneOf(
        OneOrMany(Token(static token => token.Kind is DdlTokenKind.String or DdlTokenKind.DoubleQuoted))
            .Then(static parts => new DdlLiteral(DdlTokenKind.String, string.Concat(parts.Select(static part => part.Value)))),
        Flag("+").SkipAnd(Flag("-")).And(Token(static token => token.Kind is DdlTokenKind.Number or DdlTokenKind.Hex or DdlTokenKind.Bits))
            .Then(static parts => new DdlLiteral(parts.Item2.Kind, (parts.Item1 ? "-" : "") + parts.Item2.Value))));

    private delegate Definition Attribute(Definition definition, DdlSession session);

    public static Parser<DdlLiteral> DefaultValue { get; } = OneOf(
        Constant,
        Phrase("TRUE").Then(static _ => new DdlLiteral(DdlTokenKind.Number, "1")),
        Phrase("FALSE").Then(static _ => new DdlLiteral(DdlTokenKind.Number, "0")),
        Phrase("CURRENT_TIMESTAMP|NOW|LOCALTIMESTAMP|LOCALTIME").Then(static _ => DdlLiteral.Now),
        Filler.Then(static _ => DdlLiteral.None));

    public static Parser<Definition> Column { get; } = ColumnName
        .And(TypeName())
        .And(Enclosed(ListOf(Constant)).Else((IReadOnlyList<DdlLiteral>)[]))
        .And(ZeroOrMany(Attributes()))
        .Then(static (context, parts) => parts.Item4.Aggregate(
            Create(parts.Item1, parts.Item2, parts.Item3), (definition, attribute) => attribute(definition, SessionOf(context))));

    /// <summary>Returns null for a collation that fits several character sets, and for DEFAULT.</summary>
    public static string? CharsetOf(string name) => name.Split('_')[0].ToLowerInvariant() is not ("default" or "uca1400") and var charset
        ? charset
        : null;

    private static bool IsIntroducer(DdlToken token) =>
        token is { Kind: DdlTokenKind.Word, Value: ['_', ..] } || token.Is("DATE") || token.Is("TIME") || token.Is("TIMESTAMP");

    // A type of a plug-in is accepted here, and rejected only if its column is captured.
    private static Parser<string> TypeName() => Flag("mariadb_schema .")
        .And(
            OneOf(
                [.. MySqlTypeInfo.Names.Select(static name => Phrase(name).Then(_ => name)),
                    Name.Then(static name => name.ToUpperInvariant())]))
        .Then(static (context, parts) => parts.Item2 switch
        {
            "BOOL" => "BOOLEAN",
            "REAL" when SessionOf(context).RealIsFloat => "FLOAT",
            "DATE" when SessionOf(context).IsOracle && !parts.Item1 => "DATETIME",
            var name => name,
        });

    private static Definition Create(string name, string typeName, IReadOnlyList<DdlLiteral> arguments)
    {
        var column = new MySqlColumn(name, typeName is "NUMBER" && arguments.Count == 0 ? "DOUBLE" : typeName);
        column = column.Type.Kind switch
        {
            MySqlTypeKind.Enum or MySqlTypeKind.Set => column with
            {
                Labels = [.. arguments.Select(static label => label.Text.TrimEnd(' '))],
                Length = typeName == "ENUM" ? 1 : Math.Max(0, (2 * arguments.Count) - 1),
            },
            MySqlTypeKind.Decimal => column with { Length = Number(0) is > 0 and var digits ? digits : 10, Scale = Number(1) ?? 0 },
            _ => column with
            {
                Length = Number(0) ?? (typeName is "CHAR" or "BINARY" ? 1 : null),
                Scale = Number(1),
                Charset = column.Type.IsNational ? "utf8" : null,
            },
        };
        return typeName == "SERIAL" ? AsSerial(new(column with { TypeName = "BIGINT UNSIGNED" })) : new(column);

        int? Number(int index) =>
            index < arguments.Count && int.TryParse(arguments[index].Value, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
                ? number
                : null;
    }

    private static Definition AsSerial(Definition definition) =>
        definition with { IsUnique = true, Column = definition.Column with { IsOptional = false, IsAutoIncrement = true } };

    private static Parser<Attribute> Attributes() => OneOf(
        Sets(Phrase("UNSIGNED"), static (column, _) => column.IsUnsigned
            ? column
            : column with { TypeName = column.TypeName + " UNSIGNED" }),
        Sets(Phrase("ZEROFILL"), static (column, _) =>
            column with { TypeName = column.TypeName.Replace(" UNSIGNED", "") + " UNSIGNED ZEROFILL" }),
        Sets(Phrase("NOT NULL"), static (column, _) => column with { IsOptional = false }),
        Sets(Phrase("NULL"), static (column, _) => column with { IsOptional = true }),
        Sets(Phrase("AUTO_INCREMENT"), static (column, _) => column with { IsAutoIncrement = true, IsOptional = false }),
        Sets(Phrase("AS ROW END"), static (column, _) => column with { IsRowEnd = true }),
        Sets(Phrase("COMMENT").SkipAnd(NameOrString), static (column, text) => column with { Comment = text }),
        Sets(Phrase("ASCII"), static (column, _) => column with { Charset = "latin1" }),
        Sets(Phrase("UNICODE"), static (column, _) => column with { Charset = "ucs2" }),
        Sets(Phrase("BYTE"), static (column, _) => column with { Charset = "binary" }),
        Sets(Phrase(CharsetKeyword + "|COLLATE").SkipAnd(NameOrString), static (column, name) =>
            column.Type.HasCharset ? column with { Charset = column.Charset ?? CharsetOf(name) } : column),
        Marks(Phrase("SERIAL DEFAULT VALUE"), static (definition, _) => AsSerial(definition)),
        Marks(Phrase("PRIMARY KEY|KEY"), static (definition, _) => definition with { IsPrimary = true }),
        Marks(Phrase("UNIQUE KEY|UNIQUE"), static (definition, _) => definition with { IsUnique = true }),
        Marks(Phrase("WITH SYSTEM VERSIONING"), static (definition, _) => definition with { IsVersioned = true }),
        Marks(Phrase("FIRST"), static (definition, _) => definition with { After = "" }),
        Marks(Phrase("AFTER").SkipAnd(Name), static (definition, name) => definition with { After = name }),
        Phrase("DEFAULT").SkipAnd(DefaultValue).Then<Attribute>(static value => (definition, session) =>
            definition with { Column = definition.Column with { Default = value.AsDefaultOf(definition.Column, session) } }),
        Marks(
            OneOf(
                Phrase("SET NULL|SET DEFAULT|COLUMN_FORMAT DEFAULT|STORAGE DEFAULT"),
                Phrase("REFERENCES|VALUE FOR").AndSkip(TableName),
                Phrase("CONSTRAINT").AndSkip(Name),
                Phrase("PARTITION BY").SkipAnd(Rest),
                Filler),
            static (definition, _) => definition));

    private static Parser<Attribute> Marks<T>(Parser<T> parser, Func<Definition, T, Definition> change) =>
        parser.Then<Attribute>(value => (definition, _) => change(definition, value));

    private static Parser<Attribute> Sets<T>(Parser<T> parser, Func<MySqlColumn, T, MySqlColumn> change) =>
        Marks(parser, (definition, value) => definition with { Column = change(definition.Column, value) });
}
