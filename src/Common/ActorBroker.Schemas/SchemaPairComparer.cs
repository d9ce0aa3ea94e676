namespace ActorBroker.Schemas;

/// <summary>Compares two schema graphs, remembering the result for each pair of nodes.</summary>
/// <remarks>
/// A pair that is met again while it is being compared is assumed to be compatible. If it then fails, the successes
/// since its start may depend on that assumption and are forgotten. Failures are final, so the work stays polynomial.
/// </remarks>
internal abstract class SchemaPairComparer<T>(WorkBudget budget)
    where T : class
{
    /// <summary>Keeps the live heap small, because the budget does not count garbage collection.</summary>
    private const int MaxPairs = 100_000;

    private readonly ViolationTree inProgress = new();
    private readonly Dictionary<(T, T), ViolationTree> results = [];
    private readonly HashSet<(T, T)> assumed = [];
    private readonly Stack<(T, T)> successes = [];

    public WorkBudget Budget => budget;

    public bool CanRead(T reader, T writer) => Compare(reader, writer).IsEmpty;

    public ViolationTree Compare(T reader, T writer)
    {
        budget.Check();
        var pair = (Reader: Resolve(reader), Writer: Resolve(writer));
        if (results.TryGetValue(pair, out var known))
        {
            if (known == inProgress)
            {
                assumed.Add(pair);
            }

            return known;
        }

        if (results.Count >= MaxPairs)
        {
            throw new FormatException($"it is too complex to compare within {MaxPairs} pairs of subschemas; simplify or split it");
        }

        var (found, earlierSuccesses) = (new ViolationTree(), successes.Count);
        results[pair] = inProgress;
        FindViolations(pair.Reader, pair.Writer, found);
        var wasAssumed = assumed.Remove(pair);
        if (found.IsEmpty)
        {
            successes.Push(pair);
        }
        else if (wasAssumed)
        {
            while (successes.Count > earlierSuccesses)
            {
                results.Remove(successes.Pop());
            }
        }

        return results[pair] = found;
    }

    /// <summary>Returns the node that an alias refers to.</summary>
    protected virtual T Resolve(T node) => node;

    protected abstract void FindViolations(T reader, T writer, ViolationTree found);
}
