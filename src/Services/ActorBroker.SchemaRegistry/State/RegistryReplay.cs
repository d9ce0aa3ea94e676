using ActorBroker.Services.Runtime.State;

namespace ActorBroker.SchemaRegistry.State;

/// <summary>Converts between the registry's records and those of its state topic.</summary>
internal static class RegistryReplay
{
    public static StateRecord ToStateRecord(RegistryRecord record) =>
        new(record.Key.Bytes, record.Value, record.TimestampMs) { Offset = record.Offset };

    public static StateEditor<RegistryState> Edit(RegistryState state)
    {
        var builder = new RegistryStateBuilder(state);
        return new(
            record => builder.Apply(new(new(record.Key ?? []), record.Value, record.Offset, record.TimestampMs)),
            (position, logStartOffset) => builder.Build(position) with { LogStartOffset = logStartOffset });
    }
}
