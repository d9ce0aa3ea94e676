namespace ActorBroker.Streams;

/// <summary>The branches of a stream. A record that no branch accepts is dropped.</summary>
public sealed class BranchedStream<TKey, TValue>
{
    private readonly List<(Func<TKey, TValue, bool> Predicate, string Child)> branches = [];
    private readonly KStream<TKey, TValue> split;
    private readonly Serde<TValue>? values;
    private bool hasDefault;

    internal BranchedStream(KStream<TKey, TValue> stream, Serde<TValue>? values, string? name)
    {
        this.values = values;
        split = stream.Then(stream.Graph.NextName("KSTREAM-BRANCH", name), () => new BranchProcessor<TKey, TValue>(branches));
    }

    /// <summary>Adds a branch and passes its stream to <paramref name="build"/>.</summary>
    public BranchedStream<TKey, TValue> Branch(Func<TKey, TValue, bool> predicate, Action<KStream<TKey, TValue>> build, string? name = null)
    {
        AsyncGuard.RequireSynchronous(build, "The function that builds the branch");
        Branch(predicate, out var branch, name);
        build(branch);
        return this;
    }

    /// <summary>Adds a branch and returns its stream in <paramref name="branch"/>.</summary>
    public BranchedStream<TKey, TValue> Branch(Func<TKey, TValue, bool> predicate, out KStream<TKey, TValue> branch, string? name = null)
    {
        ArgumentNullException.ThrowIfNull(predicate);
        if (hasDefault)
        {
            throw new InvalidOperationException("No record would reach a branch after the default branch. Call Default last.");
        }

        var child = split.Graph.NextName("KSTREAM-BRANCHCHILD", split.Node.Name, name ?? $"{branches.Count + 1}");
        branch = split.Then(child, static () => new PassThroughProcessor<TKey, TValue>(), values);
        branches.Add((predicate, child));
        return this;
    }

    /// <summary>Returns the records that no other branch accepts.</summary>
    public KStream<TKey, TValue> Default(string? name = null)
    {
        Branch(static (_, _) => true, out var branch, name ?? "0");
        hasDefault = true;
        return branch;
    }
}
