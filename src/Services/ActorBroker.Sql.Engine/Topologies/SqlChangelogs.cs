using ActorBroker.Sql.Engine.Formats;
using ActorBroker.Streams;

namespace ActorBroker.Sql.Engine.Topologies;

/// <summary>Converts between a table and its changelog, in which a null row is a tombstone.</summary>
internal static class SqlChangelogs
{
    public static KTable<SqlKey, object?[]> StoredAs(this KStream<SqlKey, object?[]> rows, string store) =>
        rows.ToTable(new(Name: store) { ValueSerde = SqlRowSerde.Instance });

    public static KStream<TKey, object?[]> Changelog<TKey>(this KTable<TKey, object?[]> table) => table.ToStream()!;
}
