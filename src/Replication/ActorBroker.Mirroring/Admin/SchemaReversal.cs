using System.Collections.Immutable;
using ActorBroker.Metadata;
using ActorBroker.Mirroring.Following;
using ActorBroker.Mirroring.Switching;
using ActorBroker.Model;
using ActorBroker.Model.Configs;
using ActorBroker.Model.Inventories;
using ActorBroker.Model.Services;
using ActorBroker.Protocol;
using ClusterLinkDescription = ActorBroker.Client.ClusterLinkDescription;
using KafkaException = ActorBroker.Client.KafkaException;
using MirrorTopicDescription = ActorBroker.Client.MirrorTopicDescription;

namespace ActorBroker.Mirroring.Admin;

/// <summary>
/// Reverses the schemas of two clusters that keep them apart. Either registry may have assigned ids since the switch, so no existing
/// context can continue. This cluster keeps its registry, and mirrors the other one into a new context.
/// </summary>
internal sealed class SchemaReversal(MirroringContext context, ClusterLinkDescription remote)
{
    private readonly string topic = context.BrokerOptions.Registry.Topic;

    /// <summary>Returns whether one of the other cluster's mirrors must not be reversed, because it only fills a context.</summary>
    public bool Replaces(MirrorTopicDescription mirror) => context.Cluster.Image.LevelOf(Feature.MirrorVersion) >= 2
        && mirror.SourceName == topic && SubjectSource.ContextOfMirror(mirror.Name, mirror.SourceName, topic) is not null;

    /// <summary>Mirrors the other cluster's schemas topic, and points the fenced topics to it before they receive a record.</summary>
    /// <param name="sourceIds">The other cluster's topics.</param>
    public async Task StartAsync(
        ClusterLink link, SourceProbe source, Dictionary<string, TopicId> sourceIds, List<ReversedTopic> topics,
        CancellationToken cancellation)
    {
        if (!remote.Topics.Any(Replaces) || !sourceIds.TryGetValue(topic, out var sourceId))
        {
            return;
        }

        var mirror = await FindOrCreateAsync(link, sourceId, cancellation).ConfigureAwait(false);
        var root = SubjectSource.ContextOfMirror(mirror, topic, topic);
        var inventory = Inventory.Of(context.BrokerOptions);
        var names = topics.Where(one => !inventory.OwnedTopics().Any(owned => owned.Topic.Name == one.Local.Name))
            .ToDictionary(static one => one.Remote.Name, static one => one.Local.Name);
        var described = await source.QueryAsync(
            token => source.Admin.DescribeConfigsAsync(
                names.Keys.Select(Client.ConfigResource.Topic), [SubjectSource.Setting], cancellation: token),
            cancellation).ConfigureAwait(false);
        var changes = new Dictionary<Client.ConfigResource, IReadOnlyList<Client.ConfigChange>>();
        foreach (var one in described)
        {
            KafkaException.ThrowIf(one.Error, $"Failed to read the settings of topic {one.Resource.Name} on the other cluster.");
            var own = SubjectSource.Parse(one.Entries.FirstOrDefault(static entry => entry.Name == SubjectSource.Setting)?.Value);
            var wanted = new SubjectSource(root + own?.Context, own?.Topic ?? one.Resource.Name);
            changes[Client.ConfigResource.Topic(names[one.Resource.Name])] =
                [new(SubjectSource.Setting, Client.ConfigOperation.Set, $"{wanted}")];
        }

        using var admin = new Client.KafkaAdmin(context.LocalClientOptions(CallerIdentity.Node));
        foreach (var result in await admin.AlterConfigsAsync(changes, cancellation: cancellation).ConfigureAwait(false))
        {
            KafkaException.ThrowIf(result.Error, $"Failed to set {SubjectSource.Setting} on topic {result.Item.Name}. {result.Message}");
        }
    }

    private async Task<string> FindOrCreateAsync(ClusterLink link, TopicId sourceId, CancellationToken cancellation)
    {
        var image = context.Cluster.Image;
        if (image.MirrorsOf(link.Id).FirstOrDefault(one => one.SourceName == topic && one.AcceptsMirrorAppends) is { } existing)
        {
            return image.TopicNames[existing.Id];
        }

        var name = Enumerable.Range(1, int.MaxValue).Select(number => $"{link.Name}{(number == 1 ? "" : $"-{number}")}.{topic}")
            .First(candidate => image.FindTopic(candidate) is null);
        var replicas = MirrorTopicPlanner.ReplicasOf(image, sourceReplicas: 3, context.BrokerOptions.Topics.DefaultReplicationFactor);
        var definition = new NewTopic(
            name, TopicId.NewRandom(), 1, replicas, ImmutableSortedDictionary<int, ImmutableArray<NodeId>>.Empty,
            ImmutableSortedDictionary.Create<string, string?>(StringComparer.Ordinal).Add(TopicConfigNames.CleanupPolicy, "compact"));
        var command = new CreateMirrorTopics(link.Id, [new(definition, topic, sourceId) { SourceStarts = [0] }]);
        var verdict = await context.AskControllerAsync(command, cancellation).ConfigureAwait(false) switch
        {
            CreateTopicsReply reply => reply.Topics[0].Verdict,
            VerdictReply reply => reply.Verdict,
            _ => throw new KafkaException(ErrorCode.UnknownServerError, "The controller's reply is unknown."),
        };
        return verdict.IsOk ? name : throw new KafkaException(
            verdict.Error == MetadataError.NotController ? ErrorCode.NotController : ErrorCode.InvalidRequest,
            $"Failed to create the mirror {name} for the other cluster's schemas. {verdict.Message}");
    }
}
