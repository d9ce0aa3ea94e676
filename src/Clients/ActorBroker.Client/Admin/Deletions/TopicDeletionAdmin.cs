using System.Text.Json;
using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Client;

/// <summary>Undeletes, purges and protects topics. Only ActorBroker supports these operations.</summary>
public sealed class TopicDeletionAdmin
{
    private readonly KafkaAdmin admin;
    private readonly ClusterClient cluster;

    internal TopicDeletionAdmin(KafkaAdmin admin, ClusterClient cluster)
    {
        this.admin = admin;
        this.cluster = cluster;
    }

    /// <summary>Returns the deleted topics that can return, oldest deletion first. It needs Alter on the cluster.</summary>
    /// <exception cref="KafkaException">The request was rejected.</exception>
    public async Task<IReadOnlyList<DeletedTopicDescription>> ListAsync(CancellationToken cancellation = default) =>
    [
        .. (await SendAsync(new(DeletedTopicAction.List), cancellation).ConfigureAwait(false))
            .Select(static entry => new DeletedTopicDescription(entry)),
    ];

    /// <summary>
    /// Brings back a deleted topic with its records, offsets, settings and its groups' positions. It needs Alter on the cluster.
    /// Repeating it has no further effect.
    /// </summary>
    /// <param name="name">The topic's name at its deletion.</param>
    /// <param name="newName">The name under which it returns; null for the same name.</param>
    /// <param name="topicId">Selects one of several deleted topics with that name; null for the one that was deleted last.</param>
    /// <param name="allowOffline">
    /// Whether the topic returns even if some partitions have no complete copy online. They stay offline.
    /// </param>
    /// <param name="cancellation">Stops waiting. The topic may still return.</param>
    /// <returns>The topic's id.</returns>
    /// <exception cref="KafkaException">The topic was not found, the name is taken, or a partition is offline.</exception>
    public async Task<Guid> UndeleteAsync(
        string name, string? newName = null, Guid? topicId = null, bool allowOffline = false, CancellationToken cancellation = default) =>
        (await SendAsync(new(DeletedTopicAction.Undelete, name, topicId) { NewName = newName, AllowOffline = allowOffline }, cancellation)
            .ConfigureAwait(false))[0].TopicId;

    /// <summary>Destroys the existing topic with a name, and all deleted topics that had it. It needs Delete on the topic.</summary>
    /// <param name="name">The topic's name.</param>
    /// <param name="topicId">Selects one of those topics; null for all.</param>
    /// <param name="cancellation">Stops waiting. The topics may still be destroyed.</param>
    /// <returns>The number of destroyed topics.</returns>
    /// <exception cref="KafkaException">The topic does not exist, or it is protected.</exception>
    public async Task<int> PurgeAsync(string name, Guid? topicId = null, CancellationToken cancellation = default) =>
        (await SendAsync(new(DeletedTopicAction.Purge, name, topicId), cancellation).ConfigureAwait(false)).Count;

    /// <summary>Protects a topic against deletion, or lifts the protection. A queue is protected through its topic.</summary>
    /// <remarks>It needs AlterConfigs on the topic.</remarks>
    /// <exception cref="KafkaException">The topic does not exist, or the cluster's upgrade is not finalized.</exception>
    public async Task SetProtectionAsync(string topic, bool isProtected, CancellationToken cancellation = default)
    {
        Dictionary<ConfigResource, IReadOnlyList<ConfigChange>> changes = new()
        {
            [ConfigResource.Topic(topic)] = [new(DeletionProtection.Setting, ConfigOperation.Set, isProtected ? "true" : "false")],
        };
        (await admin.AlterConfigsAsync(changes, cancellation: cancellation).ConfigureAwait(false))[0].ThrowIfFailed();
    }

    /// <summary>Returns whether a topic is protected against deletion. It needs DescribeConfigs on the topic.</summary>
    /// <exception cref="KafkaException">The topic does not exist.</exception>
    public async Task<bool> IsProtectedAsync(string topic, CancellationToken cancellation = default)
    {
        var described =
            await admin.DescribeConfigsAsync([ConfigResource.Topic(topic)], [DeletionProtection.Setting], cancellation: cancellation)
            .ConfigureAwait(false);
        KafkaException.ThrowIf(described[0].Error, described[0].Message);
        return described[0].Entries.Any(static entry => entry is { Name: DeletionProtection.Setting, Value: "true" });
    }

    /// <summary>Returns the deleted topics; none if the cluster cannot retain any, or the user may not list them.</summary>
    internal async Task<IReadOnlyList<DeletedTopicDescription>> TryListAsync(CancellationToken cancellation)
    {
        try
        {
            return await ListAsync(cancellation).ConfigureAwait(false);
        }
        catch (KafkaException error) when (error.Error is ErrorCode.ClusterAuthorizationFailed or ErrorCode.UnsupportedVersion)
        {
            return [];
        }
    }

    private async Task<IReadOnlyList<DeletedTopicEntry>> SendAsync(DeletedTopicArguments arguments, CancellationToken cancellation)
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(arguments, DeletedTopicJson.Default.DeletedTopicArguments);
        var response = await cluster.RetryAsync(token => AttemptAsync(new() { Json = json }, token), cancellation).ConfigureAwait(false);
        KafkaException.ThrowIf(response.ErrorCode, response.ErrorMessage);
        return JsonSerializer.Deserialize(response.Json, DeletedTopicJson.Default.DeletedTopicResult)!.Topics;
    }

    private async Task<DeletedTopicsResponse> AttemptAsync(DeletedTopicsRequest request, CancellationToken token)
    {
        var connection = await cluster.ConnectAnyAsync(token).ConfigureAwait(false);
        if (!connection.Versions.Features.Any(static one => one is { Name: DeletedTopicsApi.Feature, MaxLevel: >= DeletedTopicsApi.Level }))
        {
            throw new KafkaException(
                ErrorCode.UnsupportedVersion, "The broker does not retain deleted topics. It is not ActorBroker, or it must be upgraded.");
        }

        // The broker has caught up with the controller, so an unknown topic is not retried.
        var response = await connection.SendAsync<DeletedTopicsResponse>(request, 0, token).ConfigureAwait(false);
        return response.ErrorCode.IsRetriable() && response.ErrorCode is not (ErrorCode.UnknownTopicOrPartition or ErrorCode.UnknownTopicId)
            ? throw new KafkaException(response.ErrorCode, response.ErrorMessage)
            : response;
    }
}
