using System.Collections.Immutable;
using ActorBroker.Queues.Messages;

namespace ActorBroker.Queues.Topology;

/// <summary>The immutable bindings of one source exchange.</summary>
/// <param name="ByRoutingKey">The bindings with each routing key, by their record keys.</param>
internal sealed record BindingSet(
    ImmutableDictionary<string, ImmutableDictionary<string, BindingDefinition>> ByRoutingKey, TopicPatterns Patterns)
{
    public const string MatchArgument = "x-match";

    public static BindingSet Empty { get; } = new([], TopicPatterns.Empty);

    public IEnumerable<BindingDefinition> All => ByRoutingKey.Values.SelectMany(static same => same.Values);

    public BindingSet Add(string id, BindingDefinition binding)
    {
        var (key, same) = (binding.RoutingKey, ByRoutingKey.GetValueOrDefault(binding.RoutingKey));
        return new(
            ByRoutingKey.SetItem(key, (same ?? []).SetItem(id, binding)),
            same is null && TopicPatterns.HasWildcard(key) ? Patterns.Add(key) : Patterns);
    }

    public BindingSet Remove(string id, string key) => ByRoutingKey[key].Remove(id) is { IsEmpty: false } rest
        ? this with { ByRoutingKey = ByRoutingKey.SetItem(key, rest) }
        : new(ByRoutingKey.Remove(key), TopicPatterns.HasWildcard(key) ? Patterns.Remove(key) : Patterns);

    /// <summary>Returns the bindings that match a message. The result can repeat a binding.</summary>
    public IEnumerable<BindingDefinition> Match(string type, IReadOnlyList<string> keys, FieldTable headers) => type switch
    {
        Exchanges.Fanout => All,
        Exchanges.Headers => All.Where(binding => MatchesHeaders(binding.Arguments, headers)),
        Exchanges.Topic => keys.SelectMany(key => Patterns.Match(key).Prepend(key)).SelectMany(WithKey),
        _ => keys.SelectMany(WithKey),
    };

    private static bool MatchesHeaders(FieldTable wanted, FieldTable headers)
    {
        var mode = wanted[MatchArgument] as string ?? "all";
        var includesX = mode.EndsWith("-with-x", StringComparison.Ordinal);
        var results = wanted.Fields
            .Where(field => field.Key != MatchArgument && (includesX || !field.Key.StartsWith("x-", StringComparison.Ordinal)))
            .Select(field => headers.TryGet(field.Key, out var value)
                && (field.Value is null || FieldTable.AreEqual(field.Value, FieldConversions.ToAmqp091(value))));
        return mode.StartsWith("any", StringComparison.Ordinal) ? results.Contains(true) : !results.Contains(false);
    }

    private IEnumerable<BindingDefinition> WithKey(string key) => ByRoutingKey.GetValueOrDefault(key)?.Values ?? [];
}
