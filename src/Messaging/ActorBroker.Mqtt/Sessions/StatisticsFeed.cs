using ActorBroker.Mqtt.Messages;
using ActorBroker.Mqtt.State;
using ActorBroker.Mqtt.Topics;

namespace ActorBroker.Mqtt.Sessions;

/// <summary>Sends the broker's messages below $SYS to one session, at QoS 0. A slow client gets only the latest values.</summary>
internal sealed class StatisticsFeed(ClientSession session)
{
    private readonly OrderedDictionary<string, (MqttMessage Message, bool Retain, int[] Ids)> pending = [];
    private MqttMessage[] seen = session.Services.Statistics;

    /// <summary>Queues a new subscription's current values, as retained messages.</summary>
    public void Replay(MqttSubscription subscription)
    {
        Refresh();
        foreach (var message in seen.Where(one => TopicFilters.Matches(subscription.Filter, one.Topic)))
        {
            Queue(message, retain: true, [subscription]);
        }
    }

    /// <summary>Queues the values that have changed.</summary>
    public void Refresh()
    {
        var previous = seen;
        seen = session.Services.Statistics;
        foreach (var message in seen == previous ? [] : seen.Except<MqttMessage>(previous, ReferenceEqualityComparer.Instance))
        {
            var matching = session.Subscriptions.Match(message.Topic).SelectMany(static same => same).Select(static one => one.Value)
                .Where(static one => one.Until is null).ToList();
            Queue(message, matching.Exists(static one => one.RetainAsPublished), matching);
        }
    }

    /// <summary>Moves a message to the window, which must have room. Returns false if there is none.</summary>
    public bool TakeNext()
    {
        if (pending.Count == 0)
        {
            return false;
        }

        var (message, retain, ids) = pending.GetAt(0).Value;
        pending.RemoveAt(0);
        session.Window.Add(message, qos: 0, retain, ids);
        return true;
    }

    private void Queue(MqttMessage message, bool retain, List<MqttSubscription> subscriptions)
    {
        if (subscriptions is not [] && session.Access.MayReadTopic(message) == true)
        {
            pending[message.Topic] = (message, retain, [.. subscriptions.Select(static one => one.Id).Where(static id => id != 0)]);
            session.Wake();
        }
    }
}
