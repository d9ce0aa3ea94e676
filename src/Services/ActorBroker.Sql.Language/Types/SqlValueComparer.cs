namespace ActorBroker.Sql.Language.Types;

/// <summary>Compares values of the same type, or whole rows, by content. NULL equals NULL and sorts first. Maps have no order.</summary>
internal sealed class SqlValueComparer : IEqualityComparer<object?>, IComparer<object?>
{
    public static SqlValueComparer Instance { get; } = new();

    public new bool Equals(object? x, object? y) => (x, y) switch
    {
        (null, _) => y is null,
        (string left, string right) => left == right,
        (ValueType, _) => x.Equals(y),
        (object?[] left, object?[] right) => new ReadOnlySpan<object?>(left).SequenceEqual(right, this),
        (byte[] left, byte[] right) => left.AsSpan().SequenceEqual(right),
        (SqlStruct left, SqlStruct right) => Equals(left.Values, right.Values),
        (SqlMap left, SqlMap right) => HaveSameEntries(left, right),
        _ => false,
    };

    public int GetHashCode(object? obj)
    {
        var hash = default(HashCode);
        switch (obj)
        {
            case object?[] items:
                foreach (var item in items)
                {
                    hash.Add(GetHashCode(item));
                }

                return hash.ToHashCode();
            case byte[] bytes:
                hash.AddBytes(bytes);
                return hash.ToHashCode();
            case SqlStruct fields:
                return GetHashCode(fields.Values);
            case SqlMap map:
                return map.Aggregate(0, (sum, entry) => sum ^ HashCode.Combine(GetHashCode(entry.Key), GetHashCode(entry.Value)));
            default:
                return obj?.GetHashCode() ?? 0;
        }
    }

    public int Compare(object? x, object? y) => (x, y) switch
    {
        (null, _) => y is null ? 0 : -1,
        (_, null) => 1,
        (long left, long right) => left.CompareTo(right),
        (int left, int right) => left.CompareTo(right),
        (string left, string right) => string.CompareOrdinal(left, right),
        (SqlDecimal left, SqlDecimal right) => left.CompareTo(right),
        (IComparable left, _) => left.CompareTo(y),
        (byte[] left, byte[] right) => left.AsSpan().SequenceCompareTo(right),
        (object?[] left, object?[] right) => new ReadOnlySpan<object?>(left).SequenceCompareTo(right, this),
        (SqlStruct left, SqlStruct right) => Compare(left.Values, right.Values),
        _ => throw new SqlValueException("Maps cannot be ordered."),
    };

    private bool HaveSameEntries(SqlMap left, SqlMap right) =>
        left.Count == right.Count && left.All(entry => right.TryGetValue(entry.Key, out var value) && Equals(entry.Value, value));
}
