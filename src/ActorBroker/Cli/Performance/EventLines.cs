namespace ActorBroker.Cli.Performance;

/// <summary>Writes what happens as lines of JSON, in the form of kafka-verifiable-producer and kafka-verifiable-consumer. Any thread.</summary>
internal sealed class EventLines(CommandContext context)
{
    private readonly Lock gate = new();

    public void Write(string name, params ReadOnlySpan<(string Key, object? Value)> details)
    {
        var line = new Dictionary<string, object?> { ["timestamp"] = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), ["name"] = name };
        foreach (var (key, value) in details)
        {
            line[key] = value;
        }

        lock (gate)
        {
            context.JsonLine(line);
            context.Out.Flush();
        }
    }
}
