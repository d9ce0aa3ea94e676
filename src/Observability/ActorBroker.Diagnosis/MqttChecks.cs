namespace ActorBroker.Diagnosis;

/// <summary>Adds a level and advice to what the MQTT service reports.</summary>
internal static class MqttChecks
{
    private const string DeleteRetained = "Delete some with actorbroker mqtt delete-retained, or raise the limit";

    private static readonly (string Sign, FindingLevel Level, string Advice)[] Known =
    [
        ("clients cannot connect", FindingLevel.Problem, "Restore the replicas of that topic, and check the network between the brokers"),
        ("failed to use the topic", FindingLevel.Problem, "Create or repair that topic, or change mqtt.topic or mqtt.rules"),
        ("at mqtt.max-sessions", FindingLevel.Problem,
            "End unused sessions with actorbroker mqtt end-session, set mqtt.max-session-expiry, or raise the limit"),
        ("at mqtt.max-retained-messages", FindingLevel.Problem, DeleteRetained),
        ("near mqtt.max-retained-size", FindingLevel.Warning, DeleteRetained),
        ("(retained_full)", FindingLevel.Warning, DeleteRetained),
        ("(queue_full)", FindingLevel.Warning,
            "Find the sessions with the most queued messages with actorbroker mqtt clients. End them, or raise mqtt.max-queued-messages"),
        ("(retention)", FindingLevel.Warning, "Raise the retention of the MQTT topics above the time for which devices stay offline"),
        ("(unconfirmed)", FindingLevel.Warning, "Check that the partitions of the MQTT topics have leaders and enough replicas in sync"),
        ("(invalid_key)", FindingLevel.Warning, "Give each record in the MQTT topics a key that is an MQTT topic without wildcards"),
    ];

    /// <summary>Returns null for a report that has no specific advice.</summary>
    public static Finding? Of(string report) => Known.Where(known => report.Contains(known.Sign, StringComparison.Ordinal))
        .Select(known => new Finding(known.Level, $"MQTT: {report}", known.Advice)).FirstOrDefault();
}
