using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActorBroker.Model.Figures;

/// <summary>A broker's recent traffic by topic, client and key: a read-only broker entry of DescribeConfigs.</summary>
/// <param name="Clients">Null if the broker does not track them.</param>
internal sealed record NodeUsage(IReadOnlyList<TopicFigures> Topics, TopicClientsReport? Clients, IReadOnlyList<HotKey> Keys)
{
    public const string EntryName = "actorbroker.usage";

    public static NodeUsage Parse(string value) => JsonSerializer.Deserialize(value, NodeUsageJson.Default.NodeUsage)!;

    public string Format() => JsonSerializer.Serialize(this, NodeUsageJson.Default.NodeUsage);
}

/// <summary>A key that is frequent in a sample of a partition's latest records.</summary>
/// <param name="Key">The key's first <see cref="MaxBytes"/> bytes.</param>
/// <param name="Share">The key's part of the sampled records, from 0 to 1.</param>
/// <param name="RecordRate">Its estimated records per second.</param>
internal sealed record HotKey(string Topic, int Partition, byte[] Key, bool IsTruncated, double Share, double RecordRate)
{
    public const int MaxBytes = 256;
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(NodeUsage))]
internal sealed partial class NodeUsageJson : JsonSerializerContext;
