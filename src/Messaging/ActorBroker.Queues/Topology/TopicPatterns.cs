using System.Collections.Immutable;

namespace ActorBroker.Queues.Topology;

/// <summary>An immutable trie of a topic exchange's patterns, in which * matches one word, and # any number of words.</summary>
internal sealed class TopicPatterns(ImmutableDictionary<string, TopicPatterns> children, string? pattern, bool isHash)
{
    public static TopicPatterns Empty { get; } = new([], null, isHash: false);

    private ImmutableDictionary<string, TopicPatterns> Children => children;

    private string? Pattern => pattern;

    private bool IsHash => isHash;

    public static bool HasWildcard(string key) => key.AsSpan().ContainsAny('*', '#');

    public TopicPatterns Add(string key) => Set(key.Split('.'), key);

    public TopicPatterns Remove(string key) => Set(key.Split('.'), null);

    /// <summary>Returns the matching patterns. All positions advance together, so repeated wildcards cause no backtracking.</summary>
    public IEnumerable<string> Match(string key)
    {
        if (children.IsEmpty)
        {
            return [];
        }

        HashSet<TopicPatterns> current = [], next = [];
        Enter(current, this);
        foreach (var word in key is "" ? [] : key.Split('.'))
        {
            foreach (var node in current)
            {
                Enter(next, node.IsHash ? node : null);
                Enter(next, node.Children.GetValueOrDefault(word));
                Enter(next, node.Children.GetValueOrDefault("*"));
            }

            (current, next) = (next, current);
            next.Clear();
        }

        return current.Select(static node => node.Pattern).OfType<string>();
    }

    private static void Enter(HashSet<TopicPatterns> nodes, TopicPatterns? node)
    {
        while (node is not null && nodes.Add(node))
        {
            node = node.Children.GetValueOrDefault("#");
        }
    }

    private TopicPatterns Set(ReadOnlySpan<string> words, string? value)
    {
        if (words is not [var word, .. var rest])
        {
            return new(children, value, isHash);
        }

        var child = (children.GetValueOrDefault(word) ?? new([], null, word == "#")).Set(rest, value);
        return new(
            child is { Pattern: null, Children.IsEmpty: true } ? children.Remove(word) : children.SetItem(word, child), pattern, isHash);
    }
}
