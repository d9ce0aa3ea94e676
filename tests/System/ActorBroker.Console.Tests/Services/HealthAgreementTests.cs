using System.Diagnostics;
using System.Text.Json.Nodes;
using ActorBroker.Client;

namespace ActorBroker.Console.Tests.Services;

/// <summary>The console's overview and <c>doctor</c> report the same findings.</summary>
public sealed class HealthAgreementTests
{
    [Fact]
    public async Task Both_report_a_failed_connector_and_a_failed_service()
    {
        var entry = SampleService.Entry with { Create = static _ => new SampleService(static () => throw new IOException("no start")) };
        await using var kafka = await SampleService.StartClusterAsync(
            static options => options.Topic("states").Config("connect.status-topic", "states"), entry);
        using var client = new ScriptClient(kafka.Nodes[0].HttpAddress);
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = kafka.BootstrapServers });
        await producer.ProduceAsync(new ProducerRecord("states", "status-task-archive-0", """{"state":"FAILED","trace":"not JSON"}"""));
        Assert.StartsWith("503 ", await client.CallAsync("GET", "/sample/caller"));

        using var doctor = Process.Start(new ProcessStartInfo(
            Path.Combine(AppContext.BaseDirectory, "actorbroker"), ["doctor", "--json", "--bootstrap-server", kafka.BootstrapServers])
        {
            RedirectStandardOutput = true,
        })!;

        Assert.True(NamesBoth(JsonNode.Parse(await doctor.StandardOutput.ReadToEndAsync())));
        await Eventually.Holds(async () =>
        {
            var problems = JsonNode.Parse(await client.GetStringAsync("/api/v1/overview"))!["problems"];
            kafka.Advance(TimeSpan.FromMinutes(1)); // A check that timed out is repeated only after a while.
            return NamesBoth(problems);
        });

        static bool NamesBoth(JsonNode? findings) =>
            $"{findings}" is var text && text.Contains("0 of connector archive has failed: not JSON") && text.Contains("sample service");
    }
}
