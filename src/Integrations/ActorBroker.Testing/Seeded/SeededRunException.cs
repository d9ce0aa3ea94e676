namespace ActorBroker.Testing;

/// <summary>A test failed in a <see cref="SeededRun"/>; why, the inner exception tells.</summary>
public sealed class SeededRunException : Exception
{
    internal SeededRunException(int seed, string traceFile, IReadOnlyList<string> trace, Exception problem)
        : base(
            $"{problem.Message}{Environment.NewLine}It failed with the seed {seed}, and {(trace.Where(static line => line.Contains(": lost", StringComparison.Ordinal)).ToList() is { Count: > 0 } lost ? $"these were lost:{Environment.NewLine}  {string.Join($"{Environment.NewLine}  ", lost)}{Environment.NewLine}" : "nothing was lost. ")}"
            + $"All that was said is in {traceFile}; {nameof(SeededRun)}.{nameof(SeededRun.ReplayAsync)} does the same again with it",
            problem) =>
        (Seed, TraceFile) = (seed, traceFile);

    public int Seed { get; }

    /// <summary>With the seed, the rate of faults and the trace, one line for each thing that came through or was lost.</summary>
    public string TraceFile { get; }
}
