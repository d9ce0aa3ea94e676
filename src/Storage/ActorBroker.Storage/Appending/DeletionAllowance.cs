using ActorBroker.Records;

namespace ActorBroker.Storage.Appending;

/// <summary>The space for records without a value in a log that accepts nothing else. This class is thread-safe.</summary>
internal sealed class DeletionAllowance
{
    private const int MaxBytes = 1 << 20;

    private long usedBytes;

    /// <summary>Returns whether batches have no values and fit, and counts them if so.</summary>
    public bool TryTake(ReadOnlySpan<byte> batches) => batches.Length <= MaxBytes - Volatile.Read(ref usedBytes)
        && HaveNoValues(batches) && Interlocked.Add(ref usedBytes, batches.Length) <= MaxBytes;

    /// <summary>Restores the allowance if a log has accepted other records, and so has space again.</summary>
    public void Renew(ReadOnlySpan<byte> accepted)
    {
        if (Volatile.Read(ref usedBytes) > 0 && !HaveNoValues(accepted))
        {
            Volatile.Write(ref usedBytes, 0);
        }
    }

    private static bool HaveNoValues(ReadOnlySpan<byte> batches)
    {
        foreach (var entry in new BatchEntries(batches))
        {
            var isEmpty = BatchRecords.TryOpen(entry, MaxBytes, out var records) == RecordsProblem.None;
            using (records)
            {
                while (isEmpty && records.MoveNext())
                {
                    isEmpty = records.Current.Value.Bytes.IsEmpty;
                }

                if (!isEmpty || records.Problem != RecordsProblem.None)
                {
                    return false;
                }
            }
        }

        return true;
    }
}
