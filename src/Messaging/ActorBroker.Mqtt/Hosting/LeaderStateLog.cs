using System.Text;
using ActorBroker.Model.Services;
using ActorBroker.Mqtt.State;
using ActorBroker.Records;

namespace ActorBroker.Mqtt.Hosting;

/// <summary>A state topic on its leader. The replica's epoch fences a leader that has been replaced.</summary>
internal sealed class LeaderStateLog(ILeaderLog log, TimeProvider time, CancellationToken stopping) : IStateLog
{
    private const int ReadBytes = 1 << 20;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    public bool IsLeader => log.IsServing;

    /// <summary>Applies a record of a compacted topic.</summary>
    public static void Apply(Dictionary<string, byte[]> values, ReadOnlySpan<byte> key, byte[]? value)
    {
        if (value is null)
        {
            values.Remove(Encoding.UTF8.GetString(key));
        }
        else
        {
            values[Encoding.UTF8.GetString(key)] = value;
        }
    }

    public async Task<Dictionary<string, byte[]>> LoadAsync()
    {
        var end = log.EndOffset;

        // The replay must not run on the engine's thread.
        await log.CatchUpAsync(includesPending: true, stopping).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);

        Dictionary<string, byte[]> values = [];
        for (var offset = log.StartOffset; offset < end;)
        {
            ApplyAll(values, log.Read(offset, ReadBytes, out var next).Span);
            offset = next > offset ? next : throw new IOException($"the log has no records at offset {offset}");
        }

        return values;
    }

    public async Task AppendAsync(IReadOnlyDictionary<string, byte[]?> records)
    {
        var batch = Encode(records);
        while (true)
        {
            var append = new PendingAppend();
            log.Append(batch, append);
            var (status, reason) = await append.Task.WaitAsync(stopping).ConfigureAwait(false);
            if (status == ConditionalAppendStatus.Committed)
            {
                return;
            }

            await (status == ConditionalAppendStatus.Rejected ? PauseAsync(RetryDelay) : throw new IOException(reason))
                .ConfigureAwait(false);
        }
    }

    private static void ApplyAll(Dictionary<string, byte[]> values, ReadOnlySpan<byte> batches)
    {
        foreach (var entry in new BatchEntries(batches))
        {
            var problem = BatchRecords.TryOpen(entry, 1 << 30, out var records);
            using (records)
            {
                while (problem == RecordsProblem.None && records.MoveNext())
                {
                    Apply(values, records.Current.Key.Bytes, records.Current.Value.HasValue ? records.Current.Value.Bytes.ToArray() : null);
                }

                if ((problem == RecordsProblem.None ? records.Problem : problem) is not RecordsProblem.None and var found)
                {
                    throw new IOException($"the batch at offset {entry.OffsetField} cannot be decoded: {found}");
                }
            }
        }
    }

    private byte[] Encode(IReadOnlyDictionary<string, byte[]?> records)
    {
        using var builder = new RecordBatchBuilder();
        var nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        foreach (var (key, value) in records)
        {
            builder.Append(nowMs, Encoding.UTF8.GetBytes(key), value is null ? default(OptionalBytes) : value);
        }

        return builder.BuildArray();
    }

    private async Task PauseAsync(TimeSpan delay)
    {
        await Task.Delay(delay, time, stopping).ConfigureAwait(false);
        if (!IsLeader)
        {
            throw new IOException("another node is the leader");
        }
    }

    private sealed class PendingAppend()
        : TaskCompletionSource<(ConditionalAppendStatus Status, string? Reason)>(TaskCreationOptions.RunContinuationsAsynchronously),
            ILogAppendObserver
    {
        public void OnWritten()
        {
            // The next batch depends on this one's result.
        }

        public void OnCompleted(ConditionalAppendStatus status, long baseOffset, string? reason) => TrySetResult((status, reason));
    }
}
