using ActorBroker.Model;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Azure.Hubs;

/// <summary>The log events of Event Hubs.</summary>
internal static partial class HubTrace
{
    public const string Category = "ActorBroker.Azure";

    [LoggerMessage(8995, LogLevel.Warning,
        "An Event Hubs reader of {Principal} skips offsets {First} to {Last} of {Partition}, which have been deleted. " +
        "Raise the topic's retention")]
    public static partial void EventsDeleted(ILogger logger, string principal, long first, long last, TopicPartition partition);
}
