using System.Text.RegularExpressions;
using ActorBroker.Metadata;
using ActorBroker.Mirroring.Switching;
using ActorBroker.Model.Services;
using ActorBroker.Protocol;
using ClusterLinkRequest = ActorBroker.Client.ClusterLinkRequest;
using KafkaException = ActorBroker.Client.KafkaException;

namespace ActorBroker.Mirroring.Admin;

/// <summary>An operator's request and permissions.</summary>
internal sealed record ClusterLinkCall(
    ClusterLinkRequest Request, CallerIdentity Caller, Func<AclOperation, string, bool> Allows, CancellationToken Cancellation)
{
    public string Name => Request.Link ?? throw Rejected("The request does not name a link.");

    public bool IsForWholeLink => Request.Topics is null;

    public static KafkaException Rejected(string message) => new(ErrorCode.InvalidRequest, message);

    public ClusterLink LinkIn(ClusterImage image) => image.FindClusterLink(Name) ?? throw new KafkaException(
        ErrorCode.ResourceNotFound, $"Cluster link '{Name}' does not exist. 'actorbroker links --list' shows the links.");

    public List<MirrorView> TopicsIn(ClusterImage image) => Select(MirrorView.AllOf(image, LinkIn(image)), static topic => topic.Name);

    /// <summary>Returns the topics that the request applies to. A pattern that matches nothing is an error.</summary>
    public List<T> Select<T>(IEnumerable<T> topics, Func<T, string> nameOf)
    {
        if (Request.Topics is not { } pattern)
        {
            return [.. topics];
        }

        try
        {
            var regex = new Regex($@"\A(?:{pattern})\z", RegexOptions.CultureInvariant, TimeSpan.FromSeconds(1));
            return topics.Where(topic => regex.IsMatch(nameOf(topic))).ToList() is { Count: > 0 } selected
                ? selected
                : throw Rejected($"Cluster link '{Name}' has no topic that matches '{pattern}'.");
        }
        catch (Exception error) when (error is RegexParseException or RegexMatchTimeoutException)
        {
            throw Rejected($"The topic pattern '{pattern}' cannot be used: {error.Message}");
        }
    }

    public void Demand(AclOperation operation, string topic)
    {
        if (!Allows(operation, topic))
        {
            throw new KafkaException(ErrorCode.TopicAuthorizationFailed, $"{Caller.Principal} needs {operation} on topic '{topic}'.");
        }
    }
}
