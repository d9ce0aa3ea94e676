namespace ActorBroker.Connect;

/// <summary>Compares Connect values by content, including bytes and arrays.</summary>
public sealed class ConnectValueComparer : EqualityComparer<object?>
{
    private ConnectValueComparer()
    {
    }

    /// <summary>Gets the comparer.</summary>
    public static ConnectValueComparer Instance { get; } = new();

    public override bool Equals(object? x, object? y) => x switch
    {
        null => y is null,
        string text => text == y as string,
        byte[] bytes => y is byte[] other && bytes.AsSpan().SequenceEqual(other),
        IReadOnlyList<object?> list => y is IReadOnlyList<object?> other && list.SequenceEqual(other, this),
        _ => x.Equals(y),
    };

    public override int GetHashCode(object? obj)
    {
        switch (obj)
        {
            case byte[] bytes:
                var hash = default(HashCode);
                hash.AddBytes(bytes);
                return hash.ToHashCode();
            case IReadOnlyList<object?> list:
                return list.Select(GetHashCode).Aggregate(0, HashCode.Combine);
            default:
                return obj?.GetHashCode() ?? 0;
        }
    }
}
