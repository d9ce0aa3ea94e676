using System.Text.Json;
using System.Text.Json.Serialization;
using ActorBroker.Model.Figures;
using ActorBroker.Model.Inventories;

namespace ActorBroker.WebConsole.Cluster;

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, UseStringEnumConverter = true)]
[JsonSerializable(typeof(Overview))]
[JsonSerializable(typeof(Inventory))]
[JsonSerializable(typeof(Rates))]
[JsonSerializable(typeof(IReadOnlyList<History>))]
[JsonSerializable(typeof(IReadOnlyList<Node>))]
[JsonSerializable(typeof(IReadOnlyList<ClientFigures>))]
[JsonSerializable(typeof(Diagnosis.ClusterUsage))]
[JsonSerializable(typeof(IReadOnlyList<NodeSettingRow>))]
internal sealed partial class ClusterJson : JsonSerializerContext;
