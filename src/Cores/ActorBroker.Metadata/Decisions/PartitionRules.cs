using System.Collections.Immutable;
using ActorBroker.Model;

namespace ActorBroker.Metadata.Decisions;

/// <summary>The rules by which partitions change: settings that count, and what follows from the loss and the return of brokers.</summary>
internal sealed class PartitionRules(ControllerOptions options)
{
    public const string MinIsrConfig = "min.insync.replicas";
    private const string FlushModeConfig = "flush.mode";
    private const string GroupCommit = "group-commit";
    public const string UncleanElectionConfig = "unclean.leader.election.enable";

    public static PartitionImage? Find(TopicImage? topic, int index) =>
        topic is not null && index >= 0 && index < topic.Partitions.Count ? topic.Partitions[index] : null;

    /// <summary>The partitions that meet a condition, in an order that is the same on every node.</summary>
    public static List<(TopicImage Topic, PartitionImage Partition)> Where(ClusterImage image, Func<PartitionImage, bool> condition)
    {
        var found = new List<(TopicImage Topic, PartitionImage Partition)>();
        foreach (var topic in image.Topics.Values)
        {
            foreach (var partition in topic.Partitions)
            {
                if (condition(partition))
                {
                    found.Add((topic, partition));
                }
            }
        }

        found.Sort(static (left, right) => string.CompareOrdinal(left.Topic.Name, right.Topic.Name) is var byName && byName != 0
            ? byName
            : left.Partition.Index.CompareTo(right.Partition.Index));
        return found;
    }

    /// <summary>A setting of a topic whose synonym at brokers has the same name. What single brokers are set to does not count: the rule is the cluster's.</summary>
    private string? TopicConfig(ClusterImage image, string topic, string name) =>
        image.ConfigOf(ConfigResource.Topic(topic)).GetValueOrDefault(name)
        ?? image.ConfigOf(ConfigResource.AllBrokers).GetValueOrDefault(name)
        ?? options.TopicConfigDefault(name);

    public int MinIsrOf(ClusterImage image, string topic) =>
        int.TryParse(TopicConfig(image, topic, MinIsrConfig), out var minIsr) ? Math.Max(minIsr, 1) : 1;

    /// <summary>No client waits for a deleted topic, so nothing justifies losing its records.</summary>
    private LeaderElection ElectionOf(ClusterImage image, string topic) =>
        bool.TryParse(TopicConfig(image, topic, UncleanElectionConfig), out var unclean) && unclean && !HiddenTopicName.Matches(topic)
            ? LeaderElection.Unclean
            : LeaderElection.Clean;

    /// <summary>Begins a change of a partition, with the rules that hold for it.</summary>
    public PartitionChange Change(Draft draft, TopicImage topic, PartitionImage partition) => Change(draft, topic, partition, without: NodeId.None);

    /// <param name="without">A broker that cannot lead this partition, whatever it does for others.</param>
    public PartitionChange Change(Draft draft, TopicImage topic, PartitionImage partition, NodeId without) =>
        new(topic.Id, partition, MinIsrOf(draft.Image, topic.Name), id => id != without && draft.Image.IsActive(id), options.EligibleLeaderReplicas)
        {
            Election = ElectionOf(draft.Image, topic.Name),
            CanWrite = id => draft.Sessions.HasRoom(id) && !draft.Health.IsDemoted(id),
            Modes = draft.Image.Modes,
            IsSteady = id => draft.Steadiness.IsSteady(id, draft.Now),
        };

    /// <summary>Takes a broker that is not active any more out of the ISRs, which also moves its leaders.</summary>
    public void RemoveFromIsrs(Draft draft, NodeId id, RecordLoss loss)
    {
        foreach (var (topic, partition) in draft.PartitionsOf(id, partition => IsCandidate(partition, id)))
        {
            Withdraw(draft, topic, partition, id, loss, mayStayInIsr: false);
        }
    }

    /// <summary>
    /// Moves the leaders of a fenced broker. The controller cannot know whether the other in-sync replicas are still
    /// running, so it never shrinks an ISR below half of the replicas: every majority must include a candidate.
    /// </summary>
    public void OnFenced(Draft draft, NodeId id)
    {
        foreach (var (topic, partition) in draft.PartitionsOf(id, partition => partition.Isr.Contains(id)))
        {
            Withdraw(draft, topic, partition, id, RecordLoss.None, mayStayInIsr: (partition.Isr.Length - 1) * 2 < partition.Replicas.Length);
        }
    }

    /// <summary>Moves the leaders of a broker that has registered again. Its intact replicas remain candidates.</summary>
    /// <param name="restart">Null if the broker was not registered before.</param>
    public void OnRestarted(Draft draft, NodeId id, RestartLoss? restart)
    {
        foreach (var (topic, partition) in draft.PartitionsOf(id, partition => IsCandidate(partition, id)))
        {
            var isConfiguredToSync = TopicConfig(draft.Image, topic.Name, FlushModeConfig) == GroupCommit;
            var loss = restart?.Of(draft.Image.NamesOf(topic), partition.Index, isConfiguredToSync) ?? RecordLoss.None;
            Withdraw(draft, topic, partition, id, loss, mayStayInIsr: loss == RecordLoss.None);
        }
    }

    public static bool IsCandidate(PartitionImage partition, NodeId id) =>
        partition.Isr.Contains(id) || partition.Elr.Contains(id) || partition.LastKnownElr.Contains(id);

    /// <param name="mayStayInIsr">
    /// Leaves the removal to the leader, whose proposal proves that it is running. Until then the high watermark waits
    /// for the replica. Below <c>min.insync.replicas</c> this is unnecessary, because the replica moves to the ELR.
    /// </param>
    public void Withdraw(Draft draft, TopicImage topic, PartitionImage partition, NodeId id, RecordLoss loss, bool mayStayInIsr)
    {
        var change = Change(draft, topic, partition);
        var stays = mayStayInIsr && options.EligibleLeaderReplicas && partition.Isr.Length > MinIsrOf(draft.Image, topic.Name);
        change.Isr = stays ? partition.Isr : partition.Isr.Remove(id);
        change.Removed = id;
        change.Loss = loss;
        draft.Add(change.Build());
    }

    /// <summary>
    /// Moves the leaders of a broker without room to in-sync replicas that have some, where there are any. It also leaves those ISRs as far as their minimum
    /// allows: it may not even be able to note the new epoch, and nobody shall wait for it. The new leaders take it back when it follows.
    /// </summary>
    public void MoveToWhereRoomIs(Draft draft, NodeId full)
    {
        foreach (var (topic, partition) in draft.PartitionsOf(full, partition => partition.Leader == full
            && partition.Isr.Any(id =>
                id != full && draft.Image.IsActive(id) && draft.Sessions.HasRoom(id) && !draft.Health.IsDemoted(id))))
        {
            var change = Change(draft, topic, partition);
            if (partition.Isr.Length > MinIsrOf(draft.Image, topic.Name))
            {
                change.Isr = partition.Isr.Remove(full);
                change.Removed = full;
            }

            draft.Add(change.Build());
        }
    }

    /// <summary>A new controller's default may allow unclean elections that its predecessor's did not, and no event announces that.</summary>
    public void ElectUncleanlyOnce(Draft draft)
    {
        if (draft.HasElectedUncleanly)
        {
            return;
        }

        draft.HasElectedUncleanly = true;
        foreach (var (topic, partition) in Where(draft.Image, static partition => partition.Leader == NodeId.None))
        {
            draft.Add(ElectionOf(draft.Image, topic.Name) == LeaderElection.Unclean ? Change(draft, topic, partition).Build() : null);
        }
    }

    /// <summary>Elects leaders for the partitions of a returning broker that have none, and completes moves that waited for it.</summary>
    public void ElectMissingLeaders(Draft draft, NodeId id)
    {
        foreach (var (topic, partition) in draft.PartitionsOf(id, static one => one.Leader == NodeId.None || one.IsReassigning))
        {
            draft.Add(Change(draft, topic, partition).Build());
        }
    }
}
