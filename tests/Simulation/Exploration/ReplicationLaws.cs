using ActorBroker.Metadata;
using ActorBroker.Model;

namespace Simulation.Exploration;

/// <summary>The laws of replication, which hold in every state of the brokers and the controller.</summary>
internal static class ReplicationLaws
{
    public static void Check(Process[] processes)
    {
        var controller = (PartitionController)processes[PartitionController.Address];
        if (controller.Partition is not { } partition)
        {
            return;
        }

        var brokers = Array.ConvertAll(processes[..Broker.Count], static process => (Broker)process);
        foreach (var broker in brokers)
        {
            var isCandidate = controller.HasRegistered(broker) && IsCandidate(broker, partition);
            if (broker.Log.Start > brokers.Max(static other => other.DeletedTo))
            {
                throw new LawBrokenException($"the log of node {broker.Id} starts at {broker.Log.Start}, beyond the deleted records");
            }

            foreach (var other in brokers)
            {
                CheckCommitted(broker, other, isCandidate);
                CheckStream(broker, other);
                if (isCandidate && partition.Isr.Contains(broker.Id) && broker.Log.Start < other.ConfirmedStart.Value)
                {
                    throw new LawBrokenException($"node {broker.Id} is in sync, and has records whose deletion was acknowledged");
                }
            }
        }
    }

    public static void CheckProgress(Process[] processes)
    {
        var replicas = processes.OfType<Broker>().Select(static broker => broker.Replica!).ToList();
        if (replicas.Any(static replica => replica.HasUnacknowledged) || !replicas.Any(static replica => replica.AcceptsWrites))
        {
            throw new LawBrokenException("the partition does not acknowledge writes although there was no fault");
        }
    }

    /// <summary>A restored node misleads the controller until a leader of the newest epoch has confirmed its log.</summary>
    private static bool IsCandidate(Broker broker, PartitionImage partition) => broker.WasRestored
        ? partition.Isr.Contains(broker.Id) && broker.Replica is { Memory.IsLogConfirmed: true, Epoch: var epoch }
            && epoch == partition.LeaderEpoch
        : partition.Isr.Contains(broker.Id) || partition.Elr.Contains(broker.Id);

    /// <summary>There is one committed history. Every later leader has it, and so has every replica that may be elected.</summary>
    private static void CheckCommitted(Broker broker, Broker witness, bool isCandidate)
    {
        foreach (var (offset, (record, epoch)) in witness.Committed)
        {
            if (broker.Committed.TryGetValue(offset, out var own) && own.Record != record)
            {
                throw new LawBrokenException($"both {own.Record} and {record} are committed at offset {offset}");
            }

            var holds = offset < broker.Log.Start || (offset < broker.Log.End && broker.Log[offset] == record);
            if (!holds && LeadsSince(broker, epoch))
            {
                throw new LawBrokenException($"node {broker.Id} leads without the committed offset {offset}");
            }

            if (isCandidate && (!holds || (broker.Syncs && offset >= broker.Log.Flushed)))
            {
                throw new LawBrokenException($"node {broker.Id} may be elected, but has not stored the committed offset {offset}");
            }
        }
    }

    /// <summary>An epoch has one leader, and a follower that accepts its pushes has no other records.</summary>
    private static void CheckStream(Broker broker, Broker leader)
    {
        if (broker == leader || leader.Replica is not { IsLeading: true } leading || broker.Replica?.Epoch != leading.Epoch)
        {
            return;
        }

        if (broker.Replica.IsLeading)
        {
            throw new LawBrokenException($"nodes {broker.Id} and {leader.Id} both lead in epoch {leading.Epoch}");
        }

        for (var offset = Math.Max(broker.Log.Start, leader.Log.Start); broker.Replica.IsStreaming && offset < broker.Log.End; offset++)
        {
            if (offset >= leader.Log.End || broker.Log[offset] != leader.Log[offset])
            {
                throw new LawBrokenException($"node {broker.Id} follows node {leader.Id} with another record at offset {offset}");
            }
        }
    }

    private static bool LeadsSince(Broker broker, LeaderEpoch epoch) =>
        broker.Replica is { IsLeading: true } replica && replica.Epoch >= epoch;
}
