using System.Text.Json;
using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Client;

/// <summary>Sends the SteerGroup requests of one operation to the group's coordinator.</summary>
/// <remarks>It does not use FindCoordinator, which would need Describe on the group.</remarks>
internal sealed class SteeringChannel(ClusterClient cluster, string group, IProgress<string>? progress, CancellationToken cancellation)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    private int? coordinator;

    /// <exception cref="KafkaException">The request was rejected.</exception>
    public async Task<SteeringStatus> SendAsync(SteeringAction action, PartitionSelection partitions, PendingMove? move = null)
    {
        var arguments = new SteeringArguments(group, action, partitions, move);
        var request =
            new SteerGroupRequest { Json = JsonSerializer.SerializeToUtf8Bytes(arguments, SteeringJson.Default.SteeringArguments) };
        var response = await cluster.RetryAsync(token => AttemptAsync(request, token), cancellation).ConfigureAwait(false);
        KafkaException.ThrowIf(response.ErrorCode, response.ErrorMessage);
        return Parse(response);
    }

    public Task<SteeringStatus> SendAsync(SteeringAction action, PendingMove move) => SendAsync(action, PartitionSelection.None, move);

    /// <summary>Polls until a function finds nothing to wait for, and reports what it finds meanwhile.</summary>
    public async Task<SteeringStatus> WaitAsync(PartitionSelection partitions, Func<SteeringStatus, string?> findBlocker)
    {
        while (true)
        {
            SteeringStatus status;
            try
            {
                status = await SendAsync(SteeringAction.Describe, partitions).ConfigureAwait(false);
            }
            catch (KafkaException error) when (error.IsRetriable)
            {
                progress?.Report("Waiting for the group's coordinator");
                await Task.Delay(PollInterval, cancellation).ConfigureAwait(false);
                continue;
            }

            if (findBlocker(status) is not { } blocker)
            {
                return status;
            }

            progress?.Report($"Waiting for {blocker}");
            await Task.Delay(PollInterval, cancellation).ConfigureAwait(false);
        }
    }

    private static SteeringStatus Parse(SteerGroupResponse response) =>
        JsonSerializer.Deserialize(response.Json, SteeringJson.Default.SteeringStatus)!;

    private async Task<SteerGroupResponse> AttemptAsync(SteerGroupRequest request, CancellationToken token)
    {
        var known = coordinator;
        coordinator = null;
        var response = await SendToAsync(known, request, token).ConfigureAwait(false);
        if (FindRedirect(response) is { } named)
        {
            known = named;
            response = await SendToAsync(known, request, token).ConfigureAwait(false);
        }

        // The brokers disagree while the coordinator moves. An unknown partition is a typing error, and no reason to retry.
        if (FindRedirect(response) is not null)
        {
            throw new KafkaException(ErrorCode.NotCoordinator);
        }

        if (response.ErrorCode.IsRetriable() && response.ErrorCode != ErrorCode.UnknownTopicOrPartition)
        {
            throw new KafkaException(response.ErrorCode, response.ErrorMessage);
        }

        coordinator = known;
        return response;

        static int? FindRedirect(SteerGroupResponse response) => response.ErrorCode == ErrorCode.None ? Parse(response).Coordinator : null;
    }

    private async Task<SteerGroupResponse> SendToAsync(int? node, SteerGroupRequest request, CancellationToken token)
    {
        var connection = node is { } id
            ? await cluster.ConnectAsync(id, ConnectionPurpose.General, token).ConfigureAwait(false)
            : await cluster.ConnectAnyAsync(token).ConfigureAwait(false);
        if (!connection.Versions.Features.Any(static feature =>
            feature is { Name: SteerGroupApi.Feature, MaxLevel: >= SteerGroupApi.Level }))
        {
            throw new KafkaException(
                ErrorCode.UnsupportedVersion, "The broker cannot steer groups. It is not ActorBroker, or it must be upgraded.");
        }

        return await connection.SendAsync<SteerGroupResponse>(request, 0, token).ConfigureAwait(false);
    }
}
