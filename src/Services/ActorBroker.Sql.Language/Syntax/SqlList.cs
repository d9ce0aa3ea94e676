using System.Collections;
using System.Runtime.CompilerServices;

namespace ActorBroker.Sql.Language.Syntax;

/// <summary>An immutable list that is compared by its items. Create it with a collection expression.</summary>
[CollectionBuilder(typeof(SqlListBuilder), nameof(SqlListBuilder.Create))]
internal sealed class SqlList<T>(T[] items) : IReadOnlyList<T>
{
    public int Count => items.Length;

    public T this[int index] => items[index];

    public IEnumerator<T> GetEnumerator() => ((IEnumerable<T>)items).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    public override bool Equals(object? obj) => obj is SqlList<T> other && items.SequenceEqual(other);

    public override int GetHashCode() => items.Aggregate(0, HashCode.Combine);

    public override string ToString() => $"[{string.Join(", ", items)}]";
}

internal static class SqlListBuilder
{
    public static SqlList<T> Create<T>(ReadOnlySpan<T> items) => new(items.ToArray());
}
