using System.Runtime.CompilerServices;

namespace ActorBroker.Schemas;

/// <summary>Bounds the memory, time and stack that one synchronous operation spends on untrusted input.</summary>
internal sealed class WorkBudget
{
    public const int MaxDepth = 64;
    public const int MaxOutputBytes = 16 * 1024 * 1024;

    private const int MaxAllocatedMiB = 256;
    private const int MaxSeconds = 5;

    private readonly long allocationLimit = GC.GetAllocatedBytesForCurrentThread() + (MaxAllocatedMiB * 1024L * 1024);
    private readonly long deadlineMs = Environment.TickCount64 + (MaxSeconds * 1_000);

    /// <summary>The libraries report bad input with many exception types, including null references. Callers get one.</summary>
    /// <param name="subject">What is being read, such as "Avro schema".</param>
    public static T Run<T>(string subject, Func<WorkBudget, T> operation)
    {
        try
        {
            return operation(new WorkBudget());
        }
        catch (Exception problem) when (problem is not OutOfMemoryException)
        {
            throw new FormatException($"invalid {subject}: {problem.Message[..Math.Min(problem.Message.Length, 1_000)]}", problem);
        }
    }

    public void Check(int depth = 0, long outputBytes = 0)
    {
        if (depth > MaxDepth || !RuntimeHelpers.TryEnsureSufficientExecutionStack())
        {
            throw new FormatException($"it is nested more than {MaxDepth} levels deep");
        }

        if (outputBytes > MaxOutputBytes)
        {
            throw new FormatException($"the result exceeds {MaxOutputBytes} bytes");
        }

        if (GC.GetAllocatedBytesForCurrentThread() > allocationLimit || Environment.TickCount64 > deadlineMs)
        {
            throw new FormatException($"it is too complex to process within {MaxAllocatedMiB} MiB and {MaxSeconds} seconds");
        }
    }
}
