using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.Azure.Hubs;

/// <summary>Stores the id of the topic that a consumer group first read under a hub's name.</summary>
/// <remarks>
/// Bookmarks are deleted with their topic, so the id is the metadata of an offset in the queues' state topic. Whatever shows a lag
/// recognizes that offset by <see cref="Model.Options.QueueServiceOptions.IsHubOrigin"/>.
/// </remarks>
internal sealed class HubOrigin(Hub hub, string consumerGroup)
{
    /// <summary>The offsets of a group without members expire unless they are committed again.</summary>
    private const int RenewalsInRetention = 10;

    private readonly ServiceContext context = hub.User.Context;
    private long dueMs = long.MinValue;

    private string Group => $"{context.Options.Queues.HubGroupPrefix}{consumerGroup}/{hub.Topic}";

    private TopicPartition Anchor => new(context.Options.Queues.Topic, 0);

    /// <summary>Returns the stored id, or the current one if there is none.</summary>
    public async Task<Guid> FindAsync(CancellationToken cancellation) =>
        await context.Self.Admin.ListGroupOffsetsAsync(Group, cancellation: cancellation).ConfigureAwait(false) is [var stored]
        && Guid.TryParseExact(stored.Metadata, "N", out var id)
            ? id
            : hub.TopicId;

    /// <summary>Stores the id if that is due. Calls must not overlap.</summary>
    public async Task RenewAsync()
    {
        // A standby must not create a topic that its link may have to mirror.
        if (context.Time.NowMs() < dueMs || context.Node.FindMirror(hub.Topic) is { IsReadOnly: true })
        {
            return;
        }

        await hub.User.Queues.Topology.Topic.CreateAsync(context.Stopping).ConfigureAwait(false);

        // An earlier topic's id must expire before the bookmarks in this one do, or it would void valid checkpoints.
        if (await FindAsync(context.Stopping).ConfigureAwait(false) == hub.TopicId)
        {
            var offsets = new Dictionary<TopicPartition, OffsetAndMetadata>
            {
                [Anchor] = new(hub.User.Queues.Topology.State.Position, Metadata: $"{hub.TopicId:N}"),
            };
            (await context.Self.Admin.AlterGroupOffsetsAsync(Group, offsets, context.Stopping).ConfigureAwait(false))[0].ThrowIfFailed();
        }

        dueMs = context.Time.NowMs() + (context.Options.Groups.OffsetsRetentionMs / RenewalsInRetention);
    }
}
