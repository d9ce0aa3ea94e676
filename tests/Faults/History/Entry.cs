using System.Text.Json.Serialization;

namespace ActorBroker.FaultHarness;

internal enum EntryKind
{
    Sent,
    Acknowledged,
    Delivered,

    /// <summary>The audit found the message in the cluster. These entries have the order of their partitions.</summary>
    Stored,

    /// <summary>The product has reported the loss of the message, so it is no longer owed.</summary>
    WrittenOff,

    /// <summary>The workload found an anomaly that only it can see.</summary>
    Reported,

    /// <summary>An event of the scenario has ended.</summary>
    Event,

    /// <summary>The audit starts. It covers the messages that were acknowledged before.</summary>
    Audit,

    /// <summary>The receivers have had their time, and were still receiving. A message that is missing now is not merely late.</summary>
    Drained,

    /// <summary>All stored messages have been read.</summary>
    ReadBack,
}

/// <summary>One line of a history. Its position in the history is its logical time.</summary>
/// <param name="Id">The message, which is also its content; or the text of an event or a report.</param>
internal sealed record Entry([property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] EntryKind Kind, string Id = "")
{
    public DateTime Time { get; } = DateTime.UtcNow;

    /// <summary>Gets the sender and partition of a sent message. Order is promised within a lane.</summary>
    public int Lane { get; init; }

    /// <summary>Gets the offset that an acknowledgement reported, or at which a message is stored; null if it is unknown.</summary>
    public long? Offset { get; init; }

    /// <summary>Gets whether a delivery was marked as a possible repeat.</summary>
    public bool IsFlagged { get; init; }
}
