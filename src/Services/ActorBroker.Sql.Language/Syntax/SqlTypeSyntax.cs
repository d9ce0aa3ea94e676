namespace ActorBroker.Sql.Language.Syntax;

/// <summary>A type as it was written, before custom types are resolved.</summary>
internal abstract record SqlTypeSyntax : SqlNode;

/// <summary>A primitive type, such as INT, INTEGER or VARCHAR, or a type from CREATE TYPE.</summary>
internal sealed record NamedTypeSyntax(string Name) : SqlTypeSyntax;

internal sealed record DecimalTypeSyntax(int Precision, int Scale) : SqlTypeSyntax;

internal sealed record ArrayTypeSyntax(SqlTypeSyntax Element) : SqlTypeSyntax;

internal sealed record MapTypeSyntax(SqlTypeSyntax Key, SqlTypeSyntax Value) : SqlTypeSyntax;

internal sealed record StructTypeSyntax(SqlList<(string Name, SqlTypeSyntax Type)> Fields) : SqlTypeSyntax;
