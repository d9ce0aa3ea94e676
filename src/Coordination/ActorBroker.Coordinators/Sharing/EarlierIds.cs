using System.IO.Hashing;
using System.Text;
using ActorBroker.Coordination.Sharing;
using ActorBroker.Model;
using ActorBroker.Model.Configs;
using ActorBroker.Records;
using ActorBroker.Replicas.Partitions;

namespace ActorBroker.Coordinators.Sharing;

/// <summary>Finds which ids the records had that a share group was given before, so that a new leader knows what comes again.</summary>
internal static class EarlierIds
{
    /// <summary>Two ids are the same when these are.</summary>
    public static UInt128 Of(ReadOnlySpan<byte> id) => XxHash128.HashToUInt128(id);

    /// <param name="state">What is stored of the group. Records that it has never been given do not count.</param>
    /// <param name="nowMs">Milliseconds since 1970.</param>
    public static async Task<DuplicateWindow> ReadAsync(Partition partition, ShareGroupConfig config, ShareState state, long nowMs)
    {
        var window = new DuplicateWindow(config.DuplicateWindowMs);
        var isolation = config.ToIsolation();
        var end = state.Batches.IsEmpty ? state.StartOffset : Offset.Max(state.StartOffset, state.Batches[^1].Last + 1);
        var header = Encoding.UTF8.GetBytes(config.DuplicateIdHeader);
        var startMs = await TimeOfAsync(partition, isolation, state.StartOffset, nowMs).ConfigureAwait(false) - config.DuplicateWindowMs;
        var next = await FindStartAsync(partition, Math.Max(BeganMs(config, state), startMs), isolation).ConfigureAwait(false);
        for (var from = Offset.Unknown; next > from && next < end;)
        {
            from = next = Offset.Max(next, end - DuplicateWindow.DefaultMaxIds);
            var error = await new BatchReader(partition, isolation).ReadAsync(from, (known, batch) =>
            {
                next = known.Last + 1;
                if (!known.IsAborted && !batch.IsControl)
                {
                    Read(batch, header, window);
                }

                return next < end;
            }).ConfigureAwait(false);
            if (error != ReplicaError.None)
            {
                break;
            }
        }

        return window;
    }

    /// <summary>How old the first records were that the group was given, milliseconds since 1970.</summary>
    private static long BeganMs(ShareGroupConfig config, ShareState state) => config.Start == ShareGroupStart.Earliest ? 0 : state.CreatedMs - (long)config.StartAge.TotalMilliseconds;

    /// <summary>The time of the first record that the group is not done with, from which ids still count; now, when there is none.</summary>
    private static async Task<long> TimeOfAsync(Partition partition, ReadIsolation isolation, Offset offset, long nowMs)
    {
        var timeMs = nowMs;
        if (offset != Offset.Unknown)
        {
            await new BatchReader(partition, isolation).ReadAsync(offset, (_, batch) =>
            {
                timeMs = Math.Min(nowMs, batch.BaseTimestamp);
                return false;
            }).ConfigureAwait(false);
        }

        return timeMs;
    }

    /// <summary>The first record that is so young; unknown when there is none, or nobody can tell.</summary>
    private static async Task<Offset> FindStartAsync(Partition partition, long notBeforeMs, ReadIsolation isolation)
    {
        try
        {
            return partition.Offsets is { } offsets
                ? (await offsets.ForTimestampAsync(notBeforeMs, isolation).ConfigureAwait(false)).Offset
                : Offset.Unknown;
        }
        catch (IOException)
        {
            return Offset.Unknown;
        }
    }

    private static void Read(RecordBatchView batch, byte[] idHeader, DuplicateWindow window)
    {
        if (BatchRecords.TryOpen(batch, ValidationOptions.DefaultMaxDecompressedBytes, out var records) != RecordsProblem.None)
        {
            return;
        }

        using (records)
        {
            while (records.MoveNext())
            {
                foreach (var header in records.Current.Headers)
                {
                    if (header.Key.SequenceEqual(idHeader))
                    {
                        window.IsDuplicate(Of(header.Value.Bytes), new Offset(records.Current.Offset), records.Current.Timestamp);
                    }
                }
            }
        }
    }
}
