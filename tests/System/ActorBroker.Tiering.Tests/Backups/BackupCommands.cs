using System.Text.Json;
using ActorBroker.Cli;
using ActorBroker.Client;
using ActorBroker.Testing;

namespace ActorBroker.Tiering.Tests.Backups;

/// <summary>The commands of an operator whose backups are in one store.</summary>
/// <param name="s3">The settings under <c>backup.s3</c> or <c>backup.azure</c>.</param>
internal sealed class BackupCommands(string store, params (string Name, string Value)[] s3)
{
    public string Store => store;

    private string Provider => store.Split(':')[0];

    public static async Task ProduceAsync(TestKafka kafka, string topic, params string[] values)
    {
        await kafka.Admin.CreateTopicsAsync([new NewTopic(topic, 1, (short)kafka.Nodes.Count)]);
        await using var producer = new KafkaProducer(new() { BootstrapServers = kafka.BootstrapServers });
        foreach (var value in values)
        {
            await producer.ProduceAsync(new(topic, null, value));
        }
    }

    public static async Task<string[]> ValuesAsync(TestKafka kafka, string topic) =>
        [.. (await kafka.RecordsAsync(topic)).Select(static record => record.ValueText!)];

    /// <summary>Returns the standard output, or everything that a failed command has printed.</summary>
    public static async Task<string> RunAsync(IEnumerable<string> arguments, int? exitCode)
    {
        using var output = new StringWriter();
        using var error = new StringWriter();
        var actual = await CommandLine.RunAsync([.. arguments], new CommandContext(static () => Stream.Null, output, error, false, false))
            .WaitAsync(Eventually.Deadline);
        Assert.True(actual == (exitCode ?? actual), $"The command exited with {actual}:\n{output}{error}");
        return exitCode == 0 ? $"{output}" : $"{output}{error}";
    }

    public static Task<string> DoctorAsync(TestKafka kafka) => RunAsync(["doctor", "--bootstrap-server", kafka.BootstrapServers], null);

    public TestKafkaOptions Schedule(TestKafkaOptions options, string interval = "100ms")
    {
        Array.ForEach(s3, setting => options.Config($"backup.{Provider}.{setting.Name}", setting.Value));
        return options.Config("backup.store", store).Config("backup.interval", interval);
    }

    public async Task<JsonElement> SucceedAsync(string line, TestKafka? kafka = null) =>
        JsonElement.Parse(await RunAsync([.. Arguments(line, kafka), "--json"], 0));

    public Task<string> FailAsync(string line, TestKafka? kafka = null, int exitCode = 1) => RunAsync(Arguments(line, kafka), exitCode);

    /// <summary>Runs a backup and returns its point.</summary>
    public async Task<string> BackUpAsync(TestKafka kafka, string options = "") =>
        (await SucceedAsync($"backup {options}", kafka)).GetProperty("point").GetString()!;

    public async Task<List<(string Id, string Series, DateTimeOffset StartedAt)>> ListAsync() =>
    [
        .. (await SucceedAsync("backup --list")).GetProperty("points").EnumerateArray().Select(static point => (
            point.GetProperty("point").GetString()!, point.GetProperty("series").GetString()!,
            point.GetProperty("startedAt").GetDateTimeOffset())),
    ];

    /// <summary>Waits for a scheduled point that has everything that was written before the call.</summary>
    public async Task WhenBackedUpAsync()
    {
        var now = DateTimeOffset.UtcNow;
        await Eventually.Holds(async () =>
        {
            // A directory lists a point while it is still being written, so the first match may be incomplete.
            var points = await ListAsync();
            return points.Count(point => point.StartedAt > now) >= 2;
        });
    }

    private List<string> Arguments(string line, TestKafka? kafka) =>
    [
        .. line.Split(' ', StringSplitOptions.RemoveEmptyEntries), "--store", store,
        .. s3.SelectMany(setting => new[] { $"--{Provider}", $"{setting.Name}={setting.Value}" }),
        .. kafka is null ? [] : new[] { "--bootstrap-server", kafka.BootstrapServers },
    ];
}
