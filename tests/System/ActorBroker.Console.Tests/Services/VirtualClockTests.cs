using System.Net.Http.Json;

namespace ActorBroker.Console.Tests.Services;

/// <summary>The test cluster's clock drives the services.</summary>
public sealed class VirtualClockTests
{
    [Fact]
    public async Task A_console_session_expires()
    {
        await using var kafka = await SampleService.StartClusterAsync(static options => options.User("admin", "a"));
        using var browser = new ScriptClient(kafka.Nodes[0].HttpAddress);
        var session = await browser.GetFromJsonAsync<SessionToken>("/api/v1/session");
        browser.DefaultRequestHeaders.Add("X-CSRF-Token", session!.Csrf);
        Assert.StartsWith("200 ", await browser.CallAsync("POST", "/api/v1/session", """{"user":"admin","password":"a"}"""));

        kafka.Advance(TimeSpan.FromMinutes(30));
        Assert.StartsWith("200 ", await browser.CallAsync("GET", "/sample/caller"));
        kafka.Advance(TimeSpan.FromMinutes(61));
        Assert.StartsWith("401 ", await browser.CallAsync("GET", "/sample/caller"));
    }

    [Fact]
    public async Task A_restarted_service_is_reported_until_it_has_been_stable()
    {
        await using var kafka = await SampleService.StartClusterAsync(static _ => { });
        using var client = new ScriptClient(kafka.Nodes[0].HttpAddress);
        await client.CallAsync("POST", "/sample/fail");
        await Eventually.Holds(() => kafka.Nodes[0].ServiceProblems is [var problem] && problem.Contains("was restarted"));

        kafka.Advance(TimeSpan.FromMinutes(1));

        Assert.Empty(kafka.Nodes[0].ServiceProblems);
        Assert.StartsWith("200 ", await client.CallAsync("GET", "/health/services"));
    }

    [Fact]
    public async Task An_idle_rest_consumer_is_deleted()
    {
        await using var kafka = await SampleService.StartClusterAsync(static options => options.Config("rest.consumer-idle-timeout", "1h"));
        using var client = new ScriptClient(kafka.Nodes[0].HttpAddress);
        Assert.StartsWith("200 ", await client.CallAsync("POST", "/rest/consumers/readers", """{"name":"one"}"""));

        await Eventually.Holds(async () =>
        {
            kafka.Advance(TimeSpan.FromHours(2));
            await kafka.SettleAsync();
            return (await client.CallAsync("GET", "/rest/consumers/readers/instances/one/subscription")).StartsWith("404 ");
        });
    }

    [Fact]
    public async Task The_history_continues_after_a_jump()
    {
        var directory = Scratch.Create("history");
        await using (var kafka = await SampleService.StartClusterAsync(options => options.DataDirectory = directory.FullName))
        {
            using var client = new ScriptClient(kafka.Nodes[0].HttpAddress);
            kafka.Advance(TimeSpan.FromDays(2));

            await Eventually.Holds(async () =>
                (await client.GetFromJsonAsync<HistoryOf[]>("/api/v1/history?subject=cluster&minutes=15"))![0].Metrics.Values
                .Any(static values => values.Any(static value => value is not null)));
        }

        directory.Delete(recursive: true);
    }

    private sealed record HistoryOf(Dictionary<string, double?[]> Metrics);

    private sealed record SessionToken(string Csrf);
}
