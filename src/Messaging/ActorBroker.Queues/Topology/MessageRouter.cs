using ActorBroker.Queues.Messages;

namespace ActorBroker.Queues.Topology;

/// <summary>The destinations of a message, each listed once. It must not be changed after routing.</summary>
internal sealed class MessageRoute
{
    public List<QueueDefinition> Queues { get; } = [];

    /// <summary>Gets the Kafka topics, each with the user who writes to it. A null user is the publisher.</summary>
    public List<(string Topic, BindingOwner? Owner)> Topics { get; } = [];

    /// <summary>Gets the delayed-message exchanges that hold the message back.</summary>
    public List<EntityName> Delays { get; } = [];

    /// <summary>Gets the routing keys that name a direct reply-to consumer.</summary>
    public List<string> Replies { get; } = [];

    /// <summary>Gets or sets whether the route depends on more than the exchange and the routing key.</summary>
    public bool DependsOnHeaders { get; set; }

    public int Count => Queues.Count + Topics.Count + Delays.Count + Replies.Count;
}

/// <summary>Follows bindings and alternate exchanges. It does no I/O.</summary>
internal static class MessageRouter
{
    /// <summary>The pseudo-queue of direct reply-to. A consumer's address is this name, a period and a token.</summary>
    public const string ReplyQueue = "amq.rabbitmq.reply-to";

    public const string DelayHeader = "x-delay";

    /// <summary>Returns the milliseconds of the x-delay header, which clients send as a number or as text; 0 for none.</summary>
    public static long DelayOf(QueueMessage message) => message.Properties.Headers?[DelayHeader] switch
    {
        string text => long.TryParse(text, System.Globalization.CultureInfo.InvariantCulture, out var ms) ? ms : 0,
        double ms => (long)ms,
        float ms => (long)ms,
        var other => FieldTable.AsInteger(other) ?? 0,
    };

    /// <summary>Returns the routing keys of a CC or BCC header.</summary>
    public static IEnumerable<string> KeysIn(object? header) => (header as object?[] ?? []).OfType<string>();

    /// <param name="feed">For a record of the exchange's topic, selects the exchange's bindings that route it; otherwise null.</param>
    public static MessageRoute Route(
        TopologyState state, ExchangeDefinition start, QueueMessage message, Func<BindingDefinition, bool>? feed = null)
    {
        var headers = message.Properties.Headers ?? FieldTable.Empty;
        string[] keys = [message.RoutingKey, .. KeysIn(headers["CC"]), .. message.HiddenKeys];
        var route = new MessageRoute { DependsOnHeaders = keys.Length > 1 || message.ViaTopics.Count > 0 };
        HashSet<(string Name, bool IsQueue)> seen = [(start.Name.Name, false)];
        var pending = new Queue<(ExchangeDefinition Exchange, BindingOwner? Owner)>([(start, null)]);
        for (; pending.TryDequeue(out var next); feed = null)
        {
            var (exchange, name) = (next.Exchange, next.Exchange.Name);
            route.DependsOnHeaders |= exchange.Type is Exchanges.Headers or Exchanges.Delayed;
            if (name.Name == "")
            {
                Array.ForEach(keys, key => Add(key, isQueue: true, null));
            }
            else if (feed is null && Exchanges.TopicOf(name.Name) is { } topic)
            {
                route.Topics.AddRange(message.ViaTopics.Contains(topic) ? [] : [(topic, next.Owner)]);
            }
            else if (exchange.Type == Exchanges.Delayed && DelayOf(message) > 0)
            {
                route.Delays.Add(name);
            }
            else
            {
                var isMatched = false;
                var bindings = state.BindingsBySource.GetValueOrDefault(name, BindingSet.Empty);
                foreach (var binding in bindings.Match(Exchanges.RoutingTypeOf(exchange), keys, headers))
                {
                    isMatched = true;
                    if (feed?.Invoke(binding) != false)
                    {
                        Add(binding.Destination, binding.IsToQueue, binding.Owner);
                    }
                }

                if (!isMatched && feed is null && AlternateOf(state, exchange) is { } alternate && Exchanges.TopicOf(alternate) is null)
                {
                    Add(alternate, isQueue: false, null);
                }
            }
        }

        return route;

        void Add(string destination, bool isQueue, BindingOwner? owner)
        {
            var name = start.Name with { Name = destination };
            if (!seen.Add((destination, isQueue)))
            {
                return;
            }

            if (!isQueue && state.FindExchange(name) is { } exchange)
            {
                pending.Enqueue((exchange, owner));
            }
            else if (isQueue && state.Queues.TryGetValue(name, out var queue))
            {
                route.Queues.Add(queue);
            }
            else if (isQueue && destination.StartsWith(ReplyQueue + ".", StringComparison.Ordinal))
            {
                route.Replies.Add(destination);
            }
        }
    }

    private static string? AlternateOf(TopologyState state, ExchangeDefinition exchange) =>
        (exchange.Arguments[Exchanges.AlternateArgument]
            ?? Policies.Find(state.AllPolicies, exchange)?.Settings[Exchanges.AlternateArgument])
        as string;
}
