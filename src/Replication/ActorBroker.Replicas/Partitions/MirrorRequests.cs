using ActorBroker.Model;

namespace ActorBroker.Replicas.Partitions;

/// <summary>Appends batches that <see cref="MirroredBatches.TryPrepare"/> has accepted.</summary>
internal sealed class AppendMirrored(Memory<byte> batches, Offset fetchOffset, LeaderEpoch epoch) : ReplicaQuestion<MirrorOutcome>
{
    public Memory<byte> Batches => batches;

    public Offset FetchOffset => fetchOffset;

    public LeaderEpoch Epoch => epoch;

    public override void Refuse(ReplicaError error, string? reason) => Reply(MirrorOutcome.Failed(error, reason));
}

internal sealed class AdvanceMirrorStart(Offset start, LeaderEpoch epoch) : ReplicaQuestion<DeletedRecords>
{
    public Offset Start => start;

    public LeaderEpoch Epoch => epoch;

    public override void Refuse(ReplicaError error, string? reason) => Reply(new DeletedRecords(error, Offset.Unknown));
}

internal sealed class SealMirror(LeaderEpoch epoch) : ReplicaQuestion<MirrorSeal>
{
    public LeaderEpoch Epoch => epoch;

    public override void Refuse(ReplicaError error, string? reason) => Reply(MirrorSeal.Failed(error, reason));
}
