using System.Diagnostics.CodeAnalysis;
using ActorBroker.Connect;
using Avro.IO;

namespace ActorBroker.Connectors.Datagen.Generators;

/// <summary>Writes one random value to the state's output, in Avro's binary encoding.</summary>
internal delegate void ValueGenerator(GenerationState state);

/// <summary>A task's random numbers, and the output and limits of the record that it is generating.</summary>
[SuppressMessage("Design", "CA1001", Justification = "A MemoryStream holds no resources.")]
internal sealed class GenerationState
{
    public const int MaxBytes = 4 << 20;
    public const int MaxValues = 100_000;

    private const int MaxSteps = 4 * MaxBytes;
    private const int StepsPerClockCheck = 4096;
    private const int HeapBytesPerValue = 40;

    private readonly MemoryStream buffer = new();
    private readonly TimeProvider time;
    private readonly int? timeoutMs;
    private long started;
    private int values;
    private int steps;

    public GenerationState(TimeProvider time, int? timeoutMs) => (this.time, this.timeoutMs, Output) = (time, timeoutMs, new(buffer));

    public SeededRandom Random { get; } = new();

    public BinaryEncoder Output { get; }

    /// <summary>Gets or sets how many of the enclosing records are inside a record of their own type.</summary>
    public int Recursion { get; set; }

    /// <summary>Gets whether the record has used half of a limit, so that it should get only the values that its schema requires.</summary>
    public bool IsLarge => values > MaxValues / 2 || buffer.Length > MaxBytes / 2;

    /// <summary>Gets roughly the memory that the last record occupies once it is decoded.</summary>
    public long EstimatedBytes => (2 * buffer.Length) + (values * HeapBytesPerValue);

    public void StartRecord()
    {
        buffer.SetLength(0);
        (started, values, steps, Recursion) = (time.GetTimestamp(), 0, 0, 0);
    }

    /// <summary>Returns the encoded record, which is valid until the next one starts.</summary>
    public ReadOnlyMemory<byte> FinishRecord()
    {
        CheckSize(0);
        CheckTime();
        return buffer.GetBuffer().AsMemory(0, (int)buffer.Length);
    }

    public void CountValue()
    {
        if (++values > MaxValues)
        {
            throw TooLarge($"{MaxValues} values");
        }

        CheckSize(0);
        CountStep();
    }

    /// <summary>Counts work that may produce no output, such as a repetition of an empty group.</summary>
    public void CountStep()
    {
        if (++steps % StepsPerClockCheck == 0)
        {
            CheckTime();
        }

        if (steps > MaxSteps)
        {
            throw TooLarge($"{MaxSteps} steps");
        }
    }

    public void CheckSize(long pendingBytes)
    {
        if (buffer.Length + pendingBytes > MaxBytes)
        {
            throw TooLarge($"{MaxBytes >> 20} MiB");
        }
    }

    private static ConnectDataException TooLarge(string limit) =>
        new($"A generated record exceeds {limit}. Reduce the lengths and repetitions in the schema.");

    private void CheckTime()
    {
        if (timeoutMs is { } limit && time.GetElapsedTime(started).TotalMilliseconds > limit)
        {
            throw new TimeoutException($"Generating a record took more than {limit} ms. Simplify the schema, or raise generate.timeout.");
        }
    }
}
