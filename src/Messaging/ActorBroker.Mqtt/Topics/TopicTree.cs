namespace ActorBroker.Mqtt.Topics;

/// <summary>A trie by topic level. Its keys are either filters or topic names.</summary>
internal sealed class TopicTree<T>
    where T : class
{
    private readonly Branch root = new();

    public bool IsEmpty => !root.HasChildren;

    public T? Find(string key)
    {
        var branch = root;
        foreach (var level in key.AsSpan().Split('/'))
        {
            if (branch.Child(key.AsSpan(level)) is not { } child)
            {
                return null;
            }

            branch = child;
        }

        return branch.Value;
    }

    public void Set(string key, T value)
    {
        var branch = root;
        foreach (var level in key.AsSpan().Split('/'))
        {
            branch = branch.Child(key.AsSpan(level)) ?? branch.Add(key[level]);
        }

        branch.Value = value;
    }

    public void Remove(string key) => Remove(root, key);

    /// <summary>Adds the values whose keys are filters that match a topic.</summary>
    public void MatchTopic(string topic, List<T> found) => MatchTopic(root, topic, topic[0] != '$', found);

    /// <summary>Adds the values whose keys are topics that a filter matches.</summary>
    public void MatchFilter(string filter, List<T> found) => MatchFilter(root, filter, isRoot: true, found);

    private static void Remove(Branch parent, ReadOnlySpan<char> key)
    {
        var end = key.IndexOf('/');
        var level = end < 0 ? key : key[..end];
        if (parent.Child(level) is not { } child)
        {
            return;
        }

        if (end < 0)
        {
            child.Value = null;
        }
        else
        {
            Remove(child, key[(end + 1)..]);
        }

        if (child is { Value: null, HasChildren: false })
        {
            parent.Remove(level);
        }
    }

    private static void MatchTopic(Branch parent, ReadOnlySpan<char> topic, bool allowsWildcards, List<T> found)
    {
        var end = topic.IndexOf('/');
        Follow(parent.Child(end < 0 ? topic : topic[..end]), topic);
        if (allowsWildcards)
        {
            Follow(parent.Child("+"), topic);
            Add(parent.Child("#"), found);
        }

        void Follow(Branch? child, ReadOnlySpan<char> levels)
        {
            if (end < 0)
            {
                Add(child, found);
                Add(child?.Child("#"), found);
            }
            else if (child is not null)
            {
                MatchTopic(child, levels[(end + 1)..], allowsWildcards: true, found);
            }
        }
    }

    private static void MatchFilter(Branch parent, ReadOnlySpan<char> filter, bool isRoot, List<T> found)
    {
        var end = filter.IndexOf('/');
        var level = end < 0 ? filter : filter[..end];
        if (level is "#")
        {
            Add(parent, found);
        }

        if (level is not ("+" or "#"))
        {
            Follow(parent.Child(level), filter);
        }
        else if (parent.HasChildren)
        {
            foreach (var (name, child) in parent.Children)
            {
                Follow(isRoot && name is ['$', ..] ? null : child, filter);
            }
        }

        void Follow(Branch? child, ReadOnlySpan<char> levels)
        {
            if (end < 0 && levels is not "#")
            {
                Add(child, found);
            }
            else if (child is not null)
            {
                MatchFilter(child, levels[(end + 1)..], isRoot: false, found);
            }
        }
    }

    private static void Add(Branch? branch, List<T> found)
    {
        if (branch?.Value is { } value)
        {
            found.Add(value);
        }
    }

    /// <summary>Most branches have at most one child, which needs no dictionary.</summary>
    private sealed class Branch
    {
        private KeyValuePair<string, Branch> only;
        private Dictionary<string, Branch>? many;

        public T? Value { get; set; }

        public bool HasChildren => only.Key is not null || many?.Count > 0;

        public IEnumerable<KeyValuePair<string, Branch>> Children => many ?? (IEnumerable<KeyValuePair<string, Branch>>)[only];

        public Branch? Child(ReadOnlySpan<char> level) => many is null
            ? (level.SequenceEqual(only.Key) ? only.Value : null)
            : (many.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(level, out var child) ? child : null);

        public Branch Add(string level)
        {
            var child = new Branch();
            if (HasChildren)
            {
                (many ??= new([only], StringComparer.Ordinal))[level] = child;
            }

            only = many is null ? new(level, child) : default;
            return child;
        }

        public void Remove(ReadOnlySpan<char> level)
        {
            many?.GetAlternateLookup<ReadOnlySpan<char>>().Remove(level);
            (only, many) = (default, many?.Count > 0 ? many : null);
        }
    }
}
