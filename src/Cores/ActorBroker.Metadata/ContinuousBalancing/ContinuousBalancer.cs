using ActorBroker.Metadata.Balancing;
using ActorBroker.Model;
using ActorBroker.Model.Options;

namespace ActorBroker.Metadata.ContinuousBalancing;

/// <summary>Decides when to plan, and which moves to start or cancel. It serves one controller term, one round at a time.</summary>
/// <remarks>A plan is followed to its end unless the brokers change, because part of a plan need not be an improvement.</remarks>
internal sealed class ContinuousBalancer
{
    private readonly BrokerOutages outages = new();
    private Dictionary<TopicIdPartition, (long Bytes, MonotonicTime Since)> progress = [];
    private List<(int Id, BrokerEpoch? Epoch, BrokerAvailability Availability, bool IsCordoned)> members = [];
    private List<int> full = [];
    private PlanExecution execution = new([]);
    private IReadOnlyList<BalanceRefusal> refusals = [];
    private (Scope Scope, long ManualChanges)? plannedFor;
    private MonotonicTime settledAt;
    private MonotonicTime nextPlanAt;
    private MonotonicTime lastRoundAt;

    /// <summary>The moves that may start. Each value includes the earlier ones.</summary>
    private enum Scope
    {
        Nothing,
        Repairs,
        Drains,
        Everything,
    }

    public BalancerRound RunRound(ControllerState state, BalancingOptions options, MonotonicTime now)
    {
        if (now - lastRoundAt > BalancerView.MaxReportAgeMs(options) + options.SettleTimeMs)
        {
            // Balancing was off, so brokers may have come and gone unobserved.
            outages.Clear();
            members = [];
        }

        lastRoundAt = now;
        var view = new BalancerView(state, options, outages, now);
        ObserveBrokers(view, options, now);
        var (scope, restriction) = ScopeOf(view, state.Balancer, options, now);
        if (plannedFor != (scope, state.Balancer.ManualChanges) || (now >= nextPlanAt && view.OwnMoves.Count == 0))
        {
            Plan(view, scope, options);
            (plannedFor, nextPlanAt) = ((scope, state.Balancer.ManualChanges), now + options.SettleTimeMs);
        }

        var steps = execution.NextSteps(view, options.MaxMoves - view.OwnMoves.Count);
        if (steps.Count > 0 || view.OwnMoves.Count > 0)
        {
            // Removed replicas free their space with a delay, and traffic takes time to follow its leaders.
            nextPlanAt = now + options.SettleTimeMs;
        }

        var command = new TakeBalancerSteps([.. Cancellations(view, options, now), .. steps], state.Balancer.ManualChanges);
        return new BalancerRound(command, execution.Remaining, refusals, restriction);
    }

    private void ObserveBrokers(BalancerView view, BalancingOptions options, MonotonicTime now)
    {
        var current = view.Brokers.ConvertAll(broker =>
            (broker.Id, view.Image.Brokers.GetValueOrDefault(new(broker.Id))?.Epoch, broker.Availability, broker.IsCordoned));
        if (!current.SequenceEqual(members))
        {
            (settledAt, plannedFor) = (now + options.SettleTimeMs, null);
        }
        else if (view.Full.Except(full).Any())
        {
            plannedFor = null;
        }

        (members, full) = (current, view.Full);
    }

    private (Scope, string?) ScopeOf(BalancerView view, BalancerInputs inputs, BalancingOptions options, MonotonicTime now)
    {
        var absent = view.Brokers.Find(static one => one.Availability is BrokerAvailability.Offline or BrokerAvailability.Maintenance);
        return !options.Enabled ? (Scope.Nothing, "balancing.enabled is false on the controller")
            : now - inputs.LastManualChangeAt < options.ManualPauseMs ? (Scope.Nothing, "a client has recently changed a reassignment")
            : view.HasManualMoves ? (Scope.Repairs, "manual reassignments are in progress")
            : now < settledAt ? (Scope.Repairs, "the brokers or the controller have recently changed")
            : absent is { Availability: BrokerAvailability.Maintenance } ? (Scope.Drains, $"broker {absent.Id} is in maintenance")
            : absent is not null ? (Scope.Drains, $"broker {absent.Id} is down, is flapping or does not have balancing.enabled")
            : (Scope.Everything, null);
    }

    private void Plan(BalancerView view, Scope scope, BalancingOptions options)
    {
        var hasLost = view.Brokers.Exists(static broker => broker.Availability == BrokerAvailability.Lost);
        if (scope == Scope.Nothing || (scope == Scope.Repairs && !hasLost && full.Count == 0))
        {
            (execution, refusals) = (new([]), []);
            return;
        }

        var limits = new PlannerOptions
        {
            Tolerance = options.TolerancePercentage / 100.0,
            ToleratedBytes = options.ToleratedBytes,
            MaxDiskUse = options.MaxDiskPercentage / 100.0,

            // A second replica in one rack is better than a missing replica.
            AllowFewerRacks = hasLost,
        };
        var cluster = view.ToPlannerInput();
        var plan = scope == Scope.Everything || full.Count > 0
            ? BalancePlanner.Rebalance(cluster, limits)
            : BalancePlanner.Drain(cluster, limits);
        refusals = [.. plan.Refusals.Where(static refusal => refusal.Obstacle != BalanceObstacle.Pinned)];
        execution = new(plan.Moves.Where(move => scope >= ScopeFor(move))
            .Select(move => (new TopicIdPartition(view.Image.Topics[move.Partition.Topic].Id, move.Partition.Partition), move)));
    }

    private Scope ScopeFor(BalanceMove move) => move.Reason switch
    {
        MoveReason.LostBroker => Scope.Repairs,
        _ when move.Bytes > 0 && move.Removed.Any(full.Contains) => Scope.Repairs,
        MoveReason.Drain => Scope.Drains,
        _ => Scope.Everything,
    };

    private List<BalancerStep> Cancellations(BalancerView view, BalancingOptions options, MonotonicTime now)
    {
        var steps = new List<BalancerStep>();
        (var earlier, progress) = (progress, []);
        foreach (var (id, partition) in view.OwnMoves.OrderBy(static move => (move.Id.TopicId.Value, move.Id.Partition)))
        {
            var bytes = partition.Adding.Sum(broker => view.BytesOf(broker, id));
            progress[id] = earlier.TryGetValue(id, out var seen) && seen.Bytes == bytes ? seen : (bytes, now);
            var reason = view.Image.Modes.Draining.Overlaps(partition.Adding) ? "the target is being decommissioned"
                : partition.Adding.Any(broker => full.Contains(broker.Value)) ? "the target's disk is full"
                : now - progress[id].Since >= options.StalledMoveTimeoutMs ? "the copy makes no progress"
                : null;
            if (reason is not null)
            {
                steps.Add(new BalancerStep(id, partition.Epoch, null, reason));
            }
        }

        return steps;
    }
}
