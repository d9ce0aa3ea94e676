using ActorBroker.Client;
using ActorBroker.Model.Text;
using ActorBroker.Protocol;

namespace ActorBroker.Testing;

/// <summary>Creates the ACLs, topics and entities that the options declare, in a cluster that has just started.</summary>
internal sealed class InitialContents(TestKafkaOptions options, KafkaAdmin admin, TestNode node)
{
    public async Task CreateAsync(CancellationToken cancellation)
    {
        if (options.Acls.Count > 0)
        {
            var results = await admin.Acls.CreateAsync(options.Acls, cancellation).ConfigureAwait(false);
            ThrowIfFailed(results, static acl => $"create the ACL {acl}");
        }

        await CreateTopicsAsync(cancellation).ConfigureAwait(false);
        await ImportAzureConfigsAsync(cancellation).ConfigureAwait(false);
    }

    private static void ThrowIfFailed<T>(IEnumerable<OperationResult<T>> results, Func<T, string> action)
    {
        foreach (var result in results.Where(static result => result.Error != ErrorCode.None))
        {
            throw new KafkaException(result.Error, $"Failed to {action(result.Item)}: {result.Message ?? $"{result.Error}"}");
        }
    }

    private async Task CreateTopicsAsync(CancellationToken cancellation)
    {
        var image = node.Image!;
        if (options.Topics.Where(topic => image.FindTopic(topic.Name) is null).ToList() is [_, ..] missing)
        {
            var results = await admin.CreateTopicsAsync(missing, cancellation: cancellation).ConfigureAwait(false);
            ThrowIfFailed(results, static topic => $"create the topic '{topic.Name}'");
        }

        foreach (var topic in options.Topics)
        {
            if (image.FindTopic(topic.Name) is { } stored)
            {
                await UpdateTopicAsync(topic, stored.Partitions.Count, cancellation).ConfigureAwait(false);
            }
        }
    }

    private async Task UpdateTopicAsync(NewTopic topic, int partitions, CancellationToken cancellation)
    {
        if (topic.Partitions > partitions)
        {
            var added = await admin.CreatePartitionsAsync([new(topic.Name, topic.Partitions)], cancellation: cancellation)
                .ConfigureAwait(false);
            ThrowIfFailed(added, static name => $"add partitions to the topic '{name}'");
        }

        Dictionary<ConfigResource, IReadOnlyList<ConfigChange>> changes = new()
        {
            [ConfigResource.Topic(topic.Name)] =
                [.. topic.Configs.Select(static config => new ConfigChange(config.Key, ConfigOperation.Set, config.Value))],
        };
        var altered = await admin.AlterConfigsAsync(changes, cancellation: cancellation).ConfigureAwait(false);
        ThrowIfFailed(altered, static resource => $"configure the topic '{resource.Name}'");
    }

    private async Task ImportAzureConfigsAsync(CancellationToken cancellation)
    {
        foreach (var path in options.AzureConfigs)
        {
            var file = TextInput.ReadBytes(path, TextInput.MaxDataBytes).ToArray();
            if (await node.ImportAzureConfigAsync(file, cancellation).ConfigureAwait(false) is [_, ..] rejected)
            {
                throw new ArgumentException($"Failed to import {path}:\n{string.Join('\n', rejected)}");
            }
        }
    }
}
