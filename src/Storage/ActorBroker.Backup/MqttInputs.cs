using ActorBroker.Model.Inventories;

namespace ActorBroker.Backup;

/// <summary>Finds the users' topics that MQTT's stored sessions refer to.</summary>
internal static class MqttInputs
{
    /// <summary>Returns each topic with messages, together with the session topic.</summary>
    public static IEnumerable<(string State, string Input)> Of(Inventory? inventory) =>
        from service in inventory?.Objects ?? []
        where service.Name == Inventory.Mqtt
        from resource in service.Resources
        where resource.Use == InventoryUse.Reads
        select (service.StateTopics().First(), resource.Name);
}
