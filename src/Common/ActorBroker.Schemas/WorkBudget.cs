using System.Runtime.CompilerServices;

namespace ActorBroker.Schemas;

/// <summary>Bounds the memory, time and stack that one synchronous operation spends on untrusted input.</summary>
internal sealed class WorkBudget
{
    public const int MaxDepth = 64;
    public const int MaxOutputBytes = 16 * 1024 * 1024;

    private const int MaxAllocatedMiB = 256;
    private const int MaxSeconds = 5;
    private const int SampleIntervalMs = 20;

    private readonly long allocationLimit = GC.GetAllocatedBytesForCurrentThread() + (MaxAllocatedMiB * 1024L * 1024);
    private readonly SchemaRequestBudget? request = SchemaRequestBudget.Current;
    private long nextSampleMs = Environment.TickCount64 + SampleIntervalMs;
    private TimeSpan? deadline;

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
            throw new FormatException($"invalid {subject}: {SchemaJson.Excerpt(problem.Message.TrimEnd('.'), 1_000)}", problem);
        }
    }

    /// <summary>Checks the budget before each item.</summary>
    public IEnumerable<T> Each<T>(IEnumerable<T> items)
    {
        foreach (var item in items)
        {
            Check();
            yield return item;
        }
    }

    public void Check(int depth = 0, long outputBytes = 0)
    {
        if (!RuntimeHelpers.TryEnsureSufficientExecutionStack())
        {
            throw new FormatException("it is nested too deeply, counting references");
        }

        if (depth > MaxDepth)
        {
            throw new FormatException($"it is nested more than {MaxDepth} levels deep");
        }

        if (outputBytes > MaxOutputBytes)
        {
            throw new FormatException($"the result exceeds {MaxOutputBytes} bytes");
        }

        var nowMs = Environment.TickCount64;
        request?.Check(nowMs);
        if (GC.GetAllocatedBytesForCurrentThread() > allocationLimit || (nowMs >= nextSampleMs && IsOutOfTime(nowMs)))
        {
            throw new FormatException($"it is too complex to process within {MaxAllocatedMiB} MiB and {MaxSeconds} seconds");
        }
    }

    /// <summary>The CPU clock starts at the first sample, so that decoding a record needs no system call.</summary>
    private bool IsOutOfTime(long nowMs)
    {
        var used = ThreadWorkClock.Now;
        nextSampleMs = nowMs + SampleIntervalMs;
        deadline ??= used + TimeSpan.FromSeconds(MaxSeconds);
        return used > deadline;
    }
}
