using System.Text;
using System.Text.Json.Nodes;
using ActorBroker.Cli;
using ActorBroker.Testing;

namespace ActorBroker.Mirroring.Tests.Cli;

/// <summary>Runs commands against a cluster and checks their exit codes.</summary>
/// <param name="Typed">The reply to a prompt; null for a non-interactive run.</param>
internal sealed record LinksShell(TestKafka Cluster, string? Typed = null)
{
    /// <summary>Returns the standard output and error of <c>links --link east</c> with further arguments.</summary>
    public async Task<string> LinksAsync(string arguments, int exitCode = 0)
    {
        var (output, error) = await RunAsync($"links --link {LinkedClusters.Link} {arguments}", exitCode);
        return output + error;
    }

    public async Task<JsonNode> JsonAsync(string arguments, int exitCode = 0) =>
        JsonNode.Parse((await RunAsync($"links --link {LinkedClusters.Link} --json {arguments}", exitCode)).Out)!;

    public async Task<(string Out, string Error)> RunAsync(string line, int? exitCode = 0)
    {
        using StringWriter output = new(), error = new();
        using var input = new MemoryStream(Encoding.UTF8.GetBytes(Typed ?? ""));
        var context = new CommandContext(() => input, output, error, false, Typed is not null);
        var actual = await CommandLine.RunAsync([.. line.Split(' '), "--bootstrap-server", Cluster.BootstrapServers], context)
            .WaitAsync(Eventually.Deadline);
        Assert.True(actual == (exitCode ?? actual), $"{line} exited with {actual}:\n{output}{error}");
        return (output.ToString(), error.ToString());
    }
}
