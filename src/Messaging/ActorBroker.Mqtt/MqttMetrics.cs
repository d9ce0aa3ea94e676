using System.Diagnostics.Metrics;
using System.Text.Json;
using ActorBroker.Mqtt.Core;
using ActorBroker.Mqtt.Engine;
using ActorBroker.Services.Runtime;

namespace ActorBroker.Mqtt;

/// <summary>Reports one node's MQTT metrics and health. See docs/operations/mqtt.md.</summary>
internal sealed class MqttMetrics(MqttCounters[] counters)
{
    private const int RecentMinutes = 15;

    /// <summary>The reasons that an operator should act on. Clients choose or learn of the others.</summary>
    private static readonly MessageDrop[] Losses =
        [MessageDrop.Unconfirmed, MessageDrop.InvalidKey, MessageDrop.QueueFull, MessageDrop.Retention, MessageDrop.RetainedFull];

    private readonly Dictionary<MessageDrop, (long Count, long RoseMs)> losses = [];
    private volatile string[] recentLosses = [];
    private volatile Levels levels = new([], 0, 0, 0, 0, 0, 0, 0, 0, 0);

    public void Register(ServiceContext context)
    {
        var meter = context.Meters.Create(MqttTrace.Category);
        Total("published", one => one.Published, "Messages that MQTT clients have published and that are stored, including wills");
        Total("published.bytes", one => one.PublishedBytes, "Size of the stored messages' payloads");
        Total("delivered", one => one.Delivered, "PUBLISH packets sent to subscribers, including repeated ones");
        Total("delivered.bytes", one => one.DeliveredBytes, "Size of the delivered payloads");
        Total("connects", one => one.Accepted, "Accepted CONNECT packets");
        Total("connects.refused", one => one.Refused, "Refused CONNECT packets");
        Total("subscriptions.refused", one => one.RefusedSubscriptions, "Filters that were denied, invalid or over a limit");
        Total("takeovers", one => one.Takeovers, "Connections that were closed because another one used their client id");
        Total("protocol.errors", one => one.ProtocolErrors,
            "Connections that were closed for a malformed, oversized or forbidden packet");
        Total("wills", one => one.Wills, "Wills that were published");
        Total("headers.omitted", one => one.OmittedHeaders, "Record headers that subscribers did not get, because they are not text");
        meter.CreateObservableCounter(
            "actorbroker.mqtt.dropped",
            () => Enum.GetValues<MessageDrop>().Select(reason => new Measurement<long>(
                Dropped(reason), new KeyValuePair<string, object?>("reason", NameOf(reason)))),
            description: "Messages that did not reach the log or a subscriber, by reason");

        Gauge("subscriptions", () => levels.Subscriptions, "Subscriptions of this node's clients, apart from shared ones");
        Gauge("retained.messages", () => levels.Retained, "Retained messages; the same on every node");
        Gauge("retained.bytes", () => levels.RetainedBytes, "Size of the retained messages; the same on every node");
        Gauge("retained.limit.bytes", () => context.Options.Mqtt.MaxRetainedBytes, "The value of mqtt.max-retained-size");
        Gauge("sessions", () => levels.Sessions, "Sessions in the cluster; 0 except on the coordinator");
        Gauge("sessions.offline", () => levels.Offline, "Sessions without a connection; 0 except on the coordinator");
        Gauge("queued", () => levels.Queued,
            "Messages that wait for this node's clients, and on the coordinator for offline and shared ones");
        Gauge("copied.bytes", () => levels.CopiedBytes, "Size of the copies of waiting messages; 0 except on the coordinator");
        Gauge("inflight", () => levels.InFlight, "Deliveries that this node's clients have not acknowledged");
        Gauge("wills.pending", () => levels.Wills, "Clients whose wills are due but not yet published");
        Gauge("coordinator", () => levels.Coordinator, "1 on the node that coordinates the sessions");
        context.ReportProblems("mqtt", () => levels.Problems);
        context.ReportProblems("drops", () => recentLosses);

        void Total(string name, Func<MqttCounters, long> read, string description) =>
            meter.CreateObservableCounter($"actorbroker.mqtt.{name}", () => counters.Sum(read), description: description);

        void Gauge(string name, Func<long> read, string description) =>
            meter.CreateObservableGauge($"actorbroker.mqtt.{name}", read, description: description);
    }

    /// <summary>Reads the levels in the engine's mailbox.</summary>
    public async Task SampleAsync(MqttEngine engine)
    {
        var shares = await engine.AskSharesAsync(static share => (
            Subscriptions: share.Subscriptions.Count,
            Queued: share.Connected.Sum(static one => one.Outbox.Queued),
            InFlight: share.Connected.Sum(static one => (long)one.Window.InFlight)));
        var coordinator = engine.Coordinator;
        var queued = shares.Sum(static one => one.Queued);
        var inFlight = shares.Sum(static one => one.InFlight);
        queued += coordinator?.Sessions.All.Sum(static one => one.Holder is null
            ? one.Backlog.Count
            : 0) + coordinator?.Groups.Sum(static one => one.Queued) ?? 0;
        levels = new(
            [.. engine.Problems], shares.Sum(static one => one.Subscriptions), engine.Retained.Count, engine.Retained.Bytes,
                coordinator?.Sessions.Count ?? 0,
            coordinator?.Sessions.Offline ?? 0, queued, inFlight, coordinator?.PendingWills ?? 0, coordinator?.IsReady == true ? 1 : 0,
            coordinator?.CopiedBytes ?? 0);
        var nowMs = engine.Context.NowMs;
        foreach (var reason in Losses.Where(reason => Dropped(reason) > losses.GetValueOrDefault(reason).Count))
        {
            losses[reason] = (Dropped(reason), nowMs);
        }

        recentLosses =
        [
            .. from loss in losses
               where nowMs - loss.Value.RoseMs < RecentMinutes * 60_000
               select $"messages were dropped in the last {RecentMinutes} minutes ({NameOf(loss.Key)})",
        ];
    }

    private static string NameOf(MessageDrop reason) => JsonNamingPolicy.SnakeCaseLower.ConvertName($"{reason}");

    private long Dropped(MessageDrop reason) => counters.Sum(one => one.Dropped(reason));

    private sealed record Levels(
        string[] Problems, int Subscriptions, int Retained, long RetainedBytes, int Sessions, int Offline, long Queued, long InFlight,
            int Wills, int Coordinator, long CopiedBytes = 0);
}
