using System.Globalization;
using System.Text;
using ActorBroker.Coordination.Sharing;
using ActorBroker.Model;
using ActorBroker.Records;

namespace ActorBroker.Coordinators.Sharing;

/// <summary>Where dead letters come from, and what their topic gets of them.</summary>
/// <param name="Source">The partition that the group reads.</param>
/// <param name="CopiesRecords">Whether key, value and headers of the record go along.</param>
internal sealed record DeadLetterOrigin(string GroupId, TopicPartition Source, bool CopiesRecords);

/// <summary>Makes the records of a dead-letter topic (KIP-1191): one for each that was given up, whose headers tell where it was and why it is here.</summary>
internal sealed class DeadLetterBatch(DeadLetterOrigin origin, DeadLetters letters, long nowMs) : IDisposable
{
    /// <summary>A batch becomes this large, or has one record alone.</summary>
    private const int TargetBytes = 64 * 1024;

    private static readonly byte[] WhenRejected = Encoding.UTF8.GetBytes("Offset rejected by client.");
    private static readonly byte[] WhenDeliveredTooOften = Encoding.UTF8.GetBytes("Offset delivery count exceeded the threshold.");

    private readonly RecordBatchBuilder builder = new();

    /// <summary>The last offset that is in the batch, or has no record any more.</summary>
    public Offset Last { get; private set; } = letters.First - 1;

    public int Count => builder.Count;

    /// <summary>Null when none of the records is there any more.</summary>
    public byte[]? Bytes => builder.Count == 0 ? null : builder.BuildArray();

    /// <summary>Takes in as many of the dead letters as fit.</summary>
    /// <param name="log">Whole batches of the source, from the one that holds the first dead letter on.</param>
    public void Add(ReadOnlySpan<byte> log)
    {
        while (Last < letters.Last && RecordBatchView.TryRead(log, out var batch, out _))
        {
            if (batch.BaseOffset > letters.Last.Value)
            {
                Last = letters.Last;
                return;
            }

            if (!batch.IsControl && !TryAdd(batch))
            {
                return;
            }

            Last = Offset.Min(letters.Last, Offset.Max(Last, new Offset(batch.LastOffset)));
            log = log[batch.SizeInBytes..];
        }
    }

    public void Dispose() => builder.Dispose();

    /// <returns>False when the rest has to wait for the next batch.</returns>
    private bool TryAdd(RecordBatchView batch)
    {
        if (BatchRecords.TryOpen(batch, ValidationOptions.DefaultMaxDecompressedBytes, out var records) != RecordsProblem.None)
        {
            return TryAddUnreadable(batch);
        }

        using (records)
        {
            while (records.MoveNext())
            {
                var record = records.Current;
                var offset = new Offset(record.Offset);
                if (offset > Last && offset <= letters.Last && !TryAdd(offset, record))
                {
                    return false;
                }
            }
        }

        return true;
    }

    /// <summary>Nobody can read what is in the batch. That its records were given up is still told.</summary>
    private bool TryAddUnreadable(RecordBatchView batch)
    {
        for (var offset = Offset.Max(Last + 1, new Offset(batch.BaseOffset)); offset <= letters.Last && offset.Value <= batch.LastOffset; offset += 1)
        {
            if (!TryAdd(offset, default))
            {
                return false;
            }
        }

        return true;
    }

    private bool TryAdd(Offset offset, in Record record)
    {
        var headers = HeadersOf(offset, record);
        var key = origin.CopiesRecords ? record.Key : default;
        var value = origin.CopiesRecords ? record.Value : default;
        if (builder.Count > 0 && builder.UncompressedSize + RecordBatchBuilder.MaximumSizeOf(key, value, headers) > TargetBytes)
        {
            return false;
        }

        builder.Append(nowMs, key, value, headers);
        Last = offset;
        return true;
    }

    /// <summary>Those of the record itself come first; what it says of another dead-letter topic makes way.</summary>
    private RecordHeader[] HeadersOf(Offset offset, in Record record)
    {
        var headers = new List<RecordHeader>();
        if (origin.CopiesRecords)
        {
            foreach (var header in record.Headers)
            {
                if (Encoding.UTF8.GetString(header.Key) is var name && !name.StartsWith(DeadLetterHeaders.Prefix, StringComparison.Ordinal))
                {
                    headers.Add(new RecordHeader(name, header.Value.HasValue ? header.Value.ToArray() : default(ReadOnlyMemory<byte>?)));
                }
            }
        }

        Add(headers, DeadLetterHeaders.Topic, origin.Source.Topic);
        Add(headers, DeadLetterHeaders.Partition, Text(origin.Source.Partition));
        Add(headers, DeadLetterHeaders.Offset, Text(offset.Value));
        Add(headers, DeadLetterHeaders.Group, origin.GroupId);
        Add(headers, DeadLetterHeaders.DeliveryCount, Text(letters.DeliveryCount));
        headers.Add(new RecordHeader(DeadLetterHeaders.Message, letters.IsRejected ? WhenRejected : WhenDeliveredTooOften));
        return [.. headers];
    }

    private static void Add(List<RecordHeader> headers, string name, string value) =>
        headers.Add(new RecordHeader(name, Encoding.UTF8.GetBytes(value)));

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}
