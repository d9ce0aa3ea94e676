using ActorBroker.Records;

namespace ActorBroker.Streams;

/// <param name="resized">
/// Receives the change in a task's size, in bytes, after each commit and when the task's data is released. It may throw
/// for a positive change, which stops the instance.
/// </param>
internal sealed class MemoryStoreEngine(Action<long>? resized = null) : StoreEngine
{
    internal override ITaskStorage Open(string directory) => new MemoryTaskStorage(resized);

    private sealed class MemoryTaskStorage(Action<long>? resized) : ITaskStorage
    {
        private readonly Dictionary<string, long> numbers = [];
        private readonly OrderedDictionary<string, ByteMap> tables = [];
        private long reportedBytes;

        public bool IsPersistent => false;

        public long? GetNumber(string name) => numbers.TryGetValue(name, out var value) ? value : null;

        public int OpenTable(string name)
        {
            tables.TryAdd(name, new ByteMap(), out var id);
            return id;
        }

        public OptionalBytes Get(int table, ReadOnlySpan<byte> key)
        {
            var map = MapOf(table);
            return map.Find(key) is >= 0 and var slot ? map.ValueAt(slot) : default;
        }

        public void Read(int table, StoreKeyRange range, int limit, Queue<TableRow> rows)
        {
            var map = MapOf(table);
            foreach (var slot in map.Order.Scan(range).Take(limit))
            {
                rows.Enqueue(new TableRow(map.KeyAt(slot).ToArray(), map.ValueAt(slot).Bytes.ToArray()));
            }
        }

        public void SetNumber(string name, long value) => numbers[name] = value;

        public void Write(int table, ReadOnlySpan<byte> key, OptionalBytes value)
        {
            if (value.HasValue)
            {
                MapOf(table).Set(key, value);
            }
            else
            {
                MapOf(table).Remove(key);
            }
        }

        public void Truncate(int table, byte[] from, byte[] to) => MapOf(table).RemoveBefore(to);

        public void Commit()
        {
            // The writes are already applied, and none of them survives a crash.
            ReportSize();
        }

        public void Dispose()
        {
            tables.Clear();
            ReportSize();
        }

        private void ReportSize()
        {
            if (resized is not null)
            {
                var change = tables.Values.Sum(static table => table.Bytes) - reportedBytes;
                reportedBytes += change;
                resized(change);
            }
        }

        private ByteMap MapOf(int table)
        {
            ObjectDisposedException.ThrowIf(tables.Count == 0, this);
            return tables.GetAt(table).Value;
        }
    }
}
