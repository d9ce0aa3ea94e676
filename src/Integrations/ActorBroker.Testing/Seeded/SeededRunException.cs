namespace ActorBroker.Testing;

/// <summary>A test failed in a <see cref="SeededRun"/>. The inner exception is the cause.</summary>
public sealed class SeededRunException : Exception
{
    internal SeededRunException(int seed, string traceFile, IReadOnlyList<string> trace, bool isStalled, Exception problem)
        : base(
            $"{problem.Message}{Environment.NewLine}"
            + (isStalled ? "The run was waiting for the process to be idle. Stop other tests, clusters and clients first. " : "")
            + $"The test failed with seed {seed}, and "
            + (trace.Where(static line => line.Contains(": lost", StringComparison.Ordinal)).ToList() is { Count: > 0 } lost
                ? $"these messages were lost:{Environment.NewLine}  {string.Join($"{Environment.NewLine}  ", lost)}{Environment.NewLine}"
                : "nothing was lost. ")
            + $"The full trace is in {traceFile}; {nameof(SeededRun)}.{nameof(SeededRun.ReplayAsync)} replays it",
            problem) =>
        (Seed, TraceFile) = (seed, traceFile);

    public int Seed { get; }

    /// <summary>
    /// Gets the path of the trace file, which contains the seed, the fault rate and one line per delivered or lost
    /// message.
    /// </summary>
    public string TraceFile { get; }
}
