using Microsoft.Extensions.Logging;

namespace ActorBroker.Connect.Data.Transforms;

internal sealed class TombstoneHandlerOptions
{
    [Setting("behavior", "Whether a tombstone is dropped with a warning, dropped silently, or an error.",
        OneOf = ["warn", "ignore", "fail"])]
    public string Behavior { get; init; } = "warn";
}

[Plugin("io.confluent.connect.transforms.TombstoneHandler")]
internal sealed partial class TombstoneHandlerTransform : Transform<TombstoneHandlerOptions>
{
    private long dropped;

    public override ConnectRecord? Apply(ConnectRecord record)
    {
        if (record.Value.Value is not null)
        {
            return record;
        }

        if (Options.Behavior == "fail")
        {
            throw new ConnectDataException("The record is a tombstone. Set TombstoneHandler's behavior to warn or ignore to drop it.");
        }

        if (Options.Behavior == "warn" && long.IsPow2(++dropped))
        {
            LogDropped(Context.Logger, Context.ConnectorName, record.Topic, dropped);
        }

        return null;
    }

    [LoggerMessage(7630, LogLevel.Warning, "Connector {Connector} dropped a tombstone of {Topic}; {Count} so far")]
    private static partial void LogDropped(ILogger logger, string connector, string topic, long count);
}
