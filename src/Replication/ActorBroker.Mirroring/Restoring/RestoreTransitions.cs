using System.Collections.Immutable;
using ActorBroker.Metadata;
using ActorBroker.Mirroring.Admin;
using ActorBroker.Mirroring.Switching;
using ActorBroker.Model;
using ActorBroker.Model.Services;
using ActorBroker.Protocol;
using KafkaException = ActorBroker.Client.KafkaException;

namespace ActorBroker.Mirroring.Restoring;

/// <summary>Starts and ends the restore of topics, as mirrors of <see cref="RestoreLink"/>. Each step can be repeated.</summary>
internal sealed class RestoreTransitions(MirroringContext context)
{
    /// <summary>The command repeats its request, so this only saves round trips.</summary>
    private static readonly TimeSpan SealingWait = TimeSpan.FromSeconds(5);

    private ClusterImage Image => context.Cluster.Image;

    public async Task<(ErrorCode Error, string? Message)> RunAsync(BackupAction action, BackupArguments arguments, CallerIdentity caller)
    {
        try
        {
            // Begin raises the floor too, which keeps the feature level from being lowered under the restored topics.
            if (arguments.HighestProducerId >= Image.ProducerIdFloor || Image.ProducerIdFloor == 0)
            {
                var floor = SwitchRules.ProducerIdFloorAbove(arguments.HighestProducerId, Guid.NewGuid());
                await context.ApplyAsync(new RaiseProducerIdFloor(floor), CancellationToken.None).ConfigureAwait(false);
            }

            await (action switch
            {
                BackupAction.Begin => Task.WhenAll(arguments.Topics.Select(BeginAsync)),
                BackupAction.Finish => FinishAsync(arguments.Topics),
                _ => HandOverAsync(arguments, caller),
            }).ConfigureAwait(false);
            return (ErrorCode.None, null);
        }
        catch (KafkaException error)
        {
            return (error.Error, SourceProbe.ReasonOf(error));
        }
    }

    private async Task BeginAsync(TopicToRestore topic)
    {
        if (Image.FindTopic(topic.Name) is not { } existing)
        {
            var definition = new NewTopic(
                topic.Name, TopicId.NewRandom(), topic.Partitions, topic.ReplicationFactor,
                ImmutableSortedDictionary<int, ImmutableArray<NodeId>>.Empty,
                (topic.Configs ?? ImmutableDictionary<string, string?>.Empty).ToImmutableSortedDictionary(StringComparer.Ordinal));
            var command = new CreateMirrorTopics(RestoreLink.Link.Id, [new(definition, topic.Source, new TopicId(topic.SourceId))]);
            var verdict = await context.AskControllerAsync(command, CancellationToken.None).ConfigureAwait(false) switch
            {
                CreateTopicsReply reply => reply.Topics[0].Verdict,
                VerdictReply reply => reply.Verdict,
                _ => throw new KafkaException(ErrorCode.UnknownServerError, "The controller's reply is unknown."),
            };
            if (!verdict.IsOk)
            {
                // The next attempt takes over a topic that a service or a client has just created.
                throw new KafkaException(
                    verdict.Error == MetadataError.NotController || Image.FindTopic(topic.Name) is not null
                        ? ErrorCode.InvalidUpdateVersion
                        : ErrorCode.InvalidRequest,
                    $"Failed to create topic {topic.Name}. {verdict.Message}");
            }
        }
        else if (existing.Partitions.Count != topic.Partitions)
        {
            throw new KafkaException(
                ErrorCode.InvalidRequest,
                $"Topic {topic.Name} exists with {existing.Partitions.Count} partition(s), not {topic.Partitions}.");
        }
        else if (Image.FindMirror(existing.Id) is not { IsReadOnly: true } mirror)
        {
            MirrorChange[] takeover =
            [
                new(existing.Id, MirrorState.Stopped, MirrorState.Fenced) { SourceName = topic.Source, SourceId = new(topic.SourceId) },
                new(existing.Id, MirrorState.Fenced, MirrorState.Mirroring),
            ];
            await context.ApplyAsync(RestoreLink.Link, takeover, CancellationToken.None).ConfigureAwait(false);
        }
        else if (!RestoreLink.Owns(mirror) || mirror.SourceName != topic.Source)
        {
            throw new KafkaException(
                ErrorCode.InvalidRequest, $"Topic {topic.Name} is a mirror, or is being restored from another backup.");
        }
    }

    private async Task FinishAsync(IReadOnlyList<TopicToRestore> topics)
    {
        var mirrors = topics.Select(topic => Find(topic, RestoreLink.Link.Id)).ToList();
        var changes = mirrors.Where(static mirror => mirror.AcceptsMirrorAppends)
            .Select(static mirror => new MirrorChange(mirror.Id, mirror.State, MirrorState.Sealing));
        await context.ApplyAsync(RestoreLink.Link, changes, CancellationToken.None).ConfigureAwait(false);
        await context.Cluster.WhenAsync(
            image => !mirrors.Exists(mirror => image.FindMirror(mirror.Id) is { IsReadOnly: true }), SealingWait, context.Time)
            .ConfigureAwait(false);
    }

    private async Task HandOverAsync(BackupArguments arguments, CallerIdentity caller)
    {
        var saved = arguments.Link ?? throw new KafkaException(ErrorCode.InvalidRequest, "The request does not name a link.");
        if (Image.FindClusterLink(saved.Name) is not { } link)
        {
            var settings = ClusterLinkSettingsText.Apply(ClusterLinkSettingsText.Defaults, saved.Settings);
            link = new ClusterLink(Guid.NewGuid(), saved.Name, settings, saved.SourceClusterId)
            {
                IsPaused = true, Owner = caller.Principal, OwnerHost = caller.Address.ToString(), OwnerGroups = caller.Groups.Text,
            };
            await context.ApplyAsync(new CreateClusterLink(link), CancellationToken.None).ConfigureAwait(false);
        }
        else if (link.SourceClusterId != saved.SourceClusterId)
        {
            throw new KafkaException(ErrorCode.InvalidRequest, $"Cluster link '{link.Name}' already exists with another source.");
        }

        var changes = from topic in arguments.Topics
                      let mirror = Find(topic, link.Id)
                      where mirror.LinkId != link.Id
                      select new MirrorChange(mirror.Id, MirrorState.Mirroring, MirrorState.Mirroring)
                      {
                          SourceName = topic.Source, SourceId = new TopicId(topic.SourceId),
                      };
        await context.ApplyAsync(link, changes, CancellationToken.None).ConfigureAwait(false);
    }

    /// <summary>The error is retriable, because this broker may not have applied the start of the restore yet.</summary>
    private MirrorTopic Find(TopicToRestore topic, Guid nextLinkId) =>
        Image.FindMirror(topic.Name) is { } mirror && (RestoreLink.Owns(mirror) || mirror.LinkId == nextLinkId)
            ? mirror
            : throw new KafkaException(ErrorCode.UnknownTopicOrPartition, $"Topic {topic.Name} is not being restored.");
}
