using ActorBroker.Queues.Messages;

namespace ActorBroker.Queues.Topology;

/// <summary>The destinations of a message, each listed once. It must not be changed after routing.</summary>
internal sealed class MessageRoute
{
    public List<QueueDefinition> Queues { get; } = [];

    /// <summary>Gets the Kafka topics, each with the user who writes to it, and the exchange that is bound to it, if any.</summary>
    public List<(string Topic, StoredUser? Owner, EntityName? From)> Topics { get; } = [];

    /// <summary>Gets the delayed-message exchanges that hold the message back, each with the user who writes to it.</summary>
    public List<(EntityName Exchange, StoredUser? Owner)> Delays { get; } = [];

    /// <summary>Gets the routing keys that name a direct reply-to consumer.</summary>
    public List<string> Replies { get; } = [];

    /// <summary>Gets or sets whether the route depends on more than the exchange and the routing key.</summary>
    public bool DependsOnHeaders { get; set; }

    /// <summary>Gets or sets why a binding or an alternate exchange has stopped; null if none has.</summary>
    public string? Denial { get; set; }

    /// <summary>Gets or sets the same for an object of the user who moves the message. A stored message waits for that object.</summary>
    public string? OwnDenial { get; set; }

    /// <summary>Gets or sets whether such an object is a binding to a topic. A publisher then gets the error.</summary>
    public bool MissesOwnTopic { get; set; }

    /// <summary>Gets or sets the routes for which the message must wait, each with whether it is the moving user's own.</summary>
    public IReadOnlyList<(StoppedRoute Route, bool IsOwn)> Stopped { get; set; } = [];

    /// <summary>Gets or sets whether a binding of the first exchange has matched, or its alternate exchange exists.</summary>
    public bool IsMatched { get; set; }

    /// <summary>Gets the number of destinations that can get the message now.</summary>
    public int OpenCount => Queues.Count + Topics.Count + Delays.Count + Replies.Count;

    public int Count => OpenCount + Stopped.Count;

    /// <summary>Gets or sets whether the cluster cannot hold messages for <see cref="Stopped"/> yet.</summary>
    public bool LosesStopped { get; set; }

    public bool IsUnroutable => (LosesStopped ? OpenCount : Count) == 0;
}

/// <summary>Follows bindings and alternate exchanges. It does no I/O.</summary>
internal static class MessageRouter
{
    /// <summary>The pseudo-queue of direct reply-to. A consumer's address is this name, a period and a token.</summary>
    public const string ReplyQueue = "amq.rabbitmq.reply-to";

    public const string DelayHeader = "x-delay";

    /// <summary>Returns whether a routing key of the default exchange names a direct reply-to consumer.</summary>
    public static bool IsReplyAddress(string key) => key.StartsWith(ReplyQueue + ".", StringComparison.Ordinal);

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

    /// <param name="access">Null to follow all bindings.</param>
    /// <param name="user">The user who writes to the first exchange, if any.</param>
    /// <param name="feed">For a record of the exchange's topic, selects the exchange's bindings that route it; otherwise null.</param>
    /// <param name="only">For a message that has waited, the only route from the first exchange to follow.</param>
    public static MessageRoute Route(
        TopologyState state, ExchangeDefinition start, QueueMessage message, CreatorAccess? access, StoredUser? user,
        Func<BindingDefinition, bool>? feed = null, StoppedRoute? only = null)
    {
        var headers = message.Properties.Headers ?? FieldTable.Empty;
        string[] keys = [message.RoutingKey, .. KeysIn(headers["CC"]), .. message.HiddenKeys];
        var route = new MessageRoute { DependsOnHeaders = keys.Length > 1 || message.ViaTopics.Count > 0 };
        HashSet<(string Name, bool IsQueue)> seen = [(start.Name.Name, false)];
        var pending = new Queue<(ExchangeDefinition Exchange, StoredUser? Owner, EntityName? From)>([(start, user, null)]);
        List<(StoppedRoute Route, bool IsOwn)>? stopped = null;
        for (; pending.TryDequeue(out var next); feed = null, only = null)
        {
            var (exchange, name) = (next.Exchange, next.Exchange.Name);
            route.DependsOnHeaders |= exchange.Type is Exchanges.Headers or Exchanges.Delayed or Exchanges.ConsistentHash;
            if (name.Name == "")
            {
                Array.ForEach(keys, key => Add(exchange, key, isQueue: true, null));
            }
            else if (feed is null && Exchanges.TopicOf(name.Name) is { } topic)
            {
                route.Topics.AddRange(message.ViaTopics.Contains(topic) ? [] : [(topic, next.Owner, next.From)]);
            }
            else if (only is { Destination: null })
            {
                AddAlternate(exchange);
            }
            else if (exchange.Type == Exchanges.Delayed && DelayOf(message) > 0)
            {
                route.Delays.Add((name, next.Owner));
            }
            else
            {
                FollowBindings(exchange);
            }
        }

        if (stopped is not null)
        {
            route.LosesStopped = !access!.CanHold;
            route.Stopped = [.. stopped
                .DistinctBy(static one => one.Route.Destination is { } name ? (name, one.Route.IsToQueue) : (object)one.Route)
                .Where(one => one.Route.Destination is null || !seen.Contains((one.Route.Destination, one.Route.IsToQueue)))];
        }

        return route;

        void FollowBindings(ExchangeDefinition exchange)
        {
            var bindings = state.BindingsBySource.GetValueOrDefault(exchange.Name, BindingSet.Empty);
            var type = Exchanges.RoutingTypeOf(exchange);
            var choosesOne = type == Exchanges.ConsistentHash;
            var earlier = stopped?.Count ?? 0;
            var isMatched = false;
            foreach (var binding in choosesOne ? HashRouting.Rank(exchange, bindings, message) : bindings.Match(type, keys, headers))
            {
                // A feed checks the permissions of its own bindings, and waits for them.
                if (only?.Has(binding) != false && (feed?.Invoke(binding) ?? MayFollow(binding)))
                {
                    isMatched = true;
                    user = feed is null ? user : binding.Owner;
                    Add(exchange, binding.Destination, binding.IsToQueue, binding.Owner);
                    if (choosesOne)
                    {
                        break;
                    }
                }
            }

            if (choosesOne && stopped?.Count > earlier)
            {
                // The message waits only if no binding runs, and then for the first.
                var kept = earlier + (isMatched ? 0 : 1);
                stopped.RemoveRange(kept, stopped.Count - kept);
            }

            isMatched |= stopped?.Count > earlier && access!.CanHold;
            route.IsMatched |= isMatched;
            if (!isMatched && feed is null && only is null)
            {
                AddAlternate(exchange);
            }
        }

        StoredUser? Resolve(StoredUser? owner) => access?.Resolve(owner) ?? owner;

        bool MayFollow(BindingDefinition binding)
        {
            var topic = binding.IsToQueue ? null : Exchanges.TopicOf(binding.Destination);
            if (topic is not null && access?.WasDeleted(topic) == true)
            {
                return false;
            }

            if (IsPermitted(binding, binding.Owner))
            {
                return true;
            }

            var isOwnTopic = topic is not null && binding.Owner?.Principal == user?.Principal;
            route.MissesOwnTopic |= isOwnTopic;
            if (!isOwnTopic)
            {
                (stopped ??= []).Add((StoppedRoute.Of(binding), IsOwn(binding.Owner)));
            }

            return false;
        }

        bool IsOwn(StoredUser? owner) => Resolve(owner)?.Principal == user?.Principal;

        bool IsPermitted(Definition definition, StoredUser? owner)
        {
            var denial = access?.FindDenial(definition);
            route.Denial ??= denial;
            route.OwnDenial ??= denial is not null && IsOwn(owner) ? denial : null;
            return denial is null;
        }

        void AddAlternate(ExchangeDefinition exchange)
        {
            var policy = exchange.Arguments[Exchanges.AlternateArgument] is null ? Policies.Find(state.AllPolicies, exchange) : null;
            if ((policy?.Settings ?? exchange.Arguments)[Exchanges.AlternateArgument] is not string name
                || Exchanges.TopicOf(name) is not null)
            {
                return;
            }

            route.IsMatched = true;
            var owner = policy is null ? exchange.Owner : policy.Owner;
            if (IsPermitted(policy ?? (Definition)exchange, owner))
            {
                Add(exchange, name, isQueue: false, exchange.Owner);
            }
            else
            {
                (stopped ??= []).Add((new(exchange.Name, null, IsToQueue: false), IsOwn(owner)));
            }
        }

        void Add(ExchangeDefinition from, string destination, bool isQueue, StoredUser? owner)
        {
            var name = start.Name with { Name = destination };
            if (!seen.Add((destination, isQueue)))
            {
                return;
            }

            if (!isQueue && state.FindExchange(name) is { } exchange)
            {
                pending.Enqueue((exchange, Resolve(owner), from.Name));
            }
            else if (isQueue && state.Queues.TryGetValue(name, out var queue))
            {
                route.Queues.Add(queue);
            }
            else if (isQueue && IsReplyAddress(destination))
            {
                route.Replies.Add(destination);
            }
        }
    }
}
