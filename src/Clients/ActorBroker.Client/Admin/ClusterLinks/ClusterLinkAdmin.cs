using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Client;

/// <summary>Manages cluster links through any broker. Failures are <see cref="KafkaException"/>s.</summary>
internal sealed class ClusterLinkAdmin(ClusterClient cluster)
{
    private const string FeatureName = "mirror.version";

    /// <summary>Returns whether the cluster is a version of ActorBroker that has cluster links.</summary>
    public Task<bool> IsSupportedAsync(CancellationToken cancellation = default) =>
        cluster.RetryAsync(async token => Supports(await cluster.ConnectAnyAsync(token).ConfigureAwait(false)), cancellation);

    /// <summary>Returns all links from the cluster metadata, without end offsets and lag.</summary>
    public Task<IReadOnlyList<ClusterLinkDescription>> ListAsync(CancellationToken cancellation = default) =>
        ReadAsync(ClusterLinkAction.List, null, cancellation);

    /// <summary>Returns a link, or all links for null, with the status from the partition leaders.</summary>
    /// <exception cref="KafkaException"><see cref="ErrorCode.ResourceNotFound"/> if the link does not exist.</exception>
    public Task<IReadOnlyList<ClusterLinkDescription>> DescribeAsync(string? link, CancellationToken cancellation = default) =>
        ReadAsync(ClusterLinkAction.Describe, link, cancellation);

    /// <summary>Returns the topics that a restore has not made writable yet. They are mirrors of a link that is not listed.</summary>
    public Task<List<string>> ListRestoringAsync(CancellationToken cancellation = default) => cluster.RetryAsync<List<string>>(
        async token =>
        {
            var connection = await cluster.ConnectAnyAsync(token).ConfigureAwait(false);
            if (!connection.Versions.Features.Any(static feature => feature is { Name: FeatureName, MaxLevel: >= BackupApis.Level }))
            {
                return [];
            }

            var json = JsonSerializer.SerializeToUtf8Bytes(new BackupArguments([]), BackupApiJson.Default.BackupArguments);
            var request = new BackupControlRequest { Action = BackupAction.List, Json = json };
            var response = await connection.SendAsync<BackupControlResponse>(request, 0, token).ConfigureAwait(false);
            KafkaException.ThrowIf(response.ErrorCode, response.ErrorMessage);
            var topics = JsonSerializer.Deserialize(response.Json, BackupApiJson.Default.BackupReply)!.Topics;
            return [.. topics.Where(static topic => !topic.IsWritable).Select(static topic => topic.Name).Order(StringComparer.Ordinal)];
        },
        cancellation);

    /// <summary>Creates, alters, pauses, resumes, promotes, fails over, reverses or deletes a link.</summary>
    public Task<ClusterLinkResult> ChangeAsync(
        ClusterLinkAction action, ClusterLinkRequest request, CancellationToken cancellation = default) =>
        CallAsync(action, request, ClusterLinkJson.Default.ClusterLinkRequest, ClusterLinkJson.Default.ClusterLinkResult, cancellation);

    /// <summary>Compares a bounded part of a mirror partition with its source, on the partition's leader.</summary>
    public Task<MirrorVerification> VerifyAsync(
        string link, string topic, int partition, long fromOffset, long toOffset, CancellationToken cancellation = default) => CallAsync(
        ClusterLinkAction.Verify, new(link, topic, partition, fromOffset, toOffset), ClusterLinkJson.Default.MirrorVerifyRequest,
        ClusterLinkJson.Default.MirrorVerification, cancellation, new TopicPartition(topic, partition));

    /// <summary>Sends an action to one broker, without retries.</summary>
    public static async Task<TResult> SendAsync<TArguments, TResult>(
        BrokerConnection connection, ClusterLinkAction action, TArguments arguments, JsonTypeInfo<TArguments> argumentsType,
        JsonTypeInfo<TResult> resultType, CancellationToken cancellation)
    {
        if (!Supports(connection))
        {
            throw new KafkaException(
                ErrorCode.UnsupportedVersion,
                $"The broker at {connection.Address.Host}:{connection.Address.Port} does not support cluster links. "
                + "It is not ActorBroker, or it must be upgraded.");
        }

        var request = new ClusterLinksRequest { Action = action, Json = JsonSerializer.SerializeToUtf8Bytes(arguments, argumentsType) };
        var response = await connection.SendAsync<ClusterLinksResponse>(request, 0, cancellation).ConfigureAwait(false);
        KafkaException.ThrowIf(response.ErrorCode, response.ErrorMessage);
        return JsonSerializer.Deserialize(response.Json, resultType)
            ?? throw new KafkaException(ErrorCode.UnknownServerError, $"The broker returned no result for {action}.");
    }

    /// <summary>Sends an action to any broker, or to the leader of a partition.</summary>
    private Task<TResult> CallAsync<TArguments, TResult>(
        ClusterLinkAction action, TArguments arguments, JsonTypeInfo<TArguments> argumentsType, JsonTypeInfo<TResult> resultType,
        CancellationToken cancellation, TopicPartition? leaderOf = null) => cluster.RetryAsync(
        async token =>
        {
            var connection = await ConnectAsync(leaderOf, token).ConfigureAwait(false);
            return await SendAsync(connection, action, arguments, argumentsType, resultType, token).ConfigureAwait(false);
        },
        cancellation);

    // The API is not listed in ApiVersions, and a broker closes the connection on an unknown key.
    private static bool Supports(BrokerConnection connection) =>
        connection.Versions.Features.Any(static feature => feature.Name == FeatureName);

    private Task<IReadOnlyList<ClusterLinkDescription>> ReadAsync(ClusterLinkAction action, string? link, CancellationToken cancellation) =>
        CallAsync(action, new(link), ClusterLinkJson.Default.ClusterLinkRequest, ClusterLinkJson.Default.Descriptions, cancellation);

    private async Task<BrokerConnection> ConnectAsync(TopicPartition? leaderOf, CancellationToken cancellation)
    {
        if (leaderOf is not { } partition)
        {
            return await cluster.ConnectAnyAsync(cancellation).ConfigureAwait(false);
        }

        var leaders = await cluster.ByLeaderAsync([partition], cancellation).ConfigureAwait(false);
        return await cluster.ConnectAsync(leaders.Keys.Single(), ConnectionPurpose.General, cancellation).ConfigureAwait(false);
    }
}

/// <summary>The JSON bodies of the ClusterLinks API.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    UseStringEnumConverter = true)]
[JsonSerializable(typeof(ClusterLinkRequest))]
[JsonSerializable(typeof(ClusterLinkResult))]
[JsonSerializable(typeof(MirrorVerifyRequest))]
[JsonSerializable(typeof(MirrorVerification))]
[JsonSerializable(typeof(IReadOnlyList<ClusterLinkDescription>), TypeInfoPropertyName = "Descriptions")]
internal sealed partial class ClusterLinkJson : JsonSerializerContext;
