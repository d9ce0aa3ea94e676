using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActorBroker.Model.Options;

/// <summary>The kinds of <see cref="EffectiveSetting.Source"/>. They are strings, so that a later release can add one.</summary>
internal static class SettingSource
{
    public const string Default = "default";

    /// <summary>The node sets the value, and users cannot change it.</summary>
    public const string Fixed = "fixed";

    public const string File = "file";
    public const string Variable = "variable";
    public const string Option = "option";
    public const string Dynamic = "dynamic";
}

/// <summary>The value with which a node runs, and its source.</summary>
/// <param name="Name">The full key, such as <c>actorbroker.node.id</c> or <c>akka.loglevel</c>.</param>
/// <param name="Value">Null for a secret, and for a key that is ignored.</param>
/// <param name="Source">One of <see cref="SettingSource"/>.</param>
/// <param name="Place">The file and line, variable or option; the scope of a dynamic change; or the kind of default.</param>
internal sealed record EffectiveSetting(string Name, string? Value, string Source, string? Place = null)
{
    /// <summary>Gets the value that applies if users set none; null if there is none, or it is secret.</summary>
    public string? Default { get; init; }

    /// <summary>Gets Kafka's name for the setting; null for none.</summary>
    public string? KafkaName { get; init; }

    public bool IsSecret { get; init; }

    /// <summary>Gets why the value has no effect, or differs from the one that was written; null otherwise.</summary>
    public string? Note { get; init; }

    /// <summary>Gets the same text for equal values, such as 7d and 168h; null if it is <see cref="Value"/>.</summary>
    [JsonIgnore]
    public string? Meaning { get; init; }

    /// <summary>Gets the meaning of the built-in default; null if it is <see cref="Default"/>.</summary>
    [JsonIgnore]
    public string? DefaultMeaning { get; init; }

    public bool IsSetByUser() => Source is not (SettingSource.Default or SettingSource.Fixed);
}

/// <summary>The effective settings of one node.</summary>
/// <param name="Settings">Sorted by name; null if the node did not report them.</param>
internal sealed record NodeSettingsReport(int Node, IReadOnlyList<EffectiveSetting>? Settings)
{
    /// <summary>
    /// The entry of DescribeConfigs in which any broker returns the reports of all nodes as JSON, or that of one node if a dot and
    /// its id follow. It is returned only on request.
    /// </summary>
    public const string EntryName = "actorbroker.settings";

    public static string Format(IReadOnlyList<NodeSettingsReport> reports) =>
        JsonSerializer.Serialize(reports, NodeSettingsJson.Default.IReadOnlyListNodeSettingsReport);

    /// <exception cref="JsonException">The text is not a list of reports.</exception>
    public static IReadOnlyList<NodeSettingsReport> Parse(string json) =>
        JsonSerializer.Deserialize(json, NodeSettingsJson.Default.IReadOnlyListNodeSettingsReport) ?? [];
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(IReadOnlyList<NodeSettingsReport>))]
internal sealed partial class NodeSettingsJson : JsonSerializerContext;
