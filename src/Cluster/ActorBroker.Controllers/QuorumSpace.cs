using ActorBroker.Metadata;
using ActorBroker.Model;
using Akka.Actor;
using Akka.Cluster;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Controllers;

/// <summary>Decides which commands a controller accepts while its own journal is short of disk space.</summary>
internal sealed class QuorumSpace(ControllerSetup setup, ActorSystem system)
{
    private readonly HashSet<NodeId> fullBrokers = [];
    private bool isHandingOver;

    /// <summary>Gets whether the other voters that are up and have not reported a full disk form a majority.</summary>
    public bool CanOthersCommit => setup.Paths.Voters is var voters
        && voters.Count(voter => voter.Key != setup.Node && !fullBrokers.Contains(voter.Key) && IsUp(voter.Value)) > voters.Count / 2;

    /// <summary>
    /// Moves the controller to another node. The singleton runs on the oldest member, so this node leaves the cluster and
    /// rejoins as the youngest.
    /// </summary>
    /// <param name="trace">Logs the reason, given the log directory.</param>
    public void HandOver(ILogger log, Action<ILogger, string> trace)
    {
        if (!isHandingOver && system.HasExtension<Cluster>())
        {
            isHandingOver = true;
            trace(log, setup.Journal.Space.Directory);
            var cluster = Cluster.Get(system);
            cluster.Down(cluster.SelfAddress);
        }
    }

    /// <summary>Notes what a heartbeat reports, and returns the rejection of the command; null if it is accepted.</summary>
    public VerdictReply? Check(ControllerCommand command)
    {
        if (command is BrokerHeartbeat heartbeat)
        {
            _ = heartbeat.IsFull ? fullBrokers.Add(heartbeat.Id) : fullBrokers.Remove(heartbeat.Id);
        }

        // A node that has left the cluster no longer sees the other voters, and its successor will decide the command.
        var space = setup.Journal.Space;
        if (isHandingOver || !(space.IsExhausted || (space.IsLow && CanWait(command))) || CanOthersCommit)
        {
            return null;
        }

        var remedy = space.IsExhausted ? "Free space on that disk" : "Delete a topic or free space on that disk";
        return new VerdictReply(new Verdict(
            MetadataError.DiskFull, $"The disk of log directory {space.Directory} on node {setup.Node} is full. {remedy}, then retry."));
    }

    private bool IsUp(string journalPath)
    {
        if (!system.HasExtension<Cluster>())
        {
            return true;
        }

        var (state, address) = (Cluster.Get(system).State, ActorPath.Parse(journalPath).Address);
        return state.Members.Except(state.Unreachable).Any(member => member.Address == address && member.Status == MemberStatus.Up);
    }

    /// <summary>A request without topics is the gateway's probe, which needs its reply in order.</summary>
    private static bool CanWait(ControllerCommand command) => command
        is CreateTopics { Topics.IsDefaultOrEmpty: false } or CreatePartitions or AlterConfigs or CreateAcls
        or AlterQuotas or AlterScram or CreateToken or RenewToken or AlterPartitionReassignments or UpdateFeatures;
}
