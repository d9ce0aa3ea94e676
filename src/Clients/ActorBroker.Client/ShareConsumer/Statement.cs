using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Client;

/// <summary>What this member says of one offset that it has, and what the broker answers.</summary>
internal sealed class Statement(TopicIdPartition partition, long offset, AcknowledgeType type)
{
    private readonly TaskCompletionSource<ErrorCode> answer = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public TopicIdPartition Partition => partition;

    public long Offset => offset;

    public AcknowledgeType Type => type;

    /// <summary>What stands at the offset; null for a gap.</summary>
    public HeldRecord? Record { get; init; }

    /// <summary>When it was said, in milliseconds since the machine started.</summary>
    public long SaidAt { get; } = Environment.TickCount64;

    public Task<ErrorCode> Answer => answer.Task;

    public void Complete(ErrorCode error) => answer.TrySetResult(error);
}
