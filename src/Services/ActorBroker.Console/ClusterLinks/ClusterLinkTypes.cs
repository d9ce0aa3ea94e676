using System.Text.Json;
using System.Text.Json.Serialization;
using ActorBroker.Client;

namespace ActorBroker.WebConsole.ClusterLinks;

/// <summary>A topic that rejects producers because of a link.</summary>
internal sealed record MirrorTopicRow(string Topic, string Link, string State);

/// <param name="Settings">The link's settings by name. A null value removes a setting.</param>
/// <param name="Properties">Further settings, as the text of a Kafka client properties file.</param>
internal sealed record ClusterLinkSettingsBody(IReadOnlyDictionary<string, string?>? Settings = null, string? Properties = null);

/// <param name="Topic">The local name of a topic; null for the whole link.</param>
internal sealed record ClusterLinkScopeBody(string? Topic = null);

/// <param name="Partition">A partition of the topic; null for all stopped partitions.</param>
/// <param name="Resolution"><c>skip-gap</c> or <c>truncate</c>; null to check the source again.</param>
internal sealed record ClusterLinkResumeBody(string? Topic = null, int? Partition = null, string? Resolution = null);

// Ignoring a misspelled "topic", or "dryRun" in the body, would switch a whole link.
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow)]
[JsonSerializable(typeof(IReadOnlyList<ClusterLinkDescription>))]
[JsonSerializable(typeof(IReadOnlyList<MirrorTopicRow>))]
[JsonSerializable(typeof(ClusterLinkSettingsBody))]
[JsonSerializable(typeof(ClusterLinkScopeBody))]
[JsonSerializable(typeof(ClusterLinkResumeBody))]
[JsonSerializable(typeof(ClusterLinkResult))]
internal sealed partial class ClusterLinkPageJson : JsonSerializerContext;
