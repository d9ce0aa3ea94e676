using ActorBroker.Client;
using ActorBroker.Protocol;

namespace ActorBroker.Balancing;

/// <summary>Takes decommissioned nodes out of the metadata quorum without losing its majority.</summary>
internal static class VoterRemoval
{
    /// <summary>Returns why the nodes cannot give up their votes, or null if they can.</summary>
    public static string? Refusal(QuorumDescription quorum, IReadOnlyList<int> leaving)
    {
        var remaining = quorum.Voters.Where(voter => !leaving.Contains(voter.NodeId)).ToList();
        if (remaining.Count == quorum.Voters.Count)
        {
            return null;
        }

        var down = remaining.FindAll(voter => !quorum.IsResponsive(voter));
        return remaining.Count == 0 ? "No voter of the metadata quorum would remain. Add a controller first."
            : 2 * down.Count < remaining.Count ? null
            : "The metadata quorum would lose its majority. "
                + $"Start the unresponsive controller(s) {string.Join(", ", down.Select(static voter => voter.NodeId))} first.";
    }

    /// <summary>Removes at most one voter, and returns whether none of the nodes was still a voter.</summary>
    public static async Task<bool> StepAsync(KafkaAdmin admin, IReadOnlyList<int> leaving, CancellationToken cancellation)
    {
        var quorum = await admin.DescribeQuorumAsync(cancellation);
        if (quorum.LeaderId < 0)
        {
            throw new KafkaException(ErrorCode.NotController, "The cluster has no active controller.");
        }

        // Unresponsive voters go first, so that each intermediate quorum has a majority. The leader goes last, for one election.
        var next = quorum.Voters.Where(voter => leaving.Contains(voter.NodeId))
            .MinBy(voter => (voter.NodeId == quorum.LeaderId, voter.LastFetchTimestamp));
        if (next is null)
        {
            return true;
        }

        if (Refusal(quorum, leaving) is { } refusal)
        {
            // Retriable, because a new leader has not heard from every voter yet.
            throw new KafkaException(ErrorCode.NotEnoughReplicas, refusal);
        }

        try
        {
            await admin.RemoveVoterAsync(next, cancellation);
        }
        catch (KafkaException error) when (error.Error is ErrorCode.VoterNotFound or ErrorCode.InvalidRequest)
        {
            // The response to an earlier attempt was lost, or the previous change is not committed yet.
            throw new KafkaException(ErrorCode.RequestTimedOut, error.Message, error);
        }

        return false;
    }
}
