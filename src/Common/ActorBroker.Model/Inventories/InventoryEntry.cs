using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActorBroker.Model.Inventories;

/// <summary>
/// A read-only broker entry of DescribeConfigs with the services' part of the inventory, for tools that do not have the
/// node's settings. It is returned only when requested by name.
/// </summary>
internal static class InventoryEntry
{
    public const string Name = "actorbroker.inventory";

    public static string Format(Inventory inventory) => JsonSerializer.Serialize(inventory, InventoryJson.Default.Inventory);

    public static Inventory Parse(string value) => JsonSerializer.Deserialize(value, InventoryJson.Default.Inventory)!;
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(Inventory))]
internal sealed partial class InventoryJson : JsonSerializerContext;
