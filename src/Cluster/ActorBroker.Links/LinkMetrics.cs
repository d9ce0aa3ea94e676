using System.Diagnostics.Metrics;
using ActorBroker.Model.Metrics;

namespace ActorBroker.Links;

/// <summary>The meter <c>ActorBroker.Links</c>: of all nodes of the process together.</summary>
internal static class LinkMetrics
{
    private static readonly Meter Meter = new("ActorBroker.Links");
    private static readonly Tally SentBytes = Meter.CreateTally("actorbroker.links.sent", "By", "Bytes written to links");
    private static readonly Tally SentMessages = Meter.CreateTally("actorbroker.links.messages.sent", "{message}", "Messages written to links");
    private static readonly Tally ReceivedBytes = Meter.CreateTally("actorbroker.links.received", "By", "Bytes read from links");
    private static readonly Tally BrokenLinks = Meter.CreateTally("actorbroker.links.broken", "{link}", "Established links that broke");
    private static readonly Tally RefusedLinks =
        Meter.CreateTally("actorbroker.links.refused", "{link}", "Link connections rejected by either end");
    private static readonly Tally DroppedMessages =
        Meter.CreateTally("actorbroker.links.dropped", "{message}", "Messages dropped because the queue was full or the link was down");

    public static void Sent(OutgoingFrames frames)
    {
        SentBytes.Add(frames.Bytes);
        SentMessages.Add(frames.Messages);
    }

    public static void Received(int bytes) => ReceivedBytes.Add(bytes);

    public static void Broken() => BrokenLinks.Add(1);

    public static void Refused() => RefusedLinks.Add(1);

    public static void Dropped() => DroppedMessages.Add(1);
}
