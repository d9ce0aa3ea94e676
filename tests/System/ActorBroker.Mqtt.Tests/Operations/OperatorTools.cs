using System.Net.Http.Json;
using System.Text;
using System.Text.Json.Nodes;
using ActorBroker.Cli;

namespace ActorBroker.Mqtt.Tests.Operations;

/// <summary>Runs commands and calls the console's API of a cluster.</summary>
internal static class OperatorTools
{
    /// <summary>Returns the standard output and error of a command, and checks its exit code unless that is null.</summary>
    public static async Task<string> RunAsync(this MqttCluster cluster, string line, int? exitCode = 0)
    {
        using StringWriter output = new(), error = new();
        var context = new CommandContext(static () => Stream.Null, output, error, false, false);
        string[] url = line.StartsWith("mqtt", StringComparison.Ordinal) ? ["--http-url", $"{cluster.Kafka.Nodes[0].HttpAddress}"] : [];
        var actual = await CommandLine.RunAsync([.. line.Split(' '), .. url, "--bootstrap-server", cluster.Kafka.BootstrapServers], context)
            .WaitAsync(Eventually.Deadline);
        Assert.True(actual == (exitCode ?? actual), $"{line} exited with {actual}:\n{output}{error}");
        return $"{output}{error}";
    }

    /// <summary>Posts a body, or sends a GET request without one.</summary>
    /// <param name="user">A user with the password <see cref="MqttClusters.Password"/>.</param>
    public static async Task<(int Status, JsonNode Json)> CallAsync(
        this MqttCluster cluster, string path, object? body = null, string? user = null)
    {
        using var client = new HttpClient { BaseAddress = new(cluster.Kafka.Nodes[0].HttpAddress, "api/v1/") };
        if (user is not null)
        {
            client.DefaultRequestHeaders.Authorization =
                new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{MqttClusters.Password}")));
        }
        else if (body is not null)
        {
            client.DefaultRequestHeaders.Add("X-CSRF-Token", $"{(await client.GetFromJsonAsync<JsonNode>("session"))!["csrf"]}");
        }

        using var response = body is null ? await client.GetAsync(path) : await client.PostAsJsonAsync(path, body);
        return ((int)response.StatusCode, (await response.Content.ReadFromJsonAsync<JsonNode>())!);
    }

    /// <summary>Repeats a GET request until its response has this number of matches.</summary>
    public static async Task<JsonNode> ExpectMatchesAsync(
        this MqttCluster cluster, string path, int count, Func<JsonNode, bool>? and = null)
    {
        JsonNode last = new JsonObject();
        await Eventually.Holds(
            async () => (int?)(last = (await cluster.CallAsync(path)).Json)["matches"] == count && and?.Invoke(last) != false,
            details: () => $"{path}: {last}");
        return last;
    }
}
