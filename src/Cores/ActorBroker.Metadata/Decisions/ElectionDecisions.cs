using System.Collections.Immutable;
using ActorBroker.Model;

namespace ActorBroker.Metadata.Decisions;

/// <summary>Elections that somebody asks for, and those that give partitions back to their preferred leaders.</summary>
internal sealed class ElectionDecisions(ControllerOptions options, PartitionRules partitions)
{
    public ControllerReply Decide(Draft draft, ElectLeaders command)
    {
        var all = command.Partitions is null;
        var asked = command.Partitions?.Distinct()
            ?? PartitionRules.Where(draft.Image, static _ => true).Select(found => new TopicPartition(found.Topic.Name, found.Partition.Index));
        var results = ImmutableArray.CreateBuilder<PartitionVerdict>();
        foreach (var id in asked)
        {
            var verdict = TryElect(draft, id, command.Type);
            if (!all || verdict.Error != MetadataError.ElectionNotNeeded)
            {
                results.Add(new PartitionVerdict(id, verdict));
            }
        }

        return new ElectLeadersReply(results.ToImmutable());
    }

    private Verdict TryElect(Draft draft, TopicPartition id, ElectionType type)
    {
        if (draft.Image.FindTopic(id.Topic) is not { } topic)
        {
            return new Verdict(MetadataError.UnknownPartition, $"No such topic as {id.Topic}");
        }

        if (PartitionRules.Find(topic, id.Partition) is not { } partition)
        {
            return new Verdict(MetadataError.UnknownPartition, $"No such partition as {id}");
        }

        var isPreferred = type == ElectionType.Preferred;
        if (isPreferred ? partition.Leader == partition.Replicas[0] : partition.Leader != NodeId.None)
        {
            return new Verdict(MetadataError.ElectionNotNeeded, isPreferred
                ? $"{id} is already led by its preferred leader {partition.Leader}."
                : $"{id} already has a leader, {partition.Leader}.");
        }

        if (isPreferred && !draft.Image.IsActive(partition.Replicas[0]))
        {
            return new Verdict(MetadataError.PreferredLeaderNotAvailable, $"The preferred leader {partition.Replicas[0]} of {id} is not alive.");
        }

        if (isPreferred && draft.Image.Modes.Of(partition.Replicas[0]) is var mode and not BrokerMode.Normal)
        {
            var state = mode == BrokerMode.Draining ? "being decommissioned" : "in maintenance";
            return new Verdict(
                MetadataError.PreferredLeaderNotAvailable, $"The preferred leader {partition.Replicas[0]} of {id} is {state}.");
        }

        var change = partitions.Change(draft, topic, partition);
        change.Election = isPreferred ? LeaderElection.Preferred : LeaderElection.Unclean;
        var elected = change.Build();
        draft.Add(elected);
        return elected?.Leader is { } leader && leader != NodeId.None ? Verdict.Ok
            : isPreferred ? new Verdict(MetadataError.PreferredLeaderNotAvailable,
                $"The preferred leader {partition.Replicas[0]} of {id} is not in sync, or its disk is full or slow.")
            : new Verdict(MetadataError.EligibleLeadersNotAvailable, $"No replica of {id} ([{string.Join(',', partition.Replicas)}]) is alive.");
    }

    /// <summary>Elects a broker wherever it is the preferred leader and in sync.</summary>
    public void ReturnLeaders(Draft draft, NodeId id)
    {
        var due = draft.PartitionsOf(id, partition =>
            partition.Replicas[0] == id && partition.Leader != id && partition.Isr.Contains(id) && !partition.IsReassigning);
        foreach (var (topic, partition) in due.Take(draft.Steadiness.IsSteady(id, draft.Now) ? options.MaxMovesOfRound : 0))
        {
            TryElect(draft, new TopicPartition(topic.Name, partition.Index), ElectionType.Preferred);
        }
    }

    /// <summary>Gives partitions back to their preferred leaders, where too many of one broker's are led by others.</summary>
    public ControllerReply DecideBalance(Draft draft)
    {
        var moved = 0;
        var misplaced = PartitionRules.Where(draft.Image, static partition => partition.Leader != partition.Replicas[0])
            .ToLookup(static found => found.Partition.Replicas[0]);
        foreach (var broker in draft.Image.Brokers.Values.Where(broker => broker.IsActive && draft.Steadiness.IsSteady(broker.Id, draft.Now)).OrderBy(broker => broker.Id))
        {
            var elsewhere = misplaced[broker.Id].ToList();
            if (elsewhere.Count == 0 || moved >= options.MaxMovesOfRound)
            {
                continue;
            }

            var preferring = draft.PartitionsOf(broker.Id, partition => partition.Replicas[0] == broker.Id);
            if (elsewhere.Count * 100L <= (long)preferring.Count * options.LeaderImbalancePerBrokerPercentage)
            {
                continue;
            }

            foreach (var (topic, partition) in elsewhere.Where(found => !found.Partition.IsReassigning && found.Partition.Isr.Contains(broker.Id)))
            {
                if (moved < options.MaxMovesOfRound)
                {
                    moved += TryElect(draft, new TopicPartition(topic.Name, partition.Index), ElectionType.Preferred).IsOk ? 1 : 0;
                }
            }
        }

        return new BalanceLeadersReply(moved);
    }
}
