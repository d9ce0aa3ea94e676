using ActorBroker.Sql.Engine.Formats;

namespace ActorBroker.Sql.Engine.Topologies;

/// <summary>The key columns of a record, and its window if it has one. Keys are equal if their stored bytes are.</summary>
internal sealed record SqlKey(object?[] Values, long StartMs = 0, long EndMs = 0)
{
    /// <summary>Gets a key column. The window bounds follow the last one.</summary>
    public object? this[int index] => index < Values.Length ? Values[index] : index == Values.Length ? StartMs : EndMs;

    /// <summary>Returns the key with these columns. No column, or a single NULL, is the null key.</summary>
    public static SqlKey? Of(object?[] values, SqlKey? window = null) =>
        values is [] or [null] ? null : new(values, window?.StartMs ?? 0, window?.EndMs ?? 0);

    public bool Equals(SqlKey? other) =>
        other is not null && (StartMs, EndMs) == (other.StartMs, other.EndMs) && ToBytes().AsSpan().SequenceEqual(other.ToBytes());

    public override int GetHashCode()
    {
        var hash = default(HashCode);
        hash.AddBytes(ToBytes());
        return hash.ToHashCode();
    }

    private byte[] ToBytes() => SqlRowSerde.Instance.Serialize(Values);
}
