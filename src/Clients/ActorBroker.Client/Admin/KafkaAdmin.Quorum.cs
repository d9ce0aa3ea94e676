using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client;

/// <summary>A replica of the metadata journal.</summary>
/// <param name="DirectoryId">
/// The id of the replica's directory; all zeros if the node stores no journal or the broker does not report it (before
/// DescribeQuorum version 2).
/// </param>
/// <param name="LogEndOffset">The replica's log end offset; -1 if unknown.</param>
/// <param name="LastFetchTimestamp">
/// The time of the replica's last contact with the controller, in Unix milliseconds; -1 for never.
/// </param>
/// <param name="LastCaughtUpTimestamp">
/// The time when the replica was last caught up, in Unix milliseconds; -1 for never.
/// </param>
public sealed record QuorumReplica(int NodeId, Guid DirectoryId, long LogEndOffset, long LastFetchTimestamp, long LastCaughtUpTimestamp);

/// <summary>The metadata quorum.</summary>
/// <param name="LeaderId">The id of the active controller; -1 if there is none.</param>
/// <param name="HighWatermark">The offset up to which a majority of voters has stored the journal on disk.</param>
public sealed record QuorumDescription(
    int LeaderId, int LeaderEpoch, long HighWatermark, IReadOnlyList<QuorumReplica> Voters, IReadOnlyList<QuorumReplica> Observers)
{
    private const int UnresponsiveAfterMs = 3_000;

    internal bool IsResponsive(QuorumReplica voter) =>
        voter.LastFetchTimestamp >= Voters.Max(static one => one.LastFetchTimestamp) - UnresponsiveAfterMs;

    /// <summary>Returns whether the quorum stays available if the nodes stop but remain voters.</summary>
    internal bool HasMajorityWithout(IReadOnlyList<int> stopping) =>
        Voters.Count < 2 * Voters.Count(voter => !stopping.Contains(voter.NodeId) && IsResponsive(voter));
}

public sealed partial class KafkaAdmin
{
    private const string MetadataTopic = "__cluster_metadata";

    /// <summary>Returns the state of the metadata quorum (KIP-595).</summary>
    public Task<QuorumDescription> DescribeQuorumAsync(CancellationToken cancellation = default) => cluster.RetryAsync(
        async token =>
        {
            var request = new DescribeQuorumRequest
            {
                Topics = [new() { TopicName = MetadataTopic, Partitions = [new() { PartitionIndex = 0 }] }],
            };
            var connection = await cluster.ConnectAnyAsync(token).ConfigureAwait(false);
            var response = await connection.SendAsync<DescribeQuorumResponse>(request, token).ConfigureAwait(false);
            KafkaException.ThrowIf(response.ErrorCode, response.ErrorMessage);
            var quorum = response.Topics.Single().Partitions.Single();
            KafkaException.ThrowIf(quorum.ErrorCode, quorum.ErrorMessage);
            return new QuorumDescription(
                quorum.LeaderId, quorum.LeaderEpoch, quorum.HighWatermark, [.. quorum.CurrentVoters.Select(Replica)], [.. quorum.Observers.Select(Replica)]);
        },
        cancellation);

    /// <summary>
    /// Adds a controller as a voter once it has caught up (KIP-853). It must be configured as a controller on all
    /// nodes.
    /// </summary>
    /// <exception cref="KafkaException">
    /// The node is already a voter (DUPLICATE_VOTER) or has not caught up (REQUEST_TIMED_OUT).
    /// </exception>
    public Task AddVoterAsync(QuorumReplica replica, CancellationToken cancellation = default) => cluster.RetryAsync(
        async token =>
        {
            var connection = await cluster.ConnectAnyAsync(token).ConfigureAwait(false);
            var request = new AddRaftVoterRequest { ClusterId = null, VoterId = replica.NodeId, VoterDirectoryId = replica.DirectoryId };
            var response = await connection.SendAsync<AddRaftVoterResponse>(request, token).ConfigureAwait(false);
            KafkaException.ThrowIf(response.ErrorCode, response.ErrorMessage);
            return response;
        },
        cancellation);

    /// <summary>Removes a voter from the quorum (KIP-853). The node keeps running until it is stopped.</summary>
    /// <exception cref="KafkaException">The node is not a voter (VOTER_NOT_FOUND).</exception>
    public Task RemoveVoterAsync(QuorumReplica replica, CancellationToken cancellation = default) => cluster.RetryAsync(
        async token =>
        {
            var connection = await cluster.ConnectAnyAsync(token).ConfigureAwait(false);
            var request = new RemoveRaftVoterRequest { ClusterId = null, VoterId = replica.NodeId, VoterDirectoryId = replica.DirectoryId };
            var response = await connection.SendAsync<RemoveRaftVoterResponse>(request, token).ConfigureAwait(false);
            KafkaException.ThrowIf(response.ErrorCode, response.ErrorMessage);
            return response;
        },
        cancellation);

    /// <summary>Unregisters a broker that was permanently removed.</summary>
    /// <exception cref="KafkaException">The broker is not registered (BROKER_ID_NOT_REGISTERED).</exception>
    public async Task UnregisterBrokerAsync(int broker, CancellationToken cancellation = default)
    {
        var response = await cluster.AtControllerAsync<UnregisterBrokerResponse>(_ => new UnregisterBrokerRequest { BrokerId = broker }, static answer => [answer.ErrorCode], cancellation).ConfigureAwait(false);
        KafkaException.ThrowIf(response.ErrorCode, response.ErrorMessage);
    }

    /// <summary>Unregisters a controller that was permanently removed (KIP-1312). The voters do not change.</summary>
    /// <exception cref="KafkaException">
    /// The id is unknown (CONTROLLER_ID_NOT_REGISTERED) or belongs to the active controller (INVALID_REQUEST).
    /// </exception>
    public async Task UnregisterControllerAsync(int controller, CancellationToken cancellation = default)
    {
        var request = new UnregisterControllerRequest { ControllerId = controller };
        var response = await cluster
            .AtControllerAsync<UnregisterControllerResponse>(_ => request, static result => [result.ErrorCode], cancellation)
            .ConfigureAwait(false);
        KafkaException.ThrowIf(response.ErrorCode, response.ErrorMessage);
    }

    private static QuorumReplica Replica(DescribeQuorumResponse.ReplicaState state) => new(state.ReplicaId, state.ReplicaDirectoryId, state.LogEndOffset, state.LastFetchTimestamp, state.LastCaughtUpTimestamp);
}
