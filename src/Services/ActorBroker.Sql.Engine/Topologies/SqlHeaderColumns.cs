using ActorBroker.Records;
using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Engine.Topologies;

/// <summary>Computes HEADERS and HEADER('k') columns.</summary>
internal static class SqlHeaderColumns
{
    private static readonly SqlType Header = SqlType.Struct(new SqlField("KEY", SqlType.String), new SqlField("VALUE", SqlType.Bytes));

    public static SqlType AllHeaders { get; } = SqlType.Array(Header);

    public static object? Read(SqlSourceColumn column, RecordHeader[] headers) => column.HeaderKey is { } key
        ? Array.FindLast(headers, header => header.Key == key).Value?.ToArray()
        : Array.ConvertAll(headers, static object? (header) => new SqlStruct(Header, [header.Key, header.Value?.ToArray()]));
}
