using ActorBroker.Mqtt.Logs;
using ActorBroker.Mqtt.Messages;

namespace ActorBroker.Mqtt.State;

/// <summary>The keys of the session topic's records. See docs/formats/mqtt.md.</summary>
internal static class StateKeys
{
    public const string Session = "session/";
    public const string Progress = "progress/";
    public const string Group = "group/";
    public const string Will = "will/";
    public const string Streams = "streams";
    public const string Backlog = "backlog/";
    public const string GroupBacklog = "group-backlog/";
    public const string Copy = "copy/";

    /// <summary>The offsets below which every waiting message has a copy.</summary>
    public const string Copied = "copied";

    /// <summary>The offsets up to which the stored backlogs are complete.</summary>
    public const string Indexed = "indexed";

    /// <summary>The positions that validate the offsets in all other records.</summary>
    public const string Marks = "marks";
}

/// <summary>One connection of one run of a node's service.</summary>
internal sealed record SessionHolder(int Node, long Run, long Connection);

/// <summary>The part of a session that seldom changes.</summary>
/// <param name="Holder">Null while the client is not connected.</param>
/// <param name="ConnectedMs">When the last CONNECT packet arrived.</param>
/// <param name="IsResumed">Whether the session existed before that.</param>
internal sealed record StoredSession(
    SessionTerms Terms, SessionHolder? Holder, long ConnectedMs, long DisconnectedMs, bool IsResumed, MqttSubscription[]? Subscriptions)
{
    /// <summary>Gets the pages that precede <see cref="Subscriptions"/>. See <see cref="PagedList{T}"/>.</summary>
    public int[]? SubscriptionPages { get; init; }
}

/// <param name="Assigned">The shared messages that the session has not taken yet.</param>
/// <param name="Assignments">The number of the last assignment.</param>
internal sealed record StoredProgress(SessionProgress Progress, BacklogRange[]? Backlog, SharedAssignment[]? Assigned, long Assignments)
{
    public int[]? InFlightPages { get; init; }

    public int[]? ReceivedPages { get; init; }

    public int[]? AssignedPages { get; init; }
}

/// <param name="Indexed">The offsets below which no record may be added again, because the backlog had no room for it.</param>
internal sealed record StoredBacklog(BacklogRange[]? Ranges, long[]? Indexed);

/// <param name="Next">The offsets below which every message was assigned, by stream.</param>
/// <param name="Returned">The messages that members have not delivered.</param>
internal sealed record StoredSharedGroup(long[]? Next, BacklogRange[]? Backlog, StreamOffset[]? Returned);

/// <summary>A will that must be published.</summary>
internal sealed record StoredWill(SavedMessage Message, WriteIntent? Intent);

/// <summary>An offset up to which the retained topic is complete. It names its stream, whose number another topic defines.</summary>
internal sealed record RetainedMark(string Topic, int Partition, string Origin, long Start, long Offset, int? Epoch = null);
