using System.Diagnostics;
using System.Text.Json;

/// <summary>What the .NET clients share, as ../checks.py for those in Python: the records that every client writes and expects, and how a check is reported.</summary>
internal static class Checks
{
    public static string Key(int i) => $"key-{i}";

    public static string Value(int i) => $"value-{i}-" + string.Concat(Enumerable.Repeat("abcdefghij", i % 20));

    /// <summary>What <c>INTEROP_SECURITY</c> says of connections; null where they are plain.</summary>
    public static JsonElement? Security { get; } =
        Environment.GetEnvironmentVariable("INTEROP_SECURITY") is { Length: > 0 } path ? JsonDocument.Parse(File.ReadAllText(path)).RootElement : null;

    /// <summary>The settings with which librdkafka connects.</summary>
    public static Dictionary<string, string> Connect() => new(Security?.GetProperty("librdkafka").Deserialize<Dictionary<string, string>>() ?? [])
    {
        ["bootstrap.servers"] = Environment.GetEnvironmentVariable("INTEROP_BOOTSTRAP")!,
    };

    /// <summary>Runs one check and prints its line.</summary>
    public static async Task RunAsync(string name, Func<Task> action)
    {
        var clock = Stopwatch.StartNew();
        var (result, detail) = ("passed", "");
        try
        {
            await action();
        }
#pragma warning disable CA1031 // whatever goes wrong is the check's result
        catch (Exception error)
#pragma warning restore CA1031
        {
            Console.Error.WriteLine(error);
            (result, detail) = ("failed", $"{error.GetType().Name}: {error.Message}");
        }

        Console.WriteLine(JsonSerializer.Serialize(new { check = name, result, detail, seconds = Math.Round(clock.Elapsed.TotalSeconds, 2) }));
    }
}
