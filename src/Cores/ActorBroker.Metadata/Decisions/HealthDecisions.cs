using ActorBroker.Model;

namespace ActorBroker.Metadata.Decisions;

/// <summary>Routes around a broker with a sick disk or a stalled link, and gives it its partitions back when it has recovered.</summary>
internal sealed class HealthDecisions(ControllerOptions options, PartitionRules partitions, ElectionDecisions elections)
{
    /// <summary>How long after a demotion or a short silence a broker regains each preferred partition as soon as it is in sync again.</summary>
    private const int ReturnWindowMs = 60_000;

    /// <summary>Returns the response to the heartbeat's report, or null if it has none.</summary>
    public HealthSummary? Decide(Draft draft, BrokerHeartbeat heartbeat)
    {
        var id = heartbeat.Id;
        draft.Health = draft.Health.With(id, heartbeat.Health, draft.Image, options, draft.Now);
        if (draft.Health.IsDemoted(id))
        {
            Demote(draft, id, draft.Health.IsStuck(id));
        }
        else if (options.AutoLeaderRebalance && (IsRecent(draft.Health.RestoredAt(id)) || IsRecent(draft.Steadiness.ResumedAt(id))))
        {
            elections.ReturnLeaders(draft, id);
        }

        return heartbeat.Health is null ? null : draft.Health.Summarize(id, draft.Image, options, draft.Now);

        bool IsRecent(MonotonicTime? time) => time is { } at && draft.Now - at <= ReturnWindowMs;
    }

    /// <summary>Moves the broker's leaders and removes it from the ISRs, wherever enough healthy replicas are in sync.</summary>
    private void Demote(Draft draft, NodeId id, bool isHung)
    {
        foreach (var (topic, partition) in draft.PartitionsOf(id, partition => partition.Isr.Contains(id)))
        {
            var healthy = partition.Isr.Count(other => draft.Image.IsActive(other) && !draft.Health.IsDemoted(other));
            if (healthy == 0)
            {
                continue;
            }

            // A slow replica still protects records, so it stays rather than leaving them to fewer than half of the replicas.
            var change = partitions.Change(draft, topic, partition);
            if (healthy >= partitions.MinIsrOf(draft.Image, topic.Name) && (isHung || healthy * 2 >= partition.Replicas.Length))
            {
                change.Isr = partition.Isr.Remove(id);
            }

            draft.Add(change.Build());
        }
    }
}
