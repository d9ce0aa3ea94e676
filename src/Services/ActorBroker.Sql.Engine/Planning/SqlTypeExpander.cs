using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Expressions;
using ActorBroker.Sql.Language.Syntax;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Engine.Planning;

/// <summary>
/// Resolves the types of one statement. Their expanded size is limited, because custom types that are built from one
/// another can grow exponentially.
/// </summary>
internal sealed class SqlTypeExpander(SqlCatalog catalog, SqlLimits limits)
{
    private long size;

    public SqlType Resolve(SqlTypeSyntax syntax) => SqlTypeResolver.Resolve(syntax, name =>
    {
        var type = catalog.Types.GetValueOrDefault(name);
        size += type?.ToString().Length ?? 0;
        limits.StatementSize.Check(size, "The statement, with its custom types expanded,", syntax.Span);
        return type;
    });
}
