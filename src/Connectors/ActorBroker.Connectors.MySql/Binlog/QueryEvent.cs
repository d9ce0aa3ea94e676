using System.Text;
using ActorBroker.Connectors.MySql.Wire;

namespace ActorBroker.Connectors.MySql.Binlog;

/// <summary>The variables of the session that ran a statement.</summary>
internal readonly record struct QuerySession(long SqlMode, int ClientCollation, int ServerCollation, string? TimeZone);

/// <summary>A statement in the binlog.</summary>
internal readonly ref struct QueryEvent
{
    private readonly ReadOnlySpan<byte> variables;

    public QueryEvent(in BinlogEvent raw)
    {
        var cursor = new PacketCursor(raw.Body.Span);
        Thread = cursor.UInt32();
        cursor.UInt32();
        var databaseLength = cursor.Byte();
        Error = cursor.UInt16();
        variables = cursor.Take(cursor.UInt16());
        Database = cursor.Take(databaseLength + 1)[..^1];
        Text = raw.Type == BinlogEventType.CompressedQuery ? MariaDbCompression.Inflate(cursor.Rest) : cursor.Rest;
    }

    public uint Thread { get; }

    /// <summary>Gets the error with which the statement ended, or 0.</summary>
    public int Error { get; }

    public ReadOnlySpan<byte> Database { get; }

    /// <summary>Gets the statement, in the client's character set.</summary>
    public ReadOnlySpan<byte> Text { get; }

    /// <summary>Reads up to the first unknown variable, whose length is unknown too. The server writes the needed ones first.</summary>
    public QuerySession ReadSession()
    {
        const int Flags = 0, SqlMode = 1, AutoIncrement = 3, Collations = 4, TimeZone = 5, Catalog = 6;
        var session = default(QuerySession);
        for (var reader = new PacketCursor(variables); !reader.IsEmpty;)
        {
            switch (reader.Byte())
            {
                case Flags or AutoIncrement:
                    reader.UInt32();
                    break;
                case SqlMode:
                    session = session with { SqlMode = reader.Integer(8) };
                    break;
                case Collations:
                    var (client, _, server) = (reader.UInt16(), reader.UInt16(), reader.UInt16());
                    session = session with { ClientCollation = client, ServerCollation = server };
                    break;
                case TimeZone:
                    return session with { TimeZone = Encoding.UTF8.GetString(reader.Take(reader.Byte())) };
                case Catalog:
                    reader.Take(reader.Byte());
                    break;
                default:
                    return session;
            }
        }

        return session;
    }
}
