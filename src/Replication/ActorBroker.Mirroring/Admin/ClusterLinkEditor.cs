using ActorBroker.Metadata;
using ActorBroker.Mirroring.Following;
using ActorBroker.Mirroring.Switching;
using ActorBroker.Protocol;
using BrokerAddress = ActorBroker.Client.BrokerAddress;
using ClusterLinkResult = ActorBroker.Client.ClusterLinkResult;
using KafkaException = ActorBroker.Client.KafkaException;

namespace ActorBroker.Mirroring.Admin;

/// <summary>Creates, alters and deletes links.</summary>
internal sealed class ClusterLinkEditor(MirroringContext context, LinkFollowing following)
{
    /// <summary>Returns a link with the request's settings. It acts with the permissions of the operator who last configured it.</summary>
    public ClusterLink Edit(ClusterLink link, ClusterLinkCall call) => link with
    {
        Settings = ClusterLinkSettingsText.Apply(
            link.MapSecrets((value, purpose) => context.Keys.TryDecrypt(value, purpose) ?? value).Settings, call.Request.Settings),
        Owner = call.Caller.Principal,
        OwnerHost = call.Caller.Address.ToString(),
        OwnerGroups = call.Caller.Groups.Text,
    };

    public async Task<ClusterLinkResult> CreateAsync(ClusterLinkCall call)
    {
        var link = Edit(new ClusterLink(Guid.NewGuid(), call.Name, ClusterLinkSettingsText.Defaults, ""), call);
        await context.ApplyAsync(new CreateClusterLink(link) { ValidateOnly = true }, call.Cancellation).ConfigureAwait(false);
        using var source = new SourceProbe(context, link);
        link = await PinSourceAsync(link, source, call.Cancellation).ConfigureAwait(false);
        var preview = await PreviewAsync(link, source, call.Cancellation).ConfigureAwait(false);
        await context.ApplyAsync(new CreateClusterLink(link) { ValidateOnly = call.Request.DryRun }, call.Cancellation)
            .ConfigureAwait(false);
        return preview;
    }

    public async Task<ClusterLinkResult> AlterAsync(ClusterLinkCall call)
    {
        var link = Edit(call.LinkIn(context.Cluster.Image), call);
        await context.ApplyAsync(new AlterClusterLink(link) { ValidateOnly = true }, call.Cancellation).ConfigureAwait(false);
        using var source = new SourceProbe(context, link);
        await PinSourceAsync(link, source, call.Cancellation).ConfigureAwait(false);
        var preview = await PreviewAsync(link, source, call.Cancellation).ConfigureAwait(false);
        if (!call.Request.DryRun)
        {
            await context.ApplyAsync(new AlterClusterLink(link), call.Cancellation).ConfigureAwait(false);
            var restarts = MirrorView.AllOf(context.Cluster.Image, link).Where(static topic => topic.Mirror.AcceptsMirrorAppends)
                .Select(RestartAfterClusterChange).Where(static change => !change.Partitions.IsEmpty);
            await context.ApplyAsync(link, restarts, call.Cancellation).ConfigureAwait(false);
        }

        return preview;
    }

    public async Task<ClusterLinkResult> DeleteAsync(ClusterLinkCall call)
    {
        var image = context.Cluster.Image;
        var link = call.LinkIn(image);
        await context.ApplyAsync(new DeleteClusterLink(link.Id) { ValidateOnly = call.Request.DryRun }, call.Cancellation)
            .ConfigureAwait(false);
        return new([.. MirrorView.AllOf(image, link).Select(static topic => topic.Name)], [], [], []);
    }

    /// <summary>Returns the link with the source's cluster id. The source must be another cluster, and the same as before.</summary>
    public async Task<ClusterLink> PinSourceAsync(ClusterLink link, SourceProbe source, CancellationToken cancellation)
    {
        var (id, _, brokers) = await source.QueryAsync(source.Admin.DescribeClusterAsync, cancellation).ConfigureAwait(false);
        var problem = string.IsNullOrEmpty(id) ? "reports no cluster id. A source must be Apache Kafka 2.1 or later, or ActorBroker"
            : id == context.Cluster.ClusterId && brokers.Any(IsLocal) ? "is this cluster. Set --source to the other cluster"
            : link.SourceClusterId.Length > 0 && id != link.SourceClusterId
                ? $"is cluster {id}, but link '{link.Name}' mirrors cluster {link.SourceClusterId}. Create a new link for another cluster"
            : null;
        return problem is null
            ? link with { SourceClusterId = id! }
            : throw new KafkaException(ErrorCode.InvalidConfig, $"The source {link.Settings.Source} {problem}.");
    }

    private static MirrorChange RestartAfterClusterChange(MirrorView topic) => topic.MoveTo(topic.State) with
    {
        Partitions =
        [
            .. topic.Mirror.Partitions.Where(static entry => entry.Value.StopReason == MirrorStopReason.ClusterChanged)
                .Select(static entry => new MirrorPartitionChange(entry.Key, entry.Value, entry.Value.Resumed())),
        ],
    };

    // Equal ids prove nothing: two clusters that were founded with the same voters have the same id.
    private bool IsLocal(BrokerAddress address) => context.Cluster.Image.Brokers.Values.SelectMany(static broker => broker.Endpoints)
        .Any(endpoint => endpoint.Host == address.Host && endpoint.Port == address.Port);

    private async Task<ClusterLinkResult> PreviewAsync(ClusterLink link, SourceProbe source, CancellationToken cancellation)
    {
        var plan = await source.QueryAsync(token => following.PreviewAsync(link, token), cancellation).ConfigureAwait(false);
        var (created, warnings, scope) = (plan.Create, plan.Warnings, plan.Scope!);
        var existing = MirrorView.AllOf(context.Cluster.Image, link).FindAll(static topic => topic.Mirror.IsReadOnly);
        var names = existing.Select(static topic => topic.Name).Union(created.Select(static mirror => mirror.Topic.Name));
        var sources = existing.Select(static topic => topic.Mirror.SourceName).Concat(created.Select(static mirror => mirror.SourceName));
        if (!sources.Any(scope.MatchesPattern) && warnings.Count == 0 && !link.IsSwitched)
        {
            warnings.Add($"No source topic matches '{link.Settings.Topics}' yet, or the link's user may not describe it. "
                + "The pattern is a regular expression for whole names, such as 'orders.*|payments'.");
        }

        if (existing.FindAll(topic => scope.LocalNameOf(topic.Mirror.SourceName) is null) is [var first, ..] excluded)
        {
            warnings.Add(
                $"{excluded.Count} mirror(s), such as '{first.Name}', no longer match, but continue until you switch or delete them.");
        }

        if (link.Settings.SyncAcls)
        {
            warnings.Add("The link copies no users, and no ACLs on the cluster resource. Create those on this cluster before a switch.");
        }

        if (link.IsSwitched)
        {
            warnings.Add($"Link '{link.Name}' was switched and mirrors no new topics. Create another link for them.");
        }

        return new([.. names.Order(StringComparer.Ordinal)], [], [], [.. warnings, .. plan.Hints]);
    }
}
