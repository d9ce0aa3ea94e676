using System.Runtime.InteropServices;
using ActorBroker.Connect;
using ActorBroker.Connectors.Iceberg.Format;
using ActorBroker.Connectors.Iceberg.Tables;

namespace ActorBroker.Connectors.Iceberg.Mirrors;

/// <summary>What one commit does to a key.</summary>
internal sealed class KeyChange
{
    /// <summary>Gets or sets the file with the key's last complete row in this commit, or null.</summary>
    public NewFile? File { get; set; }

    public int Position { get; set; }

    /// <summary>Gets or sets whether the commit has deleted or replaced the table's row.</summary>
    public bool IsReplaced { get; set; }

    /// <summary>Gets or sets a later update that is not written yet.</summary>
    public PartialRow? Partial { get; set; }
}

/// <summary>A data file of the commit that is being collected.</summary>
internal sealed class NewFile
{
    /// <summary>Gets the rows that later records of the same commit have replaced.</summary>
    public List<int> Superseded { get; } = [];

    /// <summary>Gets or sets the file once it is uploaded.</summary>
    public LiveFile? Stored { get; set; }
}

/// <summary>The keys of one commit. It finds their earlier rows by reading key columns, so memory does not grow with the table.</summary>
internal sealed class ChangedKeys(RowKeys keys)
{
    private const int EntryBytes = 224;

    private readonly Dictionary<byte[], KeyChange> changes = new(new KeyComparer());
    private readonly Dictionary<string, List<(int Position, KeyChange Change)>> matches = [];
    private readonly Comparer<byte[]> order = Comparer<byte[]>.Create((x, y) => SingleValue.Compare(keys.First.Field.Type.Kind, x, y));
    private byte[][]? sorted;

    public IEnumerable<KeyChange> All => changes.Values;

    public long MemoryBytes { get; private set; }

    /// <exception cref="ConnectDataException">The row has no valid key.</exception>
    public KeyChange GetOrAdd(ConnectData row)
    {
        var key = keys.Encode(row);
        if (!key.ContainsAnyExcept((byte)0))
        {
            throw new ConnectDataException($"The record has no value for its key, {string.Join(", ", keys.Names)}.");
        }

        ref var change =
            ref CollectionsMarshal.GetValueRefOrAddDefault(changes.GetAlternateLookup<ReadOnlySpan<byte>>(), key, out var exists);
        MemoryBytes += exists ? sizeof(long) : EntryBytes + (2 * key.Length);
        return change ??= new();
    }

    /// <summary>Returns a file's rows that have one of the keys, including deleted rows. No key may be added afterwards.</summary>
    public async Task<List<(int Position, KeyChange Change)>> FindAsync(
        TableSession session, LiveFile file, CancellationToken cancellationToken)
    {
        if (!MayBeIn(file))
        {
            return [];
        }

        if (!matches.TryGetValue(file.Path, out var found))
        {
            found = [];
            var lookup = changes.GetAlternateLookup<ReadOnlySpan<byte>>();
            var reader = file.Open(session, keys.Projection, cancellationToken);
            while (await reader.ReadAsync() is { } row)
            {
                if (lookup.TryGetValue(keys.Encode(row), out var change))
                {
                    found.Add((reader.Position, change));
                }
            }

            matches[file.Path] = found;
        }

        return found;
    }

    private bool MayBeIn(LiveFile file)
    {
        // Bounds do not cover nulls and NaNs, and writers disagree on the order of UUIDs.
        sorted ??= keys.First.Field.Type.Kind is IcebergKind.Uuid or IcebergKind.Float or IcebergKind.Double
            || changes.Keys.Any(static key => key[0] == 0) ? [] : [.. changes.Keys.Select(key => keys.FirstValueOf(key)!).Order(order)];
        if (sorted is [] || file is not { LowerBound: { } lower, UpperBound: { } upper })
        {
            return changes.Count > 0;
        }

        var index = Array.BinarySearch(sorted, lower, order);
        return index >= 0 || (~index < sorted.Length && order.Compare(sorted[~index], upper) <= 0);
    }

    private sealed class KeyComparer : IEqualityComparer<byte[]>, IAlternateEqualityComparer<ReadOnlySpan<byte>, byte[]>
    {
        public bool Equals(byte[]? x, byte[]? y) => x.AsSpan().SequenceEqual(y);

        public bool Equals(ReadOnlySpan<byte> alternate, byte[] other) => alternate.SequenceEqual(other);

        public int GetHashCode(byte[] obj) => GetHashCode((ReadOnlySpan<byte>)obj);

        public int GetHashCode(ReadOnlySpan<byte> alternate)
        {
            var hash = new HashCode();
            hash.AddBytes(alternate);
            return hash.ToHashCode();
        }

        public byte[] Create(ReadOnlySpan<byte> alternate) => alternate.ToArray();
    }
}
