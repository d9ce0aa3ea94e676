using ActorBroker.Client;
using ActorBroker.Coordination.StreamsGroups;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Streams;

/// <summary>A member of a streams group (KIP-1071), whose coordinator creates the internal topics and assigns the tasks.</summary>
internal sealed class StreamsProtocolMembership(StreamsInstance instance, string name, Action wake)
    : StreamGroupMembership(instance, name, wake)
{
    /// <summary>The number of heartbeats during which the coordinator may still process a request that has failed here.</summary>
    private const int ChecksAfterFailure = 3;

    private int assignmentChecks;

    public override StreamsProtocolSession Session { get; } = new(instance);

    protected override void OnFailed(KafkaException error)
    {
        assignmentChecks = ChecksAfterFailure;
        base.OnFailed(error);
    }

    protected override async Task<int> HeartbeatAsync(CancellationToken cancellation)
    {
        StreamsGroupHeartbeatResponse response;
        try
        {
            response = await Session.HeartbeatAsync(Ownership.Owned, cancellation).ConfigureAwait(false);
        }
        catch (KafkaException error) when (error.Error == ErrorCode.StreamsInvalidTopologyEpoch
            || (error.Error == ErrorCode.InvalidRequest && error.Message.Contains("Topology updates", StringComparison.Ordinal)))
        {
            await ReplaceTopologyAsync(error, cancellation).ConfigureAwait(false);
            return Instance.Settings.Common.RetryBackoffMs;
        }

        OnAccepted();
        if (response.ActiveTasks is not null)
        {
            Assign(new ThreadAssignment(ToTasks(response.ActiveTasks), ToTasks(response.StandbyTasks), ToTasks(response.WarmupTasks)));
        }

        if (response.PartitionsByUserEndpoint is { } endpoints)
        {
            Instance.Endpoints.Update(endpoints);
        }

        IsSettled = ApplyStatus(
            response.Status?.ConvertAll(static one => new StreamsStatus((StreamsStatusCode)one.StatusCode, one.StatusDetail)) ?? []);
        if (assignmentChecks > 0)
        {
            assignmentChecks--;
            await CheckAssignmentAsync(cancellation).ConfigureAwait(false);
        }

        if (response.TopologyDescriptionRequired)
        {
            await Session.SendDescriptionAsync(cancellation).ConfigureAwait(false);
        }

        return Math.Max(1, response.HeartbeatIntervalMs);

        static IEnumerable<StreamTaskId> ToTasks(List<StreamsGroupHeartbeatResponse.TaskIds>? tasks) =>
            (tasks ?? []).SelectMany(static part => StreamGroupSession.ToTasks(part.SubtopologyId, part.Partitions));
    }

    /// <summary>The coordinator sends each assignment once, so a lost response would leave tasks without an owner.</summary>
    private async Task CheckAssignmentAsync(CancellationToken cancellation)
    {
        var group = await Session.DescribeAsync(cancellation).ConfigureAwait(false);
        var self = group?.Members.Find(member => member.MemberId == Session.MemberId && member.MemberEpoch == Session.Generation);
        if (self?.Assignment is { } assigned)
        {
            Assign(new ThreadAssignment(ToTasks(assigned.ActiveTasks), ToTasks(assigned.StandbyTasks), ToTasks(assigned.WarmupTasks)));
        }

        static IEnumerable<StreamTaskId> ToTasks(List<StreamsGroupDescribeResponse.TaskIds> tasks) =>
            tasks.SelectMany(static part => StreamGroupSession.ToTasks(part.SubtopologyId, part.Partitions));
    }

    private async Task ReplaceTopologyAsync(KafkaException rejection, CancellationToken cancellation)
    {
        OnTopologyRejected(rejection);
        if (await Session.DescribeAsync(cancellation).ConfigureAwait(false) is { Members: [] })
        {
            await StartupCheck.CheckOrphansAsync(Instance, cancellation).ConfigureAwait(false);
            StreamsTrace.ReplacingTopology(Instance.Log, GroupId);
            await Session.ClearTopologyAsync(cancellation).ConfigureAwait(false);
        }
    }
}
