using System.Collections.Immutable;
using ActorBroker.Model;

namespace ActorBroker.Metadata;

/// <summary>
/// A command about the catalog of remote segments. It applies completely or not at all, and the reply is a <see cref="VerdictReply"/>.
/// Older controllers do not know these commands, so the sender first checks <see cref="ClusterImage.TieringProblem"/>.
/// </summary>
internal abstract record TieringCommand : ControllerCommand;

/// <summary>The leader epoch and the <see cref="RemoteLog.Revision"/> that a command was decided on.</summary>
internal sealed record RemoteLogFence(TopicIdPartition Partition, LeaderEpoch LeaderEpoch, long Revision);

/// <summary>A command of a partition's leader, which is rejected unless its fence is current.</summary>
internal abstract record RemoteLogCommand(RemoteLogFence Fence) : TieringCommand;

/// <summary>Lists a segment before any of its objects is written, and abandons the previous upload if that did not finish.</summary>
internal sealed record StartRemoteCopy(RemoteLogFence Fence, RemoteSegment Segment, Offset LogStartOffset) : RemoteLogCommand(Fence);

internal sealed record FinishRemoteCopy(RemoteLogFence Fence, Guid SegmentId) : RemoteLogCommand(Fence);

/// <summary>Discards the remote records from an offset on, and the upload in progress.</summary>
internal sealed record TruncateRemoteLog(RemoteLogFence Fence, Offset EndOffset) : RemoteLogCommand(Fence);

/// <summary>Records the log start offset and discards the segments below it.</summary>
internal sealed record ExpireRemoteLog(RemoteLogFence Fence, Offset LogStartOffset) : RemoteLogCommand(Fence);

/// <summary>Removes discarded segments whose objects are gone. Segments in other states are ignored.</summary>
internal sealed record ForgetRemoteSegments(TopicIdPartition Partition, ImmutableArray<Guid> SegmentIds) : TieringCommand;

/// <summary>Removes a deleted topic whose objects are gone. A topic that exists is ignored.</summary>
internal sealed record ForgetRemoteTopic(TopicId Topic) : TieringCommand;

/// <param name="Segments">The segments in ascending order of their end offsets.</param>
internal sealed record RestoredRemoteLog(int Partition, Offset StartOffset, ImmutableArray<RemoteSegment> Segments);

/// <summary>Creates a topic together with its catalog. Its leader epochs start above those of the segments.</summary>
/// <param name="ProducerIdFloor">A producer id above all that the segments contain.</param>
internal sealed record RestoreRemoteTopic(NewTopic Topic, ImmutableArray<RestoredRemoteLog> Logs, long ProducerIdFloor, bool ValidateOnly)
    : TieringCommand;
