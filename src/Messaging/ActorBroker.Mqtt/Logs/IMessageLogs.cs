using ActorBroker.Model;
using ActorBroker.Mqtt.Messages;
using ActorBroker.Mqtt.Wire;
using ActorBroker.Services.Runtime;

namespace ActorBroker.Mqtt.Logs;

/// <summary>The engine's access to the Kafka topics that hold messages. A failure throws an <see cref="IOException"/>.</summary>
internal interface IMessageLogs
{
    /// <summary>Returns the committed messages from an offset on. The block is empty if there are none yet.</summary>
    /// <remarks>If the log has diverged below the position, the block ends before its start.</remarks>
    /// <param name="waits">Whether to wait a few seconds for a record. One such read runs for each stream.</param>
    Task<LogBlock> ReadAsync(LogStream stream, LogPosition at, bool waits);

    /// <summary>Returns a position's offset, or the lower one at which the log has diverged since.</summary>
    Task<long> ValidateAsync(TopicPartition partition, LogPosition position);

    /// <summary>Returns an offset above every record that was acknowledged before the call.</summary>
    /// <param name="isStable">Whether to stop at the first open transaction, as reads do.</param>
    Task<long> FindEndAsync(TopicPartition partition, bool isStable);

    /// <summary>Returns the first offset that retention has not deleted.</summary>
    Task<long> FindStartAsync(TopicPartition partition);

    /// <summary>Returns null if the topic does not exist.</summary>
    TopicFacts? Describe(string topic);

    Task CreateAsync(string topic);

    /// <summary>Returns why a user may not publish a message any more; null if it may.</summary>
    string? FindDenial(StoredUser user, MqttMessage message) => null;

    Task<long> NewProducerIdAsync();

    /// <summary>Appends one idempotent batch with acks=all, and retries it for a while. After an exception, it may be stored.</summary>
    Task<MqttAppend> AppendAsync(TopicPartition partition, long producerId, int sequence, IReadOnlyList<MqttMessage> messages);

    /// <summary>Makes a partition reject all further batches of a producer.</summary>
    Task FenceAsync(TopicPartition partition, long producerId);

    /// <summary>Stores the value of a <see cref="MessageCopy"/>, and returns its offset in the topic of waiting messages.</summary>
    Task<long> WriteCopyAsync(long id, byte[] value);

    /// <summary>Returns null if the topic does not have the copy at its offset.</summary>
    Task<ReadOnlyMemory<byte>?> ReadCopyAsync(MessageCopy copy);

    Task DeleteCopiesAsync(IReadOnlyList<long> ids);

    /// <summary>Sets the offsets from which this node's replicas must neither delete nor compact records.</summary>
    void Hold(IReadOnlyDictionary<(Guid TopicId, int Partition), long> offsets);
}

/// <summary>A partition, for as long as its offsets keep their meaning. A replaced or restored one gets a new number.</summary>
/// <param name="Origin">The <see cref="TopicFacts.Origin"/> at the time of the registration.</param>
/// <param name="Start">The offset from which its records count as messages.</param>
/// <param name="End">The offset at which the stream was closed; null while it is open.</param>
internal sealed record LogStream(int Number, string Topic, int Partition, Guid TopicId, string Origin, long Start, long? End = null)
{
    /// <summary>Gets where the topic's other partitions ended when this one was added. Its keys were in those before.</summary>
    public StreamOffset[]? After { get; init; }

    public TopicPartition ToPartition() => new(Topic, Partition);
}

/// <summary>A position that a node has reached. If the log diverges below it, the stream's offsets have changed their meaning.</summary>
internal sealed record StreamMark(int Stream, int Epoch, long Offset);

/// <param name="Origin">A text that changes when the topic is created again, restored, or switched from a mirror.</param>
/// <param name="CopiedEnds">The ends of the records that a link or a restore has copied with their offsets, by partition.</param>
internal sealed record TopicFacts(Guid Id, string Origin, int Partitions, IReadOnlyDictionary<int, long> CopiedEnds);

/// <summary>The messages in a range of offsets, which includes its start but not its end.</summary>
internal sealed record LogBlock(long Start, long End, MqttMessage[] Messages)
{
    private const int MessageOverheadBytes = 300;

    /// <summary>Gets whether the records of this range have been deleted.</summary>
    public bool IsGone { get; init; }

    /// <summary>Gets whether records may be missing, but none that a session waits for at QoS 1 or 2.</summary>
    public bool IsThinned { get; init; }

    /// <summary>Gets the leader epoch of the position at <see cref="End"/>.</summary>
    public int LeaderEpoch { get; init; } = LogPosition.NoEpoch;

    /// <summary>Gets the number of records whose keys are not topic names.</summary>
    public int InvalidKeys { get; init; }

    public int OmittedHeaders { get; init; }

    /// <summary>Gets whether some offsets have no message, so that a backlog may need copies.</summary>
    public bool HasGaps => Messages.Length < End - Start;

    /// <summary>Returns the index of the first message at or after an offset.</summary>
    public int IndexOf(long offset)
    {
        var (low, high) = (0, Messages.Length);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = Messages[middle].Position.Offset < offset ? (middle + 1, high) : (low, middle);
        }

        return low;
    }

    /// <summary>Estimates the memory of the messages.</summary>
    public long MeasureBytes() => Messages.Sum(static one => (long)one.Size + MessageOverheadBytes);

    /// <summary>Returns a part of the block. Only the first part has the counts of invalid keys and headers.</summary>
    public LogBlock Slice(long start, long end) => start == Start && end == End ? this : this with
    {
        Start = start,
        End = end,
        Messages = Messages[IndexOf(start)..IndexOf(end)],
        InvalidKeys = start == Start ? InvalidKeys : 0,
        OmittedHeaders = start == Start ? OmittedHeaders : 0,
    };

    public LogBlock Within(LogStream stream) =>
        End > stream.End ? this with { End = stream.End.Value, Messages = Messages[..IndexOf(stream.End.Value)] } : this;
}

/// <param name="Refusal">Why the topic refuses a batch; null if it is replicated.</param>
internal readonly record struct MqttAppend(long BaseOffset, PublishRefusal? Refusal = null);

/// <summary>Why a message is certainly not stored.</summary>
internal sealed record PublishRefusal(ReasonCode Code, string Reason);

/// <summary>A batch is certainly not stored, because the partition accepts no more from its producer id.</summary>
internal sealed class StaleProducerException(string message) : IOException(message);
