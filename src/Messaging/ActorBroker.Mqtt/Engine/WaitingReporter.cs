using ActorBroker.Mqtt.Sessions;
using ActorBroker.Mqtt.State;

namespace ActorBroker.Mqtt.Engine;

/// <summary>Reports what this node's clean sessions wait for, because the coordinator does not have their subscriptions.</summary>
internal sealed class WaitingReporter(MqttEngine engine)
{
    private const int IntervalMs = 1000;
    private const int MaxReportBytes = 1 << 20;
    private const int FilterOverheadBytes = 64;

    public async Task RunAsync()
    {
        while (true)
        {
            await engine.Context.DelayAsync(IntervalMs);
            if (!engine.Context.IsUpgraded)
            {
                continue;
            }

            var positions = engine.Parts.Store.Tail.Snapshot();
            var filters = Merge((await engine.AskSharesAsync(List)).SelectMany(static found => found));
            if (filters.Sum(static one => (long)one.Filter.Length + FilterOverheadBytes) > MaxReportBytes)
            {
                // A wider filter only causes more copies.
                filters = Merge(filters.Select(static one => one with { Filter = WidestOf(one.Filter) }));
            }

            engine.Parts.Coordinator.Report(new(positions, filters));
        }
    }

    private static string WidestOf(string filter) => filter[0] == '$' ? $"{filter.Split('/')[0]}/#" : "#";

    private static WaitingFilter[] List(SessionShare share) => Merge(share.Connected
        .Where(static one => !one.StoresSubscriptions && one.Outbox.Queued > 0).SelectMany(static one => one.Outbox.ListWaiting()));

    private static WaitingFilter[] Merge(IEnumerable<WaitingFilter> filters) =>
    [
        .. filters.GroupBy(static one => (one.Filter, one.Stream))
            .Select(static same => same.First() with { First = same.Min(one => one.First), End = same.Max(one => one.End) }),
    ];
}
