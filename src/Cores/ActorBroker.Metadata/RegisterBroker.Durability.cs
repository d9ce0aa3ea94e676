using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace ActorBroker.Metadata;

public sealed partial record RegisterBroker
{
    /// <summary>
    /// Gets the incarnations for which <see cref="UnsyncedTopics"/> is complete. Empty if the broker does not track its
    /// flush modes: a single node, or an earlier release.
    /// </summary>
    public ImmutableArray<Guid> TrackedIncarnations { get; init => field = value.IsDefault ? [] : value; } = [];

    /// <summary>Gets the topics whose records the broker acknowledged without syncing them. <c>*</c> means all.</summary>
    public ImmutableArray<string> UnsyncedTopics { get; init => field = value.IsDefault ? [] : value; } = [];

    /// <summary>Gets the partitions that lost records in recovery, as <c>topic-index</c>. <c>*</c> means all.</summary>
    public ImmutableArray<string> TruncatedPartitions { get; init => field = value.IsDefault ? [] : value; } = [];

    /// <summary>Gets what the broker's settings leave to the cluster; null from an earlier release.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal ReplicationDefaults? Replication { get; init; }

    /// <summary>Gets the logs that the broker has lost or regained; null from an earlier release.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal LogChanges? Logs { get; init; }

    /// <summary>Gets the version of the broker's metadata, which a controller has too unless it has lost its journal.</summary>
    public long ImageVersion { get; init; }
}
