using System.Buffers.Text;
using System.Globalization;
using System.Text;
using ActorBroker.Coordination.Sharing;
using ActorBroker.Model;
using ActorBroker.Model.Configs;
using ActorBroker.Records;
using ActorBroker.Replicas.Partitions;

namespace ActorBroker.Coordinators.Sharing;

/// <summary>Reads the headers of records before a share group gives them out, where these say something of their delivery.</summary>
/// <param name="duplicates">Knows the ids of earlier records; null when the group takes all.</param>
internal sealed class RecordScheduler(Partition partition, ShareGroupConfig config, DuplicateWindow? duplicates, TimeProvider time)
{
    private const int ReadsInARow = 8;

    private readonly DuplicateWindow? duplicates = duplicates;
    private readonly TimeProvider time = time;
    private readonly BatchReader reader = new(partition, config.ToIsolation());
    private readonly byte[] deliveryTimeHeader = Encoding.UTF8.GetBytes(config.DeliveryTimeHeader);
    private readonly byte[] priorityHeader = Encoding.UTF8.GetBytes(config.PriorityHeader);
    private readonly byte[] idHeader = Encoding.UTF8.GetBytes(config.DuplicateIdHeader);

    /// <summary>Looks at as many records as the group may choose from, and at the rest of their batch; at fewer when that takes long.</summary>
    /// <returns>Why the log cannot be read; none when all is well.</returns>
    public ReplicaError Run(SharePartition core, MonotonicTime now)
    {
        for (var reads = 0; reads < ReadsInARow && core.IsToSchedule(now); reads++)
        {
            var from = core.FindUnscheduled();
            var error = reader.Read(from, (known, batch) =>
            {
                if (core.FindUnscheduled() is var next && next <= known.Last)
                {
                    core.Schedule(new BatchSchedule(this, next).Read(known, batch));
                }

                return core.IsToSchedule(now);
            });
            if (error != ReplicaError.None || core.FindUnscheduled() == from)
            {
                return error;
            }
        }

        return ReplicaError.None;
    }

    /// <summary>Milliseconds since 1970 in decimal, or a time of ISO 8601; what is neither does not count.</summary>
    internal static bool TryReadTime(ReadOnlySpan<byte> value, out long atMs)
    {
        if (Utf8Parser.TryParse(value, out atMs, out var read) && read == value.Length)
        {
            return true;
        }

        var isTime = DateTimeOffset.TryParse(Encoding.UTF8.GetString(value), CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var at);
        atMs = at.ToUnixTimeMilliseconds();
        return isTime;
    }

    /// <summary>A number in decimal; one that is too large counts as the highest priority, and what is none as the lowest.</summary>
    private static byte ReadPriority(ReadOnlySpan<byte> value) => Utf8Parser.TryParse(value, out int priority, out var read) && read == value.Length ? (byte)Math.Clamp(priority, 0, byte.MaxValue) : (byte)0;

    private static bool Is(byte[] name, in RecordHeaderView header) => name.Length > 0 && header.Key.SequenceEqual(name);

    /// <summary>What the headers in one batch say.</summary>
    /// <param name="from">What lies below has been looked at.</param>
    private sealed class BatchSchedule(RecordScheduler owner, Offset from)
    {
        // The wall clock first: what passes between the two makes a record late, and never early.
        private readonly long wallClockMs = owner.time.GetUtcNow().ToUnixTimeMilliseconds();
        private readonly MonotonicTime now = MonotonicTime.Of(owner.time);
        private readonly List<ScheduledRecords> found = [];
        private Offset next = from;

        public IReadOnlyList<ScheduledRecords> Read(LogBatch known, RecordBatchView batch)
        {
            PassOver(known.First - 1);
            if (!known.IsAborted && !batch.IsControl)
            {
                Read(batch);
            }

            PassOver(known.Last);
            return found;
        }

        private void Read(RecordBatchView batch)
        {
            if (BatchRecords.TryOpen(batch, ValidationOptions.DefaultMaxDecompressedBytes, out var records) != RecordsProblem.None)
            {
                Add(new ScheduledRecords(next, new Offset(batch.LastOffset), MonotonicTime.Zero)); // whoever gets them finds out
                return;
            }

            using (records)
            {
                while (records.MoveNext())
                {
                    var offset = new Offset(records.Current.Offset);
                    if (offset >= next)
                    {
                        PassOver(offset - 1);
                        Add(Describe(offset, records.Current));
                    }
                }
            }
        }

        private void PassOver(Offset last)
        {
            if (next <= last)
            {
                Add(new ScheduledRecords(next, last, MonotonicTime.Zero, IsPassedOver: true));
            }
        }

        private void Add(in ScheduledRecords records)
        {
            if (found.Count > 0 && found[^1] is var before && before with { First = records.First, Last = records.Last } == records)
            {
                found[^1] = before with { Last = records.Last };
            }
            else
            {
                found.Add(records);
            }

            next = records.Last + 1;
        }

        private ScheduledRecords Describe(Offset offset, in Record record)
        {
            var described = new ScheduledRecords(offset, offset, MonotonicTime.Zero);
            foreach (var header in record.Headers)
            {
                if (Is(owner.deliveryTimeHeader, header) && TryReadTime(header.Value.Bytes, out var atMs) && atMs > wallClockMs)
                {
                    described = described with { NotBefore = now + (atMs - wallClockMs + 1) }; // both clocks may be a part of a millisecond ahead of what they say
                }
                else if (Is(owner.priorityHeader, header))
                {
                    described = described with { Priority = ReadPriority(header.Value.Bytes) };
                }
                else if (Is(owner.idHeader, header) && owner.duplicates?.IsDuplicate(EarlierIds.Of(header.Value.Bytes), offset, record.Timestamp) == true)
                {
                    return new ScheduledRecords(offset, offset, MonotonicTime.Zero, IsPassedOver: true);
                }
            }

            return described;
        }
    }
}
