using System.Buffers;

namespace ActorBroker.Sql.Engine.Formats;

/// <summary>Encodes some columns of a row as a key or a value. Thread-safe.</summary>
internal abstract class SqlRowWriter(SqlRecordPart part, int[] slots)
{
    protected SqlRecordPart Part { get; } = part;

    protected int[] Slots { get; } = slots;

    protected bool IsBare { get; } = part.IsBare;

    /// <summary>Returns whether the row has no bytes: there are no columns, or a bare value is NULL.</summary>
    public bool IsNull(object?[] row) => Slots.Length == 0 || (IsBare && row[Slots[0]] is null);

    /// <summary>Appends the bytes, or returns false if they are null.</summary>
    /// <exception cref="FormatException">A value does not fit the schema.</exception>
    /// <exception cref="Language.Diagnostics.SqlException">The registry rejects the schema.</exception>
    /// <exception cref="Connect.RetriableConnectException">The schema registry is unavailable.</exception>
    public bool Write(object?[] row, IBufferWriter<byte> output)
    {
        if (IsNull(row))
        {
            return false;
        }

        Encode(row, output);
        return true;
    }

    public byte[]? ToBytes(object?[] row)
    {
        var output = new ArrayBufferWriter<byte>();
        return Write(row, output) ? output.WrittenSpan.ToArray() : null;
    }

    protected abstract void Encode(object?[] row, IBufferWriter<byte> output);
}
