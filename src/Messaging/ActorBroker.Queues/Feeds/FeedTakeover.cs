using ActorBroker.Client;
using ActorBroker.Services.Runtime.Standby;

namespace ActorBroker.Queues.Feeds;

/// <summary>Moves feeds back after a failover, in which a link may have copied a position but not the messages before it.</summary>
internal static class FeedTakeover
{
    /// <inheritdoc cref="IStandbyService.TakeOverAsync"/>
    public static async Task<IReadOnlyList<string>> RunAsync(ServiceContext context, Takeover takeover, CancellationToken cancellation)
    {
        var (admin, notes) = (context.Self.Admin, new List<string>());
        var groups = takeover.IsFailover ? await admin.ListGroupsAsync(cancellation: cancellation).ConfigureAwait(false) : [];
        foreach (var group in groups.Select(static one => one.GroupId)
            .Where(id => id.StartsWith(context.Options.Queues.FeedGroupPrefix, StringComparison.Ordinal)))
        {
            var copied = await admin.ListGroupOffsetsAsync(group, cancellation: cancellation).ConfigureAwait(false);
            if (copied is not [{ Partition.Topic: var topic }, ..])
            {
                continue;
            }

            if (takeover.FindCoveredOffsets(group, [.. takeover.Topics.Where(other => other != topic)]) is not { } safe)
            {
                notes.Add(
                    $"A feed from topic {topic} (group {group}) may have skipped records, because no checkpoint of it is fully mirrored.");
                continue;
            }

            // The metadata stays, so that the repeated records are flagged.
            var earlier = copied.Where(one => one.Offset > safe.GetValueOrDefault(one.Partition, long.MaxValue))
                .ToDictionary(static one => one.Partition, one => new OffsetAndMetadata(safe[one.Partition], -1, one.Metadata));
            if (earlier.Count > 0)
            {
                foreach (var result in await admin.AlterGroupOffsetsAsync(group, earlier, cancellation).ConfigureAwait(false))
                {
                    result.ThrowIfFailed();
                }

                notes.Add($"A feed from topic {topic} (group {group}) continues at an earlier checkpoint, and may repeat records.");
            }
        }

        return notes;
    }
}
