using ActorBroker.Model;

namespace ActorBroker.Coordination.Sharing;

/// <summary>A batch of the partition's log.</summary>
/// <param name="IsAborted">Its records are of an aborted transaction, and the group reads committed ones only.</param>
public readonly record struct LogBatch(Offset First, Offset Last, bool IsAborted = false);

/// <summary>What a member wants.</summary>
/// <param name="MaxRecords">Whole batches of the log are given out: the last one may go beyond this.</param>
/// <param name="IsExact">Not one record more than <paramref name="MaxRecords"/> (KIP-1206).</param>
/// <param name="BatchSize">About how many records the member acknowledges together.</param>
public readonly record struct AcquireRequest(string MemberId, int MaxRecords, int BatchSize, bool IsExact = false);

/// <summary>Records that a member has from now on.</summary>
/// <param name="DeliveryCount">How often they were delivered, this time included.</param>
public readonly record struct AcquiredRecords(Offset First, Offset Last, short DeliveryCount);
