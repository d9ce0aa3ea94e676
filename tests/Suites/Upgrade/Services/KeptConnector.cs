namespace ActorBroker.Upgrade.Services;

/// <summary>A source connector that follows a file. If its offset were lost, it would repeat the earlier lines.</summary>
internal sealed class KeptConnector(ServiceClient client, string allowedDirectory) : IKeptService
{
    private const string Topic = "lines";
    private const string FileName = "lines.txt";
    private const string Route = "/connect/connectors/reader";

    public string Name => "connector";

    public async Task CreateAsync()
    {
        await client.CreateTopicAsync(Topic);
        await client.SendAsync(HttpMethod.Put, $"{Route}/config", new Dictionary<string, string>
        {
            ["connector.class"] = "FileStreamSource",
            ["file"] = FileName,
            ["topic"] = Topic,
            ["value.converter"] = "org.apache.kafka.connect.storage.StringConverter",
        });
    }

    public Task WriteAsync(int round) =>
        File.AppendAllLinesAsync(Path.Combine(allowedDirectory, FileName), ServiceClient.InputOf(round).Select(static line => line.Value));

    public async Task<IEnumerable<string>> ReadAsync() =>
    [
        .. (await client.GetAsync($"{Route}/status"))["tasks"]!.AsArray().Select(static task => $"task {task!["state"]}"),
        .. (await client.GetAsync($"{Route}/offsets"))["offsets"]!.AsArray()
            .Select(static entry => $"{entry!["partition"]!["filename"]} at {entry["offset"]!["position"]}"),
        .. (await client.ConsumeAsync(Topic)).Select(static record => $"line {record.ValueText}"),
    ];

    public IEnumerable<string> Expect(int rounds) =>
    [
        "task RUNNING",
        $"{FileName} at {ServiceClient.InputUpTo(rounds).Sum(static line => line.Value.Length + 1)}",
        .. ServiceClient.InputUpTo(rounds).Select(static line => $"line {line.Value}"),
    ];
}
