using ActorBroker.Connect;
using ActorBroker.Connectors.Datagen.Generators;

namespace ActorBroker.Connectors.Datagen;

/// <summary>What a task stores to continue its sequence of records. See docs/formats/connect-offsets.md.</summary>
internal sealed class DatagenPosition(int task, GenerationState state, IReadOnlyList<IterationCounter> counters)
{
    private const string TaskId = "task.id";
    private const string Generation = "task.generation";
    private const string Iteration = "current.iteration";
    private const string Seed = "random.seed";
    private const string CounterPrefix = "iteration.";

    private readonly ConnectHeader taskHeader = Header(TaskId, task);
    private long generation;

    public IReadOnlyDictionary<string, object?> Partition { get; } = new Dictionary<string, object?> { [TaskId] = (long)task };

    /// <summary>Gets the number of records that the task has generated in all its runs.</summary>
    public long Records { get; private set; }

    /// <exception cref="ArgumentException">No task could resume at the position.</exception>
    public static void Check(SourcePosition position)
    {
        if (position.Partition.Count != 1 || position.Partition.GetValueOrDefault(TaskId) is not (long and >= 0))
        {
            throw new ArgumentException($$"""A partition must be like {"{{TaskId}}": 0}.""");
        }

        var offset = position.Offset!;
        if (!offset.ContainsKey(Iteration)
            || !offset.All(static member => member.Value is long value && (value >= 0 || member.Key == Seed)))
        {
            throw new ArgumentException($"An offset needs {Iteration}. Its members must be integers, and only {Seed} can be negative.");
        }
    }

    /// <param name="offset">The stored offset, or null at the first start.</param>
    /// <param name="connectorSeed">The seed from which each task derives its own, unless the offset has one.</param>
    public void Restore(IReadOnlyDictionary<string, object?>? offset, long connectorSeed)
    {
        if (offset is not null)
        {
            Check(new(Partition, offset));
        }

        (generation, Records) = (Stored(Generation) ?? 0, Stored(Iteration) ?? 0);
        state.Random.State = Stored(Seed) ?? SeededRandom.Derive(connectorSeed, task);
        foreach (var counter in counters)
        {
            counter.Count = Stored(CounterPrefix + counter.Path) ?? Records;
        }

        long? Stored(string name) => offset?.GetValueOrDefault(name) as long?;
    }

    /// <summary>Counts a record, and returns its headers.</summary>
    public ConnectHeader[] Advance() => [Header(Generation, generation), taskHeader, Header(Iteration, Records++)];

    public SourcePosition Save()
    {
        var offset = new Dictionary<string, object?> { [Generation] = generation + 1, [Iteration] = Records, [Seed] = state.Random.State };

        // A counter in an array or a union does not advance once for each record.
        foreach (var counter in counters.Where(counter => counter.Count != Records))
        {
            offset[CounterPrefix + counter.Path] = counter.Count;
        }

        return new(Partition, offset);
    }

    private static ConnectHeader Header(string name, long value) => new(name, new(ConnectSchema.Int64, value));
}
