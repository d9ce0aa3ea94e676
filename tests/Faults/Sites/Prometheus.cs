using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace ActorBroker.FaultHarness;

/// <summary>A real Prometheus that scrapes the nodes every second, and evaluates the shipped alerts. It ends with the row.</summary>
internal static partial class Prometheus
{
    private const string Address = "127.0.0.1:9090";

    private static readonly HttpClient Http = new(new SocketsHttpHandler { UseProxy = false });

    /// <param name="isFast">Whether each minute of the rules' waits and ranges lasts half a second, but at least three seconds.</param>
    public static void Start(string directory, IEnumerable<string> targets, bool isFast)
    {
        var rules = File.ReadAllText("deploy/prometheus/alerts.yml");
        Directory.CreateDirectory(directory);
        rules = isFast ? string.Join("\n\n", rules.Split("\n\n").Select(ShortenRule)) : rules;
        File.WriteAllText(Path.Combine(directory, "alerts.yml"), rules);
        File.WriteAllText(Path.Combine(directory, "prometheus.yml"), $$"""
            global: { scrape_interval: 1s, evaluation_interval: 1s }
            rule_files: [alerts.yml]
            scrape_configs: [{ job_name: kafka, static_configs: [{ targets: ["{{string.Join("\", \"", targets)}}"] }] }]
            """);
        const string Command = $"prometheus --config.file=prometheus.yml --storage.tsdb.path=data --web.listen-address={Address}";
        var start = new ProcessStartInfo("sh", ["-c", $"exec {Command} >prometheus.log 2>&1"]) { WorkingDirectory = directory };
        Process.Start(start)!.Dispose();
    }

    /// <exception cref="IOException">Prometheus does not respond yet.</exception>
    public static List<string> ListFiring()
    {
        try
        {
            using var response = Http.Send(new(HttpMethod.Get, $"http://{Address}/api/v1/alerts"));
            return
            [
                .. JsonNode.Parse(response.EnsureSuccessStatusCode().Content.ReadAsStream())!["data"]!["alerts"]!.AsArray()
                    .Where(static alert => $"{alert!["state"]}" == "firing").Select(static alert => $"{alert!["labels"]!["alertname"]}"),
            ];
        }
        catch (HttpRequestException error)
        {
            throw new IOException($"Prometheus does not respond: {error.Message}", error);
        }
    }

    /// <summary>A quantile covers up to two real minutes, so its rule keeps its wait.</summary>
    private static string ShortenRule(string rule) => rule.Contains("quantile=") ? rule : Duration().Replace(rule, Shorten);

    /// <summary>Only the step of a subquery is given in seconds.</summary>
    private static string Shorten(Match duration)
    {
        var count = int.Parse(duration.Value[..^1], CultureInfo.InvariantCulture);
        return duration.Value[^1] == 's' ? "1s" : $"{Math.Max(3, count * (duration.Value[^1] == 'h' ? 60 : 1) / 2)}s";
    }

    [GeneratedRegex(@"(?<=for: |\[|m:)\d+[smh]\b")]
    private static partial Regex Duration();
}
