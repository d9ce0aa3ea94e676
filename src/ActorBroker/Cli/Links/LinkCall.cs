using System.Text.RegularExpressions;
using ActorBroker.Client;
using ActorBroker.Protocol;

namespace ActorBroker.Cli.Links;

/// <summary>One run of <c>links</c>: the connection, the selected link and topics, and the output.</summary>
internal sealed record LinkCall(
    CommandContext Context, ClusterLinkAdmin Admin, ClusterLinkRequest Request, bool AsJson, CancellationToken Cancellation)
{
    public string Link => Request.Link ?? throw CommandException.Usage("--link is required.");

    public LinkPrinter Print => new(Context, AsJson);

    /// <summary>Gets the printer for a preview before a prompt, which stays out of the standard output.</summary>
    public LinkPrinter Prompt => new(Context with { Out = Context.Error }, asJson: false);

    public Task<ClusterLinkResult> ChangeAsync(ClusterLinkAction action, ClusterLinkRequest request) =>
        Admin.ChangeAsync(action, request, Cancellation);

    /// <summary>Describes the selected links, with only the selected topics.</summary>
    public async Task<List<ClusterLinkDescription>> DescribeAsync()
    {
        var selected = new Regex($@"\A(?:{Request.Topics ?? ".*"})\z", RegexOptions.CultureInvariant);
        var links = await Admin.DescribeAsync(Request.Link, Cancellation);
        return [.. links.Select(link => link with { Topics = [.. link.Topics.Where(topic => selected.IsMatch(topic.Name))] })];
    }
}
