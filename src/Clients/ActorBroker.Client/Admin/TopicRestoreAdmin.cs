using System.Text.Json;
using ActorBroker.Model.Services;
using ActorBroker.Protocol;

namespace ActorBroker.Client;

/// <summary>Restores topics from the remote store through any broker.</summary>
internal sealed class TopicRestoreAdmin(ClusterClient cluster)
{
    private const string FeatureName = "tiering.version";

    /// <summary>Starts a restore and polls its broker until it has ended.</summary>
    /// <exception cref="KafkaException">The broker rejected the request, or the connection was lost.</exception>
    public async Task<TopicRestoreStatus> RunAsync(
        TopicRestoreArguments arguments, Action<TopicRestoreStatus> progress, CancellationToken cancellation)
    {
        var connection = await cluster.RetryAsync(
            async token => await cluster.ConnectAnyAsync(token).ConfigureAwait(false), cancellation).ConfigureAwait(false);
        if (!connection.Versions.Features.Any(static feature => feature.Name == FeatureName))
        {
            throw new KafkaException(
                ErrorCode.UnsupportedVersion, "The broker cannot restore topics. It is not ActorBroker, or it must be upgraded.");
        }

        for (; ; arguments = arguments with { IsPoll = true })
        {
            var json = JsonSerializer.SerializeToUtf8Bytes(arguments, RestoreTopicJson.Default.TopicRestoreArguments);
            var response = await connection.SendAsync<RestoreTopicResponse>(new RestoreTopicRequest { Json = json }, 0, cancellation)
                .ConfigureAwait(false);
            KafkaException.ThrowIf(response.ErrorCode, response.ErrorMessage);
            var status = JsonSerializer.Deserialize(response.Json, RestoreTopicJson.Default.TopicRestoreStatus)!;
            if (status.IsDone)
            {
                return status;
            }

            progress(status);
        }
    }
}
