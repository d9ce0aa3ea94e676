using System.Buffers.Binary;
using ActorBroker.Model;

namespace ActorBroker.QueueSimulation;

/// <summary>A partition as its leader sees it. A replaced leader keeps serving until its metadata arrives, but commits nothing.</summary>
internal sealed class SimulatedLog(Timeline timeline, SimulatedPartition partition, Term term, SimulatedNode node) : ILeaderLog
{
    private const int LastOffsetDeltaPosition = 23;

    public bool IsServing => node.Terms[partition] == term;

    public bool MayBeReplaced => node.MayBeFenced;

    public long StartOffset { get; private set; } = Math.Min(partition.StartOffset, term.HighWatermark);

    public long StableOffset => term.HighWatermark;

    public long EndOffset => term.EndOffset;

    public long SizeBytes => partition.Batches.Sum(batch => batch.Bytes.Length);

    public string? UnsafeSettings => null;

    private int Latency => node.Process.Latency(8 + partition.Number);

    public LogPosition PositionAt(long offset) => new(partition.Id, term.Epoch, offset);

    public long Validate(LogPosition position) => partition.Terms.Take(term.Epoch + 1)
        .Where(later => position.LeaderEpoch >= 0 && later.Epoch > position.LeaderEpoch)
        .Select(later => later.FirstOffset).Append(position.Offset).Append(EndOffset).Min();

    public void Append(byte[] batch, ILogAppendObserver observer)
    {
        // A replica takes an append from its mailbox before the next host could look at the log.
        term.LastAppendMs = Math.Max(term.LastAppendMs, timeline.NowMs + (Latency % 2));
        timeline.Watch(AppendAsync([.. batch], observer));
    }

    public ReadOnlyMemory<byte> Read(long from, int maxBytes, out long next)
    {
        if (from < StartOffset || !IsServing)
        {
            throw new IOException($"failed to read {partition.Topic} at offset {from}");
        }

        var batches = partition.Batches.Where(batch => batch.End > from && batch.End <= StableOffset).Take(Latency).ToList();
        next = batches is [] ? from : batches[^1].End;
        return batches.Where(batch => !partition.Cleaned.Contains((node.Id, batch.End))).SelectMany(batch => batch.Bytes).ToArray();
    }

    public void Watch(Action changed) => term.Watchers.Add(changed);

    public Task TrimAsync(long offset)
    {
        if (term == partition.Terms[^1])
        {
            StartOffset = partition.StartOffset = Math.Max(partition.StartOffset, offset);
        }

        return Task.CompletedTask;
    }

    public async Task CatchUpAsync(bool includesPending, CancellationToken cancellation)
    {
        if (!await WaitForCommitAsync(includesPending ? EndOffset : term.FirstOffset))
        {
            throw new IOException($"this node no longer leads {partition.Topic}");
        }
    }

    public async Task<ShareProgressState?> ReadProgressAsync() => await CallCoordinatorAsync(null);

    public Task WriteProgressAsync(ShareProgressState change) => CallCoordinatorAsync(change);

    public Task ResetProgressAsync(long startOffset) => throw new NotSupportedException("Every simulated partition has a state.");

    public void Dispose()
    {
    }

    private async Task AppendAsync(byte[] batch, ILogAppendObserver observer)
    {
        await node.Process.DelayAsync(term.LastAppendMs - timeline.NowMs);
        if (node.Cluster.FullTopic == partition.Topic)
        {
            observer.OnCompleted(ConditionalAppendStatus.Rejected, -1, "the disk is full");
            return;
        }

        var first = term.EndOffset;
        var end = term.EndOffset += BinaryPrimitives.ReadInt32BigEndian(batch.AsSpan(LastOffsetDeltaPosition)) + 1;
        BinaryPrimitives.WriteInt64BigEndian(batch, first);
        if (term == partition.Terms[^1])
        {
            partition.Batches.Add((end, batch));
        }

        observer.OnWritten();
        node.Process.After(Latency, () => partition.Commit(term, end));
        var status = await WaitForCommitAsync(end) ? ConditionalAppendStatus.Committed : ConditionalAppendStatus.Unknown;
        observer.OnCompleted(status, first, status == ConditionalAppendStatus.Unknown ? "it is not the leader" : null);
    }

    private async Task<bool> WaitForCommitAsync(long end)
    {
        while (IsServing && StableOffset < end)
        {
            var changed = new TaskCompletionSource();
            Watch(changed.SetResult);
            await changed.Task;
        }

        return StableOffset >= end;
    }

    /// <summary>A request arrives even if its node has crashed, and one that fails may still have taken effect.</summary>
    private async Task<ShareProgressState?> CallCoordinatorAsync(ShareProgressState? change)
    {
        await timeline.DelayAsync(Latency);
        var fails = node.Cluster.IsCoordinatorFailing;
        var isApplied = (!fails || Latency % 2 == 0) && partition.TryApply(term.Epoch, change);
        var state = change is null ? partition.ReadProgress() : null;
        await node.Process.DelayAsync(Latency);
        return isApplied && !fails ? state : throw new IOException($"the state of {partition.Topic} is fenced or unavailable");
    }
}
