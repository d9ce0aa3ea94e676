using System.Buffers;
using System.IO.Hashing;
using ActorBroker.Model;
using ActorBroker.Model.Figures;
using ActorBroker.Records;
using ActorBroker.Replicas.Partitions;

namespace ActorBroker.Node.Figures;

/// <summary>
/// Finds the frequent keys in the latest records of the busiest partitions. It reads them from the logs on request, so producers
/// pay nothing and no key stays in memory.
/// </summary>
internal static class HotKeySampler
{
    private const int MaxPartitions = 16;
    private const int MaxKeysPerPartition = 5;
    private const int MaxDecompressedBytes = 16 << 20;

    /// <summary>A producer's batch often has few keys, so the sample has several slices of the latest records.</summary>
    private const int Slices = 8;

    private const int MaxSliceBytes = 64 << 10;
    private const int MaxSliceRecords = 250;
    private const int WindowSeconds = 20;

    /// <summary>A key that is seen less often says nothing about the partition.</summary>
    private const int MinOccurrences = 3;

    private const double MinShare = 0.02;

    /// <param name="topics">The rates of the topics to sample.</param>
    public static List<HotKey> Sample(LocalPartitions partitions, IEnumerable<TopicFigures> topics)
    {
        var rates = topics.Where(static topic => topic.RecordsIn > 0).ToDictionary(static topic => topic.Topic);
        var busiest =
            from partition in partitions.All
            where rates.ContainsKey(partition.Id.Topic) && partition.IsServing
            group (Partition: partition, Weight: (double)Math.Max(1, partition.Produced.PerSecond(Environment.TickCount64)))
                by partition.Id.Topic into topic
            let total = topic.Sum(static one => one.Weight)
            from one in topic
            let rate = rates[topic.Key].RecordsIn * one.Weight / total
            orderby rate descending
            select (one.Partition, Rate: rate);
        return [.. busiest.Take(MaxPartitions).SelectMany(static one => Sample(one.Partition, one.Rate))];
    }

    private static IEnumerable<HotKey> Sample(Partition partition, double recordRate)
    {
        var end = partition.HighWatermark.Value;
        var start = Math.Max(partition.Log?.View.LocalStartOffset.Value ?? end, end - (long)Math.Ceiling(recordRate * WindowSeconds));
        var step = Math.Max(MaxSliceRecords, (end - start) / Slices);
        Dictionary<ulong, KeyCount> counts = [];
        var records = 0;
        for (var from = start; from < end; from += step)
        {
            records += CountSlice(partition, from, Math.Min(end, from + MaxSliceRecords), counts);
        }

        var minCount = Math.Max(MinOccurrences, MinShare * records);
        return counts.Values.Where(key => key.Count >= minCount).OrderByDescending(static key => key.Count)
            .Take(MaxKeysPerPartition).Select(key => new HotKey(
                partition.Id.Topic, partition.Id.Partition, key.Prefix, key.IsTruncated, (double)key.Count / records,
                recordRate * key.Count / records));
    }

    /// <summary>Counts the keys in a range of offsets, and returns the number of records, with or without a key.</summary>
    private static int CountSlice(Partition partition, long from, long end, Dictionary<ulong, KeyCount> counts)
    {
        var read = partition.Read(new(from), MaxSliceBytes, ReadIsolation.HighWatermark, atLeastOneBatch: true, LeaderEpoch.Unknown);
        if (read.Error != ReplicaError.None || read.Records.Size == 0)
        {
            return 0;
        }

        var bytes = ArrayPool<byte>.Shared.Rent(read.Records.Size);
        try
        {
            var batches = bytes.AsSpan(0, read.Records.Size);
            read.Records.CopyTo(batches);
            var records = 0;
            foreach (var entry in new BatchEntries(batches))
            {
                if (entry.OffsetField < end && entry.TryGetBatch(out var batch, out _) && !batch.IsControl)
                {
                    records += CountBatch(batch, from, end, counts);
                }
            }

            return records;
        }
        catch (IOException)
        {
            // The segment was deleted meanwhile.
            return 0;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(bytes);
            read.Records.Release();
        }
    }

    private static int CountBatch(RecordBatchView batch, long from, long end, Dictionary<ulong, KeyCount> counts)
    {
        if (BatchRecords.TryOpen(batch, MaxDecompressedBytes, out var records) != RecordsProblem.None)
        {
            return 0;
        }

        using (records)
        {
            var count = 0;
            while (records.MoveNext() && records.Current is var record && record.Offset < end)
            {
                count += record.Offset >= from ? 1 : 0;
                if (record.Offset >= from && record.Key.HasValue)
                {
                    var key = record.Key.Bytes;
                    var hash = XxHash3.HashToUInt64(key);
                    if (!counts.TryGetValue(hash, out var known))
                    {
                        var prefix = key[..Math.Min(key.Length, HotKey.MaxBytes)].ToArray();
                        known = new(prefix, IsTruncated: prefix.Length < key.Length, 0);
                    }

                    counts[hash] = known with { Count = known.Count + 1 };
                }
            }

            return count;
        }
    }

    private readonly record struct KeyCount(byte[] Prefix, bool IsTruncated, int Count);
}
