namespace ActorBroker.Coordination.Tests;

/// <summary>What classes of Apache Kafka answer, in files beside the tests: a case in each line but those that begin with '#'.</summary>
internal static class KafkaAnswers
{
    public static List<string[]> Read(string name)
    {
        using var stream = typeof(KafkaAnswers).Assembly.GetManifestResourceStream(name) ?? throw new InvalidOperationException($"No file {name}.");
        using var reader = new StreamReader(stream);
        return [.. reader.ReadToEnd().Split('\n', StringSplitOptions.RemoveEmptyEntries).Where(static line => line[0] != '#').Select(static line => line.Split(" | "))];
    }
}
