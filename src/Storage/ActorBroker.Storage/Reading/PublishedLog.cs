using ActorBroker.Model;
using ActorBroker.Storage.Files;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Storage.Reading;

/// <summary>What readers share with a log's writer: the newest view, and the damage that is known in the files. Any thread reads, the writer publishes.</summary>
internal sealed class PublishedLog(PendingScans scans)
{
    private LogView view = null!;

    public KnownDamage Damage { get; } = new();

    public ChecksumSampler Sampler { get; } = new();

    /// <summary>Gets or sets whether the log was deleted, so that its files may disappear.</summary>
    public bool IsDeleted { get; set; }

    public LogView View => Volatile.Read(ref view);

    /// <inheritdoc cref="LogView.ObserveRevisions"/>
    public Action? Revised { get; set; }

    /// <inheritdoc cref="LogView.ObserveChanges"/>
    public Action? Changed { get; set; }

    /// <param name="firstUnstableOffset">Where the first transaction begins that is not decided; null when there is none.</param>
    public void Publish(LogContent content, LogBounds offsets, Offset? firstUnstableOffset)
    {
        var stable = firstUnstableOffset is { } unstable ? Offset.Min(unstable, offsets.HighWatermark) : offsets.HighWatermark;
        var previous = view;
        Volatile.Write(ref view, new LogView(this, content, offsets.Start, offsets.HighWatermark, Offset.Max(stable, offsets.Start)));
        scans.Request(DirectoryScans.Checkpoints);
        Changed?.Invoke();
        if (Revised is { } revised && !HasOnlyGrown(previous, view))
        {
            revised();
        }
    }

    private static bool HasOnlyGrown(LogView before, LogView after) =>
        after.LogStartOffset == before.LogStartOffset
        && after.LogEndOffset >= before.LogEndOffset
        && after.Content.Segments == before.Content.Segments
        && after.LeaderEpochs == before.LeaderEpochs
        && (ReferenceEquals(after.Content, before.Content) // Only SetHighWatermark reuses the content.
            || (after.HighWatermark == before.HighWatermark && after.LastStableOffset == before.LastStableOffset));
}
