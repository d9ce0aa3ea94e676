using System.Globalization;
using ActorBroker.Connect;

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

    /// <inheritdoc cref="Tables.TableOffset.Origin"/>
    public string Origin { get; set; } = "";

    /// <summary>Gets or sets where to start again if the group has no offset.</summary>
    public long? First { get; set; }

    /// <summary>Gets or sets the offset after the last record that was handled, or null before the first.</summary>
    public long? Next { get; set; }

    /// <summary>Gets or sets the offset up to which all tables are committed.</summary>
    public long? Committed { get; set; }

    /// <summary>Gets or sets the offset for the group, up to which the commits have passed the <see cref="CommitAudit"/>.</summary>
    public long? Confirmed { get; set; }

    /// <summary>Gets or sets the lowest offset that the tables themselves have recorded, or -1 if that is unknown.</summary>
    public long Stored { get; set; } = -1;

    public long TimestampMs { get; set; } = -1;

    /// <summary>Gets the metadata of the group's offset.</summary>
    public string Metadata => FormattableString.Invariant($"{Marker} {Origin} {Stored}");

    /// <summary>Returns null for an offset that another program or an operator has set.</summary>
    public static (string Origin, long Stored)? ParseMetadata(string? metadata) =>
        metadata?.Split(' ') is [Marker, var origin, var text] && long.TryParse(text, CultureInfo.InvariantCulture, out var stored)
            ? (origin, stored)
            : null;
}
