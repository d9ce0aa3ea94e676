using System.Text.Json;
using System.Text.Json.Serialization;
using ActorBroker.Model.Budgets;

namespace ActorBroker.Model.Figures;

/// <summary>How close a node is to the limits of its machine.</summary>
/// <param name="HeapBytes">The live objects and garbage on the managed heap.</param>
/// <param name="CommittedBytes">The memory that the managed heap has taken from the OS.</param>
/// <param name="BytesByUse">The shared memory in use, by the name of each <see cref="MemoryUse"/>.</param>
/// <param name="IsShortOfMemory">Whether publishers are waiting for the shared memory.</param>
/// <param name="DiskFreeBytes">The free space of the fullest online log directory; null if there is none.</param>
/// <param name="IsDiskFull">Whether a log directory rejects writes because it is full.</param>
/// <param name="CutOffNodes">The nodes to which this node's link is cut.</param>
internal sealed record NodeResources(
    long UptimeMs, long MemoryLimitBytes, long ResidentBytes, long HeapBytes, long CommittedBytes,
    IReadOnlyDictionary<string, long> BytesByUse, bool IsShortOfMemory, long? DiskFreeBytes, long MinDiskFreeBytes, bool IsDiskFull,
    int OpenFiles, int MaxOpenFiles, IReadOnlyList<int> CutOffNodes)
{
    /// <summary>A read-only broker entry of DescribeConfigs. It is returned only when requested by name.</summary>
    public const string EntryName = "actorbroker.node.resources";

    public static NodeResources? Parse(string value) => JsonSerializer.Deserialize(value, NodeResourcesJson.Default.NodeResources);

    public string Format() => JsonSerializer.Serialize(this, NodeResourcesJson.Default.NodeResources);
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(NodeResources))]
internal sealed partial class NodeResourcesJson : JsonSerializerContext;
