using ActorBroker.Connect;

namespace ActorBroker.Connectors.Debezium.Outbox;

internal enum OutboxPlacement
{
    Header,
    Envelope,
    Partition,
}

/// <summary>An entry of <c>table.fields.additional.placement</c>.</summary>
/// <param name="Name">The name of the header, or of the field in the envelope.</param>
internal sealed record OutboxField(string Column, OutboxPlacement Placement, string Name)
{
    public const string PayloadName = "payload";

    public static OutboxField[] ParseAll(string setting, IReadOnlyList<string> entries)
    {
        OutboxField[] fields = [.. entries.Select(entry => Parse(setting, entry))];
        var names = fields.Where(static field => field.Placement == OutboxPlacement.Envelope).Select(static field => field.Name);
        return names.Append(PayloadName).CountBy(static name => name).FirstOrDefault(static name => name.Value > 1).Key is { } repeated
            ? throw new PluginSettingsException(setting, $"The envelope has two fields named {repeated}. Use column:envelope:name.")
            : fields;
    }

    private static OutboxField Parse(string setting, string entry)
    {
        var parts = entry.Split(':', StringSplitOptions.TrimEntries);
        OutboxPlacement? placement = parts.ElementAtOrDefault(1)?.ToLowerInvariant() switch
        {
            "header" => OutboxPlacement.Header,
            "envelope" => OutboxPlacement.Envelope,
            "partition" => OutboxPlacement.Partition,
            _ => null,
        };
        return placement is null || parts.Length > 3 || parts.Contains("")
            ? throw new PluginSettingsException(setting, "Expected entries such as type:header:eventType, tenant:envelope or n:partition.")
            : new(parts[0], placement.Value, parts is [_, _, var name] ? name : parts[0]);
    }
}
