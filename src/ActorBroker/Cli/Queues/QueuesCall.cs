using System.CommandLine;
using System.Text.Json.Nodes;
using ActorBroker.Cli.Options;

namespace ActorBroker.Cli.Queues;

/// <summary>One run of <c>queues</c>.</summary>
/// <param name="ChosenHost">The value of <c>--vhost</c>.</param>
internal sealed record QueuesCall(
    CommandContext Context, ManagementClient Client, ParseResult Parsed, QueuePrinter Print, string? ChosenHost,
    CancellationToken Cancellation)
{
    public string VirtualHost => ChosenHost ?? "/";

    /// <summary>Returns the path of a list in the chosen virtual host, or in all.</summary>
    public string Scoped(string list) => ChosenHost is null ? list : ManagementClient.PathOf(list, ChosenHost);

    public string Required(Option<string?> option) => CommonOptions.Required(Parsed, option);

    public Task<T> GetAsync<T>(string path)
        where T : JsonNode => Client.GetAsync<T>(path, Cancellation);

    public Task<ManagementResponse> SendAsync(HttpMethod method, string path, JsonNode? body = null) =>
        Client.SendAsync(method, path, body, Cancellation);

    /// <summary>Posts long work, and shows its progress on standard error.</summary>
    public async Task<JsonObject> FollowAsync(string path, JsonNode body, string unit)
    {
        try
        {
            return await Client.FollowAsync(path, body, (done, total) => Context.Progress($"{done} of {total} {unit}"), Cancellation);
        }
        finally
        {
            Context.EndProgress();
        }
    }

    public void Report(string name, string message) => Print.Lines(new { Name = name, Message = message }, message);
}
