using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using ActorBroker.Records;
using RocksDbSharp;

namespace ActorBroker.Streams;

/// <summary>
/// A task's database, as docs/formats/streams-state.md describes it. Tables are key prefixes in one column family, so
/// that a task has one memtable however many stores and segments it has.
/// </summary>
internal sealed class RocksDbTaskStorage : ITaskStorage
{
    private const int NumbersTable = 0;
    private const int MarkersTable = -1;
    private const long FormatVersion = 1;

    private static readonly nint InBackground = CreateFlushOptions();

    [ThreadStatic]
    private static ArrayBufferWriter<byte>? keyBuffer;

    [ThreadStatic]
    private static ReadOptions? scanOptions;

    private readonly Dictionary<string, long> numbers = [];
    private readonly string directory;
    private readonly MemtableBudget memtables;

    /// <summary>Keeps the database open while another task's thread starts a flush.</summary>
    private readonly Lock closing = new();
    private RocksDb? database;
    private WriteBatch? batch;
    private long commits;
    private long reportedBytes;

    /// <summary>Damage that a read found. The next commit reports it too, because a query cannot rebuild the state.</summary>
    private volatile RocksDbException? damage;

    public RocksDbTaskStorage(DbOptions options, MemtableBudget memtables, string directory)
    {
        (this.directory, this.memtables) = (directory, memtables);
        try
        {
            Directory.CreateDirectory(directory);
            database = RocksDb.Open(options, directory);
            LoadNumbers();
            LoadMarker();
        }
        catch (RocksDbException error)
        {
            throw Translate(error);
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public bool IsPersistent => true;

    /// <summary>Gets the receiver of changes in the size of the table files and memtables.</summary>
    public Action<long>? Resized { get; init; }

    private RocksDb Database => database ?? throw new ObjectDisposedException(directory);

    private WriteBatch Batch => batch ??= new WriteBatch();

    public long? GetNumber(string name) => numbers.TryGetValue(name, out var value) ? value : null;

    public int OpenTable(string name)
    {
        if (GetNumber($"table:{name}") is not { } id)
        {
            id = (GetNumber("tables") ?? NumbersTable) + 1;
            SetNumber("tables", id);
            SetNumber($"table:{name}", id);
        }

        return (int)id;
    }

    public OptionalBytes Get(int table, ReadOnlySpan<byte> key)
    {
        try
        {
            return Database.Get(KeyOf(table, key));
        }
        catch (RocksDbException error)
        {
            throw Translate(error);
        }
    }

    public void Read(int table, StoreKeyRange range, int limit, Queue<TableRow> rows)
    {
        if (range.IsEmpty)
        {
            return;
        }

        // Without bounds, an iterator steps over all deleted keys beyond the range. RocksDB does not copy the bounds.
        var lower = KeyOf(table, range.From).ToArray();
        byte[] bounds = [.. lower, .. range.To is null ? KeyOf(table + 1, []) : KeyOf(table, range.To)];
        var pin = GCHandle.Alloc(bounds, GCHandleType.Pinned);
        try
        {
            var (options, address) = (scanOptions ??= new ReadOptions(), pin.AddrOfPinnedObject());
            Native.Instance.rocksdb_readoptions_set_iterate_lower_bound(options.Handle, address, (nuint)lower.Length);
            Native.Instance.rocksdb_readoptions_set_iterate_upper_bound(
                options.Handle, address + lower.Length, (nuint)(bounds.Length - lower.Length));
            using var iterator = Database.NewIterator(null, options);
            var hasRow = (range.Descending ? iterator.SeekToLast() : iterator.SeekToFirst()).Valid();
            while (hasRow)
            {
                rows.Enqueue(new TableRow(iterator.GetKeySpan()[sizeof(int)..].ToArray(), iterator.GetValueSpan().ToArray()));
                hasRow = --limit > 0 && (range.Descending ? iterator.Prev() : iterator.Next()).Valid();
            }

            // A damaged block would otherwise look like the end of the range.
            Native.Instance.rocksdb_iter_get_error(iterator.Handle);
        }
        catch (RocksDbException error)
        {
            throw Translate(error);
        }
        finally
        {
            pin.Free();
        }
    }

    public void SetNumber(string name, long value)
    {
        if (GetNumber(name) != value)
        {
            numbers[name] = value;
            Write(NumbersTable, Encoding.UTF8.GetBytes(name), StreamSerdes.Int64.Serialize(value));
        }
    }

    public void Write(int table, ReadOnlySpan<byte> key, OptionalBytes value)
    {
        if (value.HasValue)
        {
            Batch.Put(KeyOf(table, key), value.Bytes);
        }
        else
        {
            Batch.Delete(KeyOf(table, key));
        }
    }

    public void Truncate(int table, byte[] from, byte[] to)
    {
        var (start, end) = (KeyOf(table, from).ToArray(), KeyOf(table, to).ToArray());
        Batch.DeleteRange(start, (ulong)start.Length, end, (ulong)end.Length);
    }

    public void Commit()
    {
        using var writes = batch;
        batch = null;
        if (damage is not null)
        {
            throw Translate(damage);
        }

        try
        {
            if (writes is not null)
            {
                writes.Delete(KeyOf(MarkersTable, StoreBytes.OfTime(commits)));
                writes.Put(KeyOf(MarkersTable, StoreBytes.OfTime(commits + 1)), []);
                Database.Write(writes);
                commits++;
                memtables.Report(Flush, SizeOf("rocksdb.cur-size-active-mem-table"));
            }

            if (Resized is not null)
            {
                ReportSize(SizeOf("rocksdb.live-sst-files-size") + SizeOf("rocksdb.cur-size-all-mem-tables"));
            }
        }
        catch (RocksDbException error)
        {
            throw Translate(error);
        }
    }

    public void Dispose()
    {
        memtables.Remove(Flush);
        ReportSize(0);
        lock (closing)
        {
            batch?.Dispose();
            database?.Dispose();
            (batch, database) = (null, null);
        }
    }

    private static nint CreateFlushOptions()
    {
        var options = Native.Instance.rocksdb_flushoptions_create();
        Native.Instance.rocksdb_flushoptions_set_wait(options, 0);
        return options;
    }

    private static ReadOnlySpan<byte> KeyOf(int table, ReadOnlySpan<byte> key) =>
        (keyBuffer ??= new()).Restart().AddInt32(table).AddBytes(key).WrittenSpan;

    private long SizeOf(string property) => long.Parse(Database.GetProperty(property), CultureInfo.InvariantCulture);

    private void ReportSize(long bytes)
    {
        Resized?.Invoke(bytes - reportedBytes);
        reportedBytes = bytes;
    }

    private void Flush()
    {
        lock (closing)
        {
            try
            {
                if (database is not null)
                {
                    Native.Instance.rocksdb_flush(database.Handle, InBackground);
                }
            }
            catch (RocksDbException)
            {
                // The caller may be another task. RocksDB reports the same error to this task's next commit.
            }
        }
    }

    private void LoadNumbers()
    {
        var rows = new Queue<TableRow>();
        Read(NumbersTable, new([], null), int.MaxValue, rows);
        foreach (var (name, value) in rows.Where(static row => row.Value.Length == sizeof(long)))
        {
            numbers[Encoding.UTF8.GetString(name)] = BinaryPrimitives.ReadInt64BigEndian(value);
        }

        if (rows.Count > 0 && GetNumber("format") != FormatVersion)
        {
            throw new CorruptStateException($"The state in {directory} does not have format version {FormatVersion}.");
        }

        SetNumber("format", FormatVersion);
    }

    /// <summary>
    /// RocksDB accepts a truncated manifest, and then replays later commits over the gap. Each commit deletes the marker of
    /// its predecessor, so a gap leaves two markers.
    /// </summary>
    private void LoadMarker()
    {
        var markers = new Queue<TableRow>();
        Read(MarkersTable, new([], StoreBytes.OfTime(long.MaxValue)), 2, markers);
        commits = markers.TryPeek(out var first) ? StoreBytes.ReadTime(first.Key) : 0;
        if (markers.Count > 1)
        {
            throw new CorruptStateException($"The state in {directory} is damaged. Its commit {commits + 1} is missing.");
        }
    }

    /// <summary>Disk space, lock and permission errors must not delete the state. The C API reports errors only as text.</summary>
    private StreamsException Translate(RocksDbException error)
    {
        if (error.Message.StartsWith("IO error", StringComparison.Ordinal)
            && !error.Message.Contains("No such file", StringComparison.Ordinal))
        {
            return new StreamsException(
                $"RocksDB cannot use {directory}. Check its free space and permissions, and that it is not in use. {error.Message}", error);
        }

        damage = error;
        return new CorruptStateException($"The state in {directory} is damaged. {error.Message}", error);
    }
}
