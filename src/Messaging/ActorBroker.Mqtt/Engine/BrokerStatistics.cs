using System.Globalization;
using System.Text;
using ActorBroker.Mqtt.Core;
using ActorBroker.Mqtt.Messages;

namespace ActorBroker.Mqtt.Engine;

/// <summary>Computes this node's topics under $SYS/broker, with Mosquitto's names and formats. They are never stored.</summary>
internal sealed class BrokerStatistics(MqttEngine engine)
{
    private const int IntervalMs = 10_000;
    private static readonly int[] LoadMinutes = [1, 5, 15];

    private readonly OrderedDictionary<string, MqttMessage> messages = [];
    private readonly Dictionary<string, (long Total, double PerMinute)> loads = [];
    private long maxClients;
    private long maxHeapBytes;

    public async Task RunAsync()
    {
        Set("version", $"actorbroker version {typeof(BrokerStatistics).Assembly.GetName().Version!.ToString(3)}");
        while (true)
        {
            await SampleLevelsAsync();
            SampleTotals();
            engine.Parts.Statistics = [.. messages.Values];
            await engine.Context.DelayAsync(IntervalMs);
        }
    }

    private async Task SampleLevelsAsync()
    {
        var shares = await engine.AskSharesAsync(static share => (
            Clients: share.Connected.Count(),
            Subscriptions: share.Connected.Sum(static one => one.Subscriptions.Active.Count),
            Queued: share.Connected.Sum(static one => one.Outbox.Queued),
            InFlight: share.Connected.Sum(static one => (long)one.Window.InFlight)));
        var offline = engine.Coordinator?.Sessions.All.Where(static one => one.Holder is null) ?? [];
        var connected = shares.Sum(static one => one.Clients);
        var disconnected = engine.Coordinator?.Sessions.Offline ?? 0;
        var queued = shares.Sum(static one => one.Queued) + offline.Sum(static one => one.Backlog.Count);
        var heapBytes = GC.GetTotalMemory(forceFullCollection: false);
        maxClients = Math.Max(maxClients, connected);
        maxHeapBytes = Math.Max(maxHeapBytes, heapBytes);

        Set("uptime", $"{engine.Context.UptimeMs / 1000} seconds");
        Set(connected, "clients/connected", "clients/active");
        Set(disconnected, "clients/disconnected", "clients/inactive");
        Set(connected + disconnected, "clients/total");
        Set(maxClients, "clients/maximum");
        Set(shares.Sum(static one => one.Subscriptions) + offline.Sum(static one => one.Subscriptions.Count()), "subscriptions/count");
        Set(engine.Coordinator?.Groups.Sum(static group => group.Members.Count) ?? 0, "shared_subscriptions/count");
        Set(shares.Sum(static one => one.InFlight), "messages/inflight");
        Set(engine.Retained.Count, "retained messages/count");
        Set(engine.Retained.Count + queued, "messages/stored", "store/messages/count");
        Set(engine.Retained.Bytes + (engine.Coordinator?.CopiedBytes ?? 0), "store/messages/bytes");
        Set(heapBytes, "heap/current");
        Set(maxHeapBytes, "heap/maximum");
    }

    private void SampleTotals()
    {
        MqttCounters[] counters = [engine.Context.Counters, .. engine.Shares.Select(static share => share.Context.Counters)];
        Set(counters.Sum(static one => one.ExpiredSessions), "clients/expired");
        Set(counters.Sum(static one => one.PublishedBytes), "publish/bytes/received");
        Set(counters.Sum(static one => one.DeliveredBytes), "publish/bytes/sent");
        SetLoad("connections", counters.Sum(static one => one.Accepted + one.Refused));
        Total("messages/received", "messages/received", static one => one.PacketsReceived);
        Total("messages/sent", "messages/sent", static one => one.PacketsSent);
        Total("bytes/received", "bytes/received", static one => one.BytesReceived);
        Total("bytes/sent", "bytes/sent", static one => one.BytesSent);
        Total("publish/messages/received", "publish/received", static one => one.Published);
        Total("publish/messages/sent", "publish/sent", static one => one.Delivered);
        Total("publish/messages/dropped", "publish/dropped", static one => one.Dropped(MessageDrop.QueueFull));

        void Total(string name, string load, Func<MqttCounters, long> read)
        {
            var total = counters.Sum(read);
            Set(total, name);
            SetLoad(load, total);
        }
    }

    /// <summary>Updates the exponential moving averages of a total's growth per minute.</summary>
    private void SetLoad(string name, long total)
    {
        const double IntervalMinutes = IntervalMs / 60_000.0;
        foreach (var minutes in LoadMinutes)
        {
            var topic = $"load/{name}/{minutes}min";
            var previous = loads.GetValueOrDefault(topic);
            var rate = double.Lerp((total - previous.Total) / IntervalMinutes, previous.PerMinute, Math.Exp(-IntervalMinutes / minutes));
            loads[topic] = (total, rate);
            Set(topic, rate.ToString("F2", CultureInfo.InvariantCulture));
        }
    }

    private void Set(long value, params string[] names) => Array.ForEach(names, name => Set(name, $"{value}"));

    /// <summary>An unchanged value keeps its message, so that it is not sent again.</summary>
    private void Set(string name, string value)
    {
        var payload = Encoding.UTF8.GetBytes(value);
        if (!messages.TryGetValue(name, out var previous) || !previous.Payload.Span.SequenceEqual(payload))
        {
            var topic = $"$SYS/broker/{name}";
            messages[name] = new(topic, Encoding.UTF8.GetBytes(topic), payload, Qos: 0, Retain: true)
            {
                KafkaTopic = engine.Parts.Rules.KafkaTopicOf(topic),
            };
        }
    }
}
