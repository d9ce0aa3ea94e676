using System.Buffers;
using System.Runtime.InteropServices;

namespace ActorBroker.Connect.Runtime;

internal enum DifferenceKind
{
    Missing,
    Extra,
    Changed,
    Duplicate,
}

internal sealed record RowDifference(DifferenceKind Kind, string?[] Key, IReadOnlyList<string> Columns);

/// <summary>
/// Compares the rows of a source with those of a topic or a copy. It is a hash join on disk, so the rows can come in any order, and the
/// two sides need no common collation.
/// </summary>
internal sealed class RowComparison(SpillSpace space, IReadOnlySet<string> ignoredColumns) : IDisposable
{
    private const int MaxLevel = 3;
    private const int MaxNames = 10_000;

    private readonly SpillFile spill = new(space);
    private readonly ArrayBufferWriter<byte> buffer = new();
    private readonly Dictionary<ulong, string> names = [];
    private string[] columns = [];
    private int[] positions = [];
    private CellDigest[] cells = [];

    /// <summary>Gets the size from which a bucket is divided again instead of being loaded.</summary>
    public long MaxBucketBytes { get; init; } = 2 << 20;

    /// <summary>Gets whether the rows are events, which keep the columns that their table had at the time.</summary>
    public bool IsTopic { get; init; }

    /// <summary>Gets whether the rows are documents, in which a further field is a difference.</summary>
    public bool HasDocuments { get; init; }

    /// <summary>Gets or sets the version before which a TRUNCATE has removed all rows.</summary>
    public long TruncatedAt { get; set; } = long.MinValue;

    /// <summary>Gets the number of keys that could not be compared, because they changed meanwhile.</summary>
    public long InFlight { get; private set; }

    /// <param name="sourceKey">The key by which the source can capture the row again, if it may differ from the row's.</param>
    /// <param name="defaults">The canonical text of each column's default.</param>
    public void Add(RowRole role, in ComparedRow row, string?[]? sourceKey = null, string?[]? defaults = null)
    {
        var digest = RowDigest.Write(buffer, role, row, sourceKey ?? [], row.Values is null ? [] : Hash(row.Columns, row.Values, defaults));
        spill.Add((byte)digest.KeyHash, digest.Bytes);
    }

    public IEnumerable<RowDifference> FindDifferences(CancellationToken cancellation)
    {
        InFlight = 0;
        return FindDifferences(spill, 1, cancellation);
    }

    public void Dispose() => spill.Dispose();

    private CellDigest[] Hash(string[] rowColumns, string?[] values, string?[]? defaults)
    {
        if (rowColumns != columns && !rowColumns.AsSpan().SequenceEqual(columns))
        {
            positions = [.. Enumerable.Range(0, rowColumns.Length).Where(index => !ignoredColumns.Contains(rowColumns[index]))];
            cells = Array.ConvertAll(positions, index => new CellDigest(CellDigest.Hash(rowColumns[index]), 0, false));
            for (var index = 0; index < cells.Length && names.Count < MaxNames; index++)
            {
                names[cells[index].Column] = rowColumns[positions[index]];
            }
        }

        columns = rowColumns;
        for (var index = 0; index < cells.Length; index++)
        {
            var text = values[positions[index]];
            cells[index] = new(cells[index].Column, CellDigest.Hash(text), text is null || text == defaults?[positions[index]]);
        }

        return cells;
    }

    private IEnumerable<RowDifference> FindDifferences(SpillFile file, int level, CancellationToken cancellation)
    {
        Dictionary<UInt128, KeyState> keys = [];
        for (var bucket = 0; bucket < SpillFile.Buckets; bucket++)
        {
            cancellation.ThrowIfCancellationRequested();

            // A bucket that is still large at the last level has many versions of a few keys, and only their last is kept.
            using var parts = file.SizeOf(bucket) > MaxBucketBytes && level < MaxLevel ? new SpillFile(space) : null;
            keys.Clear();
            foreach (var entry in file.Read(bucket))
            {
                var row = new RowDigest(entry);
                if (parts is null)
                {
                    Fold(ref CollectionsMarshal.GetValueRefOrAddDefault(keys, row.KeyHash, out _), row);
                }
                else
                {
                    parts.Add((byte)(row.KeyHash >> (8 * level)), row.Bytes);
                }
            }

            var found = parts is null ? keys.Values.Select(Judge).OfType<RowDifference>() : FindDifferences(parts, level + 1, cancellation);
            foreach (var difference in found)
            {
                yield return difference;
            }
        }
    }

    private void Fold(ref KeyState key, RowDigest row)
    {
        switch (row.Role)
        {
            case RowRole.Expected:
                // Rows that share a key overwrite each other in a compacted topic and in a copy.
                key.IsDuplicate |= key.Expected.Exists;
                key.Expected = row;
                break;
            case RowRole.InFlight:
                key.HasChanged = true;
                key.MatchesChange |= row.Exists && (IsTopic ? Compare(key.Expected, row) : Compare(row, key.Found)) is null;
                break;
            case RowRole.Found when row.Version >= Math.Max(key.Found.Version, TruncatedAt):
                key.IsDuplicate |= !IsTopic && row.Exists && key.Found.Exists && row.Version == key.Found.Version;
                key.Found = key.Found.Exists ? row.Succeed(key.Found) : row;
                break;
        }
    }

    private RowDifference? Judge(KeyState key)
    {
        var difference = key.IsDuplicate
            ? new(DifferenceKind.Duplicate, (key.Expected.Exists ? key.Expected : key.Found).ReadKey(), [])
            : Compare(key.Expected, key.Found);
        InFlight += difference is not null && key is { HasChanged: true, MatchesChange: false } ? 1 : 0;
        return key.HasChanged ? null : difference;
    }

    private RowDifference? Compare(RowDigest expected, RowDigest found)
    {
        if (!expected.Exists || !found.Exists)
        {
            return expected.Exists ? new(DifferenceKind.Missing, expected.ReadKey(), [])
                : found.Exists ? new(DifferenceKind.Extra, found.ReadKey(), [])
                : null;
        }

        List<string>? differing = null;
        var position = 0;
        foreach (var cell in expected.Cells)
        {
            var isEqual = found.Find(cell.Column, position++) is { } value
                ? value == cell.Value
                : cell.IsDefault || (IsTopic && !HasDocuments && HasUnderOldName(found, cell.Value, expected));
            if (!isEqual)
            {
                (differing ??= []).Add(names.GetValueOrDefault(cell.Column, "?"));
            }
        }

        foreach (var cell in HasDocuments ? found.Cells : [])
        {
            if (expected.Find(cell.Column, position++) is null)
            {
                (differing ??= []).Add(names.GetValueOrDefault(cell.Column, "?"));
            }
        }

        return differing is null ? null : new(DifferenceKind.Changed, expected.ReadKey(), differing);
    }

    private static bool HasUnderOldName(RowDigest found, ulong value, RowDigest expected)
    {
        foreach (var cell in found.Cells)
        {
            if (cell.Value == value && expected.Find(cell.Column) is null)
            {
                return true;
            }
        }

        return false;
    }

    private record struct KeyState(RowDigest Expected, RowDigest Found, bool IsDuplicate, bool HasChanged, bool MatchesChange);
}
