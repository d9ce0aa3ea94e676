using System.Buffers;
using ActorBroker.Connect.Data;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Engine.Formats;

/// <summary>Writes a JSON object or a bare value with Jackson's bytes, so that a key has the same partition as in Java.</summary>
internal sealed class JsonRowWriter(SqlRecordPart part, int[] slots) : SqlRowWriter(part, slots)
{
    private readonly (byte[] Prefix, SqlType Type)[] columns =
        [.. part.Columns.Select(static column => (new JacksonOutput().String(column.Name).Raw(':').Written.ToArray(), column.Type))];

    protected override void Encode(object?[] row, IBufferWriter<byte> output)
    {
        var json = SqlJson.GetBuffer();
        if (IsBare)
        {
            output.Write(SqlJson.Append(json, row[Slots[0]], columns[0].Type, SqlJsonStyle.Stored).Written);
            return;
        }

        json.Raw('{');
        for (var i = 0; i < columns.Length; i++)
        {
            SqlJson.Append(json.Raw(columns[i].Prefix), row[Slots[i]], columns[i].Type, SqlJsonStyle.Stored).Raw(',');
        }

        output.Write(json.Close('}').Written);
    }
}
