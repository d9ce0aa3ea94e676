namespace ActorBroker.FaultHarness;

internal enum JobKind
{
    Quick,
    Slow,

    /// <summary>It succeeds at the second attempt.</summary>
    Flaky,

    /// <summary>It fails at every attempt.</summary>
    Poison,

    /// <summary>It cannot be deserialized.</summary>
    Malformed,
}

/// <summary>A record's value. The numbers of a key ascend.</summary>
internal sealed record Job(int Key, int Number, JobKind Kind)
{
    public bool IsDeadLetter => Kind is JobKind.Poison or JobKind.Malformed;

    public static Job Parse(string text) => text.Split('/') is [var key, var number, var kind]
        ? new Job(int.Parse(key), int.Parse(number), Enum.Parse<JobKind>(kind))
        : throw new FormatException(text);

    public override string ToString() => $"{Key}/{Number}/{Kind}";
}

/// <summary>A job's successful or last attempt. The times are from the monotonic clock, which all processes share.</summary>
internal sealed record JournalEntry(Job Job, long Start, long End)
{
    public static JournalEntry Parse(string line) => line.Split(' ') is [var job, var start, var end]
        ? new JournalEntry(Job.Parse(job), long.Parse(start), long.Parse(end))
        : throw new FormatException(line);

    public override string ToString() => $"{Job} {Start} {End}\n";
}
