using ActorBroker.Model.Inventories;

namespace ActorBroker.Services.Runtime;

/// <summary>Decides whether a service must not work, because its state still belongs to another cluster or to a restore.</summary>
internal sealed class ServiceDormancy(string service, IServiceNode node)
{
    private volatile MirroredTopic? awaited;

    /// <summary>Gets the topics that the inventory lists by name as the service's state. The first is the main one.</summary>
    public string[] StateTopics { get; } =
        [.. Inventory.Of(node.Options).Objects.Where(one => one.Name == service).SelectMany(static one => one.StateTopics())];

    /// <summary>Gets or sets a switched state topic whose link must have no read-only topic left; null for none.</summary>
    public MirroredTopic? Awaited { get => awaited; set => awaited = value; }

    /// <summary>Gets the error for a request; null unless the service is dormant.</summary>
    public ServiceException? Error => FindCause() switch
    {
        null => null,
        { IsRestore: true } topic => Dormant(
            $"its topic {topic.Name} is being restored",
            "It starts when 'actorbroker restore' completes. Run the command again if it was interrupted, or add --abandon."),
        var topic => Dormant(
            $"this cluster is its standby: cluster link {topic.Link} still mirrors {topic.Name}",
            $"Use the source cluster, or run 'actorbroker links --link {topic.Link}' with --promote or --failover to start it here."),
    };

    public bool IsDormant => FindCause() is not null;

    public async Task WaitUntilAsync(bool isDormant, CancellationToken cancellation)
    {
        while (IsDormant != isDormant)
        {
            await node.NextTickAsync(cancellation).ConfigureAwait(false);
        }

        // Starting or stopping this service must not delay the ticks of the others.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
    }

    private MirroredTopic? FindCause() =>
        StateTopics.Select(node.FindMirror).FirstOrDefault(static mirror => mirror is { IsReadOnly: true })
        ?? (awaited is { LinkId: var link } ? node.Mirrors.FirstOrDefault(mirror => mirror.IsReadOnly && mirror.LinkId == link) : null);

    private ServiceException Dormant(string reason, string hint) =>
        new(503, "SERVICE_DORMANT", $"The {service} service is dormant, because {reason}.", hint);
}
