using ActorBroker.Model;

namespace ActorBroker.Coordination.Sharing;

/// <summary>What has changed in a share partition since it was stored.</summary>
/// <param name="StartOffset">The first offset that is not done, as it was before this change.</param>
/// <param name="DeliveryCompleteCount">Records from <paramref name="StartOffset"/> on that are done.</param>
/// <param name="Batches">In the order of their offsets; they replace what was stored of them.</param>
public sealed record ShareStateChange(Offset StartOffset, int DeliveryCompleteCount, IReadOnlyList<StateBatch> Batches);
