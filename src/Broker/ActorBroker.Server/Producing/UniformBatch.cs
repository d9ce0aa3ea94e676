using System.Runtime.CompilerServices;
using ActorBroker.Records;

namespace ActorBroker.Server.Producing;

/// <summary>Recognizes the usual batch, whose records all have the same schema id, without reading each record in full.</summary>
internal static class UniformBatch
{
    private const int IdPrefixBytes = 1 + sizeof(int);

    /// <summary>Returns whether no record has headers, and all keys or all values start with the same id.</summary>
    /// <param name="batch">A batch that <see cref="BatchValidator"/> has accepted. A compressed one is never uniform.</param>
    public static bool HasOneId(RecordBatchView batch, bool inKeys)
    {
        if (batch.Codec != CompressionCodec.None)
        {
            return false;
        }

        var records = batch.Payload;
        int? first = null;
        for (var at = 0; at < records.Length;)
        {
            // Skips the length, the attributes, the timestamp and the offset.
            at = Skip(records, Skip(records, Skip(records, at) + 1));
            var key = ReadField(records, ref at);
            var value = ReadField(records, ref at);
            var field = inKeys ? key : value;
            if (records[at++] != 0 || field.Length < IdPrefixBytes || field[0] != 0)
            {
                return false;
            }

            var id = BitConverter.ToInt32(field[1..]);
            if ((first ??= id) != id)
            {
                return false;
            }
        }

        return true;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int Skip(ReadOnlySpan<byte> records, int at)
    {
        while (records[at] >= 0x80)
        {
            at++;
        }

        return at + 1;
    }

    /// <summary>Returns an empty span for null, whose zigzag length is odd.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ReadOnlySpan<byte> ReadField(ReadOnlySpan<byte> records, scoped ref int at)
    {
        var zigzag = records[at] & 0x7Fu;
        for (var shift = 7; records[at++] >= 0x80; shift += 7)
        {
            zigzag |= (records[at] & 0x7Fu) << shift;
        }

        var field = records.Slice(at, (zigzag & 1) == 0 ? (int)(zigzag >> 1) : 0);
        at += field.Length;
        return field;
    }
}
