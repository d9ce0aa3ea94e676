using ActorBroker.Records;

namespace ActorBroker.Services.Runtime.State;

/// <summary>A topic during one leader epoch, in which committed records are never truncated. The default means no topic.</summary>
internal readonly record struct LogTerm(Guid TopicId, int LeaderEpoch);

/// <param name="Value">Null for a tombstone.</param>
internal sealed record StateRecord(byte[]? Key, byte[]? Value, long TimestampMs, params RecordHeader[] Headers)
{
    public long Offset { get; init; } = -1;
}

/// <summary>An immutable snapshot of a service's state: the result of replaying its topic up to <see cref="Position"/>.</summary>
internal interface ITopicState<out TState>
{
    LogTerm Term { get; }

    /// <summary>Gets the offset of the next record.</summary>
    long Position { get; }

    /// <summary>Returns the state from which the topic is replayed from its beginning.</summary>
    TState Restart(LogTerm term);
}

/// <summary>Applies records to a copy of a state. It must skip an invalid record instead of throwing.</summary>
/// <param name="Build">Returns the state for a position and a log start offset.</param>
internal sealed record StateEditor<TState>(Action<StateRecord> Apply, Func<long, long, TState> Build);
