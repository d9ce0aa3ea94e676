using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Backup;

/// <summary>Calls the private APIs for backups and restores. Failures are <see cref="KafkaException"/>s.</summary>
internal sealed class RestoreClient(BatchClient client)
{
    /// <summary>Returns the topics that are being restored or were restored, and why offsets cannot be preserved, if so.</summary>
    public Task<BackupReply> ListAsync(CancellationToken cancellation) => client.Cluster.RetryAsync(
        async token =>
        {
            var connection = await client.Cluster.ConnectAnyAsync(token);
            try
            {
                return Supports(connection)
                    ? await SendAsync(connection, BackupAction.List, new([]), token)
                    : new BackupReply([], "the cluster is Apache Kafka or an earlier release of ActorBroker.");
            }
            catch (KafkaException error) when (error.Error == ErrorCode.ClusterAuthorizationFailed)
            {
                return new BackupReply([], "the principal needs Alter on the cluster.");
            }
        },
        cancellation);

    public async Task<IReadOnlyList<RestoringTopic>> ChangeAsync(
        BackupAction action, BackupArguments arguments, CancellationToken cancellation) => await client.Cluster.RetryAsync(
        async token =>
        {
            var topics = (await SendAsync(await client.Cluster.ConnectAnyAsync(token), action, arguments, token)).Topics;
            return action == BackupAction.Finish && topics.FirstOrDefault(static topic => !topic.IsWritable) is { } sealing
                ? throw new KafkaException(
                    ErrorCode.RequestTimedOut, $"Topic {sealing.Name} is not writable yet. Check for offline partitions.")
                : topics;
        },
        cancellation, static error => error.Error == ErrorCode.InvalidUpdateVersion);

    /// <summary>Sends a request to a partition's leader until it succeeds. Returns the resulting offset.</summary>
    public Task<long> WriteAsync(TopicPartition partition, RestoreBatchesRequest request, CancellationToken cancellation) =>
        client.Cluster.RetryAsync(
            async token =>
            {
                // A new leader limits the log start offset to a high watermark that can trail.
                var offset = await SendAsync(await client.ConnectLeaderAsync(partition, token), partition, request, token);
                return offset >= request.Offset
                    ? offset
                    : throw new KafkaException(ErrorCode.RequestTimedOut, $"{partition} has not reached offset {request.Offset}.");
            },
            cancellation);

    /// <summary>Sends a request once. Requests leave in the order of the calls.</summary>
    public static async Task<long> SendAsync(
        BrokerConnection leader, TopicPartition partition, RestoreBatchesRequest request, CancellationToken cancellation)
    {
        var response = await leader.SendAsync<RestoreBatchesResponse>(request, 0, cancellation);
        KafkaException.ThrowIf(response.ErrorCode, $"Failed to write to {partition} at offset {request.Offset}. {response.ErrorMessage}");

        // The broker reads no further request during this time, so sending one could make it time out.
        await Task.Delay(response.ThrottleTimeMs, cancellation);
        return JsonSerializer.Deserialize(response.Json, BackupApiJson.Default.Int64);
    }

    public static async Task<BackupReply> SendAsync(
        BrokerConnection connection, BackupAction action, BackupArguments arguments, CancellationToken cancellation)
    {
        // A broker closes the connection on an unknown API key.
        if (!Supports(connection))
        {
            throw new KafkaException(ErrorCode.UnsupportedVersion, $"Broker {connection.Address} must be upgraded.");
        }

        var json = JsonSerializer.SerializeToUtf8Bytes(arguments, BackupApiJson.Default.BackupArguments);
        var response = await connection.SendAsync<BackupControlResponse>(
            new BackupControlRequest { Action = action, Json = json }, 0, cancellation);
        KafkaException.ThrowIf(response.ErrorCode, response.ErrorMessage);
        return JsonSerializer.Deserialize(response.Json, BackupApiJson.Default.BackupReply)!;
    }

    public static bool Supports(BrokerConnection connection) =>
        connection.Versions.Features.Any(static feature => feature is { Name: BackupApis.Feature, MaxLevel: >= BackupApis.Level });
}
