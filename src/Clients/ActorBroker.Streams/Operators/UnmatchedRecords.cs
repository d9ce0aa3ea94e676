using System.Buffers;
using ActorBroker.Records;

namespace ActorBroker.Streams;

/// <summary>The records of a left or outer stream join that wait for a match. Both sides of a task share an instance.</summary>
/// <remarks>A store key is the timestamp, the side and the record's key. Its value lists the records' values.</remarks>
internal sealed class UnmatchedRecords
{
    private const int SideOffset = 8;
    private const int ListHeaderLength = 5;

    private readonly ProcessorHost host;
    private readonly string name;
    private readonly JoinWindows windows;
    private readonly IKeyValueStore<byte[], byte[]> store;
    private readonly HeldOrigins origins;
    private readonly long[] countBySide = new long[2];

    /// <summary>The timestamp that must be due before the next scan. It follows Java, so results come in Java's order.</summary>
    private long markerMs;

    public UnmatchedRecords(ProcessorContext context, string name, JoinWindows windows)
    {
        (host, this.name, this.windows) = (context.Host, name, windows);
        store = context.GetKeyValueStore<byte[], byte[]>(name);
        origins = HeldOrigins.Of(host, name);
        foreach (var entry in store.All())
        {
            countBySide[entry.Key[SideOffset]]++;
        }

        markerMs = host.Clocks.Load(name) ?? (countBySide is [0, 0] ? long.MaxValue : 0);
    }

    public delegate void Emitter(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long timestampMs, RecordHeader[]? headers);

    /// <summary>Gets the receivers of due records, by side: 0 is right and 1 is left.</summary>
    public Emitter[] Emitters { get; } = new Emitter[2];

    public void Add(byte side, long timestampMs, byte[] key, byte[] value, RecordHeader[] headers)
    {
        var storeKey = KeyOf(side, timestampMs, key);
        var list = new ArrayBufferWriter<byte>();
        list.PutByte(1);
        if (store.TryGet(storeKey, out var existing))
        {
            list.PutInt32(CountOf(existing) + 1);
            list.Write(existing.AsSpan(ListHeaderLength));
        }
        else
        {
            list.PutInt32(1);
            countBySide[side]++;
        }

        if (origins.Concerns(headers))
        {
            origins.Hold(OriginKeyOf(storeKey, existing is null ? 0 : CountOf(existing)), headers);
        }

        list.PutSized([side, .. value]);
        store.Put(storeKey, list.WrittenSpan.ToArray());
        markerMs = Math.Min(markerMs, timestampMs);
    }

    public void Remove(byte side, long timestampMs, byte[] key)
    {
        if (countBySide[side] > 0 && KeyOf(side, timestampMs, key) is var storeKey && store.TryGet(storeKey, out var list))
        {
            Delete(storeKey);
            for (var index = 0; !origins.IsEmpty && index < CountOf(list); index++)
            {
                origins.Take(OriginKeyOf(storeKey, index));
            }
        }
    }

    public bool IsScanDue(byte side, long nowMs) => IsDue(side, markerMs, nowMs);

    public void EmitDue(long nowMs)
    {
        Span<bool> isWaiting = [false, false];
        markerMs = long.MaxValue;
        foreach (var (key, list, _) in store.All())
        {
            var side = key[SideOffset];
            markerMs = TimestampOf(key);
            if (isWaiting is [true, true])
            {
                return;
            }

            if (IsDue(side, markerMs, nowMs))
            {
                Delete(key);
                Emit(key, list);
                continue;
            }

            isWaiting[side] = true;
            if (countBySide[1 - side] == 0)
            {
                // The remaining entries are all waiting, so visiting them would only move the marker.
                markerMs = TimestampOf(store.All(descending: true).First().Key);
                return;
            }

            if (isWaiting[1 - side] && CountOf(list) > 1)
            {
                return;
            }
        }
    }

    public void Save() => host.Clocks.Save(name, markerMs);

    private static byte[] KeyOf(byte side, long timestampMs, byte[] key) => [.. StreamSerdes.Int64.Serialize(timestampMs), side, .. key];

    private static byte[] OriginKeyOf(byte[] storeKey, int index) => [.. storeKey, .. BitConverter.GetBytes(index)];

    private static long TimestampOf(ReadOnlySpan<byte> storeKey) => storeKey.TakeInt64();

    private static int CountOf(byte[] list) => StreamSerdes.Int32.Deserialize(list.AsSpan(1..ListHeaderLength));

    private bool IsDue(byte side, long timestampMs, long nowMs) => timestampMs < nowMs - windows.AheadMs(side) - windows.GraceMs;

    private void Emit(byte[] storeKey, byte[] list)
    {
        ReadOnlySpan<byte> rest = list.AsSpan(ListHeaderLength);
        for (var index = 0; !rest.IsEmpty; index++)
        {
            var (input, headers) = origins.IsEmpty ? default : origins.Take(OriginKeyOf(storeKey, index));
            using var scope = host.Resume(input);
            Emitters[storeKey[SideOffset]](storeKey.AsSpan(SideOffset + 1), rest.TakeBytes(rest.TakeInt32())[1..], markerMs, headers);
        }
    }

    private void Delete(byte[] storeKey)
    {
        store.Delete(storeKey);
        countBySide[storeKey[SideOffset]]--;
    }
}
