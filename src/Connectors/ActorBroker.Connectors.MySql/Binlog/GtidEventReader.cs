using System.Globalization;
using System.Numerics;
using System.Text;
using ActorBroker.Connectors.MySql.Wire;

namespace ActorBroker.Connectors.MySql.Binlog;

/// <summary>The event that starts a transaction or a statement.</summary>
/// <param name="CommitMicros">MySQL's commit time, or 0.</param>
/// <param name="IsBegin">Whether the event replaces BEGIN, as on MariaDB.</param>
/// <param name="IsVoid">Whether the statement is the start or the rollback of MariaDB's two-phase ALTER, which change nothing.</param>
internal readonly record struct GtidEvent(Gtid? Id, long CommitMicros = 0, bool IsBegin = false, bool IsVoid = false);

/// <summary>Reads the GTID events of both servers.</summary>
internal sealed class GtidEventReader
{
    private Guid lastUuid;
    private string lastSource = Guid.Empty.ToString();

    public GtidEvent Read(in BinlogEvent raw)
    {
        var cursor = new PacketCursor(raw.Body.Span);
        return raw.Type switch
        {
            BinlogEventType.MariaDbGtid => ReadMariaDb(ref cursor, raw.ServerId),
            BinlogEventType.TaggedGtid => ReadTagged(ref cursor),
            _ => ReadMySql(ref cursor, raw.Type == BinlogEventType.AnonymousGtid),
        };
    }

    private static GtidEvent ReadMariaDb(ref PacketCursor cursor, uint serverId)
    {
        const int Standalone = 1, HasCommitId = 2, HasXid = 64 | 128, StartsOrRollsBackAlter = 2 | 8;
        var (number, domain, flags) = (cursor.Integer(8), cursor.UInt32(), cursor.Byte());
        cursor.Take((flags & HasCommitId) != 0 ? 8 : 0);
        var isVoid = (flags & HasXid) == 0 && !cursor.IsEmpty && (cursor.Byte() & StartsOrRollsBackAlter) != 0;
        return new(new(domain.ToString(CultureInfo.InvariantCulture), number, serverId), 0, (flags & Standalone) == 0, isVoid);
    }

    // MySQL's serialization library: a version, a size, the last required field, and then pairs of a field number and a value.
    private static GtidEvent ReadTagged(ref PacketCursor cursor)
    {
        const int UuidField = 1, NumberField = 2, TagField = 3, CommitTimeField = 6;
        Span<byte> uuid = stackalloc byte[16];
        var (number, tag, micros) = (0L, "", 0L);
        _ = (Varint(ref cursor), Varint(ref cursor), Varint(ref cursor));
        while (!cursor.IsEmpty && Varint(ref cursor) is >= 0 and <= CommitTimeField and var field)
        {
            var value = Varint(ref cursor);
            for (var index = 0; field == UuidField && index < uuid.Length; index++)
            {
                uuid[index] = (byte)(index == 0 ? value : Varint(ref cursor));
            }

            number = field == NumberField ? value >>> 1 : number;
            tag = field == TagField && value > 0 ? ":" + Encoding.ASCII.GetString(cursor.Take(value)) : tag;
            micros = field == CommitTimeField ? value : micros;
        }

        return new(new(new Guid(uuid, bigEndian: true) + tag, number), micros);
    }

    // The first byte has a trailing one bit for each further byte.
    private static long Varint(ref PacketCursor cursor)
    {
        var first = cursor.Byte();
        var more = BitOperations.TrailingZeroCount(~first);
        return more == 8 ? cursor.Integer(8) : (cursor.Integer(more) << (7 - more)) | (long)(first >> (more + 1));
    }

    private GtidEvent ReadMySql(ref PacketCursor cursor, bool isAnonymous)
    {
        const int ClockBytes = 17, TimeBytes = 7;
        const long HasOriginalTime = 1L << 55;
        var uuid = new Guid(cursor.Take(17)[1..], bigEndian: true);
        if (uuid != lastUuid)
        {
            (lastUuid, lastSource) = (uuid, uuid.ToString());
        }

        var (number, micros) = (cursor.Integer(8), 0L);
        if (cursor.Rest.Length >= ClockBytes + TimeBytes)
        {
            cursor.Take(ClockBytes);
            micros = cursor.Integer(TimeBytes);
            micros = (micros & HasOriginalTime) != 0 ? cursor.Integer(TimeBytes) : micros;
        }

        return new(isAnonymous ? null : new Gtid(lastSource, number), micros);
    }
}
