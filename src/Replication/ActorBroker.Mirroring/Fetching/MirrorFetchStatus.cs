namespace ActorBroker.Mirroring.Fetching;

/// <summary>The progress of a mirror partition, as its leader sees it. The reason for a stop is in the cluster image.</summary>
/// <param name="SourceEndOffset">The source's high watermark in the latest response; -1 if it is unknown.</param>
/// <param name="EndOffset">The local high watermark.</param>
/// <param name="LagMs">The time since the mirror last had everything that the source had; 0 while it is caught up.</param>
/// <param name="IsVerified">Whether the end of the local log is known to match the source's current leader.</param>
/// <param name="Error">The error that the fetcher is retrying; null if there is none.</param>
internal sealed record MirrorFetchStatus(long SourceEndOffset, long EndOffset, long LagMs, bool IsVerified, string? Error)
{
    /// <summary>Gets the number of offsets that the mirror is behind; -1 before the first response.</summary>
    public long LagRecords => SourceEndOffset < 0 ? -1 : Math.Max(0, SourceEndOffset - EndOffset);

    /// <summary>Gets the Unix time of the last fetch that the source responded to; 0 if there was none.</summary>
    public long LastContactMs { get; init; }
}
