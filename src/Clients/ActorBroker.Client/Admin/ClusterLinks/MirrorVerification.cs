namespace ActorBroker.Client;

/// <summary>The range of a mirror partition to compare with its source.</summary>
/// <param name="ToOffset">The end of the range; -1 for the current end of the mirrored records.</param>
internal sealed record MirrorVerifyRequest(string Link, string Topic, int Partition, long FromOffset, long ToOffset);

/// <summary>The result of comparing a bounded part of the range. The next call continues at <paramref name="NextOffset"/>.</summary>
internal sealed record MirrorVerification(
    long StartOffset, long NextOffset, long EndOffset, long Batches, long Bytes, long CompactedBatches, long? DifferenceOffset,
    string? Difference);
