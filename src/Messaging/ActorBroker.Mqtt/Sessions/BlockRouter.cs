using System.Runtime.InteropServices;
using ActorBroker.Mqtt.Messages;
using ActorBroker.Mqtt.State;
using ActorBroker.Mqtt.Topics;

namespace ActorBroker.Mqtt.Sessions;

/// <summary>Offers new records to each of a share's sessions that has a matching subscription, once and in order.</summary>
/// <remarks>
/// It matches many records first, and then serves one session after the other. A fan-out thus reuses one output buffer, instead of
/// filling one for every session at the same time.
/// </remarks>
internal sealed class BlockRouter
{
    private const int MaxMatches = 60_000;

    private readonly List<Match> matches = [];
    private readonly List<(SessionOutbox Outbox, int FirstMatch)> receivers = [];

    /// <summary>Gets the subscriptions of the connected clients, apart from the shared ones.</summary>
    public FilterIndex<ActiveSubscription> Subscriptions { get; } = new();

    public void Route(MqttMessage[] messages)
    {
        for (var index = 0; index < messages.Length && Subscriptions.Count > 0; index++)
        {
            foreach (var matching in Subscriptions.Match(messages[index].Topic))
            {
                foreach (var subscription in matching)
                {
                    Add(subscription, index);
                }
            }

            if (matches.Count >= MaxMatches)
            {
                Deliver(messages);
            }
        }

        Deliver(messages);
    }

    private void Add(ActiveSubscription subscription, int message)
    {
        var outbox = subscription.Outbox;
        if (outbox.LastMatch < 0)
        {
            receivers.Add((outbox, matches.Count));
        }
        else
        {
            CollectionsMarshal.AsSpan(matches)[outbox.LastMatch].Next = matches.Count;
        }

        subscription.HasMatched = true;
        outbox.LastMatch = matches.Count;
        matches.Add(new(subscription.Value, message, Next: -1));
    }

    private void Deliver(MqttMessage[] messages)
    {
        foreach (var (outbox, first) in receivers)
        {
            outbox.LastMatch = -1;
            try
            {
                Offer(outbox, first, messages);
            }
            catch (Exception error)
            {
                outbox.Connection.Abort(error);
            }
        }

        receivers.Clear();
        matches.Clear();
    }

    private void Offer(SessionOutbox outbox, int first, MqttMessage[] messages)
    {
        for (var index = first; index >= 0; index = matches[index].Next)
        {
            var (subscription, message, next) = matches[index];
            outbox.Select(subscription, messages[message]);
            if (next < 0 || matches[next].Message != message)
            {
                outbox.OfferSelected(messages[message]);
            }
        }

        outbox.Connection.FlushIfLarge();
    }

    /// <param name="Message">The index of the message.</param>
    /// <param name="Next">The index of the session's next match; -1 for none.</param>
    private record struct Match(MqttSubscription Subscription, int Message, int Next);
}
