using ActorBroker.Client;

namespace ActorBroker.Cli.Performance;

/// <summary>Writes what happens as lines of JSON, in the form of kafka-verifiable-producer and kafka-verifiable-consumer. Any thread.</summary>
internal sealed class EventLines(CommandContext context)
{
    private readonly Lock gate = new();
    private bool isComplete;

    /// <summary>Writes the last event. Events of a consumer that is still closing are dropped.</summary>
    public void Complete()
    {
        lock (gate)
        {
            Write("shutdown_complete");
            isComplete = true;
        }
    }

    public void WriteRecord(ConsumeResult record) => Write(
        "record_data", ("key", record.KeyText), ("value", record.ValueText), ("topic", record.Partition.Topic),
        ("partition", record.Partition.Partition), ("offset", record.Offset));

    public void Write(string name, params ReadOnlySpan<(string Key, object? Value)> details)
    {
        var line = new Dictionary<string, object?> { ["timestamp"] = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), ["name"] = name };
        foreach (var (key, value) in details)
        {
            line[key] = value;
        }

        lock (gate)
        {
            if (!isComplete)
            {
                context.JsonLine(line);
                context.Out.Flush();
            }
        }
    }
}
