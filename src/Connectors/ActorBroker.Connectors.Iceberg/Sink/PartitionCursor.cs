using System.Globalization;
using ActorBroker.Connect;
using ActorBroker.Connectors.Iceberg.Tables;
using ActorBroker.Model;

namespace ActorBroker.Connectors.Iceberg.Sink;

/// <summary>How far a task has come in one partition.</summary>
internal sealed class PartitionCursor(SinkPartition partition)
{
    private const string Marker = "iceberg";

    public SinkPartition Partition => partition;

    /// <summary>Gets or sets the topic's id in this cluster.</summary>
    public string? TopicId { get; set; }

    /// <summary>Gets or sets whether the topic was created again while the task had it.</summary>
    public bool IsRecreated { get; set; }

    /// <inheritdoc cref="TableOffset.Origin"/>
    public string Origin { get; set; } = "";

    /// <summary>Gets or sets the log as it was when the partition was resumed.</summary>
    public LogVersion Log { get; set; }

    /// <summary>Gets or sets where <see cref="Log"/> comes from, if the topic is or was a mirror.</summary>
    public MirrorHistory? Mirror { get; set; }

    /// <summary>Gets or sets the group's offset when the partition was resumed, or 0.</summary>
    public long GroupOffset { get; set; }

    /// <summary>Gets or sets where to start again if the group has no offset.</summary>
    public long? First { get; set; }

    /// <summary>Gets or sets the offset after the last record that was handled, or null before the first.</summary>
    public long? Next { get; set; }

    /// <summary>Gets or sets the leader epoch of the last record or marker that was read, or -1.</summary>
    public int LeaderEpoch { get; set; } = LogPosition.NoEpoch;

    /// <summary>Gets or sets the offset up to which all tables are committed.</summary>
    public long? Committed { get; set; }

    /// <summary>Gets or sets the offset for the group, up to which the commits have passed the <see cref="CommitAudit"/>.</summary>
    public long? Confirmed { get; set; }

    /// <summary>Gets or sets the lowest offset that the tables themselves have recorded, or -1 if that is unknown.</summary>
    public long Stored { get; set; } = -1;

    public long TimestampMs { get; set; } = -1;

    /// <summary>Gets the metadata of the group's offset.</summary>
    public string Metadata => FormattableString.Invariant($"{Marker} {Origin} {Stored} {Log.TopicId} {Log.TruncationEpoch}");

    /// <summary>Returns null for an offset that another program or an operator has set.</summary>
    public static (string Origin, long Stored, LogVersion? Log)? ParseMetadata(string? metadata) => metadata?.Split(' ') switch
    {
        [Marker, var origin, var text] when Parse(text) is { } stored => (origin, stored, null),
        [Marker, var origin, var text, var id, var last] when (Parse(text), Parse(last)) is ({ } stored, { } epoch) =>
            (origin, stored, new(id, (int)epoch)),
        _ => null,
    };

    /// <summary>Returns the offset up to which a table has this log's records, or null if its offset is of an unrelated topic.</summary>
    public long? Translate(TableOffset stored) =>
        stored.Origin == Origin || (stored.Log?.TopicId ?? stored.Origin) is var id && (id == Log.TopicId || id == Mirror?.SourceId)
            ? Math.Min(stored.Next, FindSharedEnd(stored.Log) ?? GroupOffset)
            : null;

    /// <summary>Returns the offset up to which another log has the same records as this one, or null if that is unknown.</summary>
    public long? FindSharedEnd(LogVersion? other) => other switch
    {
        null => long.MaxValue,
        var (id, epoch) when id == Log.TopicId => epoch < Log.TruncationEpoch ? Mirror!.TruncationOffset : long.MaxValue,
        var (id, _) when id == Mirror?.SourceId => Mirror.SwitchOffset ?? long.MaxValue,
        _ => null,
    };

    /// <summary>Lowers the offsets for the group after a truncation, because they would now stand for records that no table has.</summary>
    public void Rewind(long offset)
    {
        Committed = Committed > offset ? offset : Committed;
        Confirmed = Confirmed > offset ? offset : Confirmed;
        Stored = Math.Min(Stored, offset);
        Next = offset;
    }

    private static long? Parse(string text) => long.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : null;
}
