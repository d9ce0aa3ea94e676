using System.Diagnostics;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Balancing;

/// <summary>
/// The balancing operations of the command line and the console. Their only state is the cluster's: broker modes and
/// reassignments. Any client can therefore resume or cancel an operation.
/// </summary>
internal sealed class ClusterBalancer(KafkaAdmin admin)
{
    private const int MaxPlans = 10;

    /// <summary>How long a cancellation watches for moves that a running operation was about to start.</summary>
    private static readonly TimeSpan CancelWindow = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxCleanupTime = TimeSpan.FromSeconds(30);

    private readonly BalancingAdmin modes = new(admin);

    /// <summary>Plans a request without changing anything.</summary>
    public async Task<BalancePreview> PreviewAsync(BalanceRequest request, CancellationToken cancellation)
    {
        // A wrong address fails here. Later steps wait until the cluster has noticed a broker that just stopped.
        await admin.DescribeClusterAsync(cancellation);
        return await PlanAsync(request, cancellation);
    }

    /// <summary>Runs an operation to its end. The token only stops further moves from starting; see <see cref="CancelAsync"/>.</summary>
    /// <exception cref="BalanceException">The operation is refused, or another client cancelled it.</exception>
    public async Task<BalanceOutcome> RunAsync(BalancePreview preview, Action<BalanceProgress> report, CancellationToken cancellation)
    {
        ThrowIfRefused(preview);
        var request = preview.Request;
        await CheckPermissionAsync(request, cancellation);
        var throttle = new BalanceThrottle(admin, request.ThrottleBytesPerSecond);
        await throttle.CheckPermissionAsync(preview.Plan.Moves.Select(static move => move.Partition.Topic), cancellation);
        var registered = await admin.DescribeRegisteredBrokersAsync(cancellation);
        var marked = request.Brokers.Intersect(registered.Select(static broker => broker.Id)).ToList();
        await SetModeAsync(marked, ModeOf(request), cancellation);
        if (request.Operation == BalanceOperation.Maintenance)
        {
            return await AwaitLeadersAsync(preview, marked, report, cancellation);
        }

        // A copy to a leaving broker is wasted, and never ends if that broker is dead.
        if (preview.Running.Any(AddsToLeaving))
        {
            await RevertAsync(AddsToLeaving, cancellation);
            preview = await PlanAsync(request, cancellation);
        }

        var outcome = await MoveThrottledAsync(preview, marked, throttle, report, cancellation);
        return request.Operation == BalanceOperation.Decommission
            ? outcome with { NextSteps = await RetireAsync(request.Brokers, cancellation) }
            : outcome;

        bool AddsToLeaving(PartitionReassignment move) => move.Adding.Intersect(request.Brokers).Any();
    }

    /// <summary>Returns the request's brokers to service and reverts its moves in progress. Completed moves stay.</summary>
    /// <returns>The number of reverted moves.</returns>
    public async Task<int> CancelAsync(BalanceRequest request, CancellationToken cancellation)
    {
        await CheckPermissionAsync(request, cancellation);
        var current = await modes.DescribeModesAsync(cancellation);
        var registered = (await admin.DescribeRegisteredBrokersAsync(cancellation)).Select(static broker => broker.Id).ToHashSet();
        var running = await admin.Partitions.ListReassignmentsAsync(cancellation);
        foreach (var broker in request.Brokers)
        {
            if (!registered.Contains(broker) && !running.Any(move => move.Removing.Contains(broker)))
            {
                throw new BalanceException($"Broker {broker} is not registered. The brokers are {string.Join(", ", registered.Order())}.");
            }

            if (current.Of(new NodeId(broker)) is not BrokerMode.Normal and var mode && mode != ModeOf(request))
            {
                var state = mode == BrokerMode.Draining ? "being decommissioned" : "in maintenance";
                throw new BalanceException($"Broker {broker} is {state}. Cancel that operation instead.");
            }
        }

        await SetModeAsync([.. request.Brokers.Where(registered.Contains)], BrokerMode.Normal, cancellation);
        var reverted = request.Operation switch
        {
            BalanceOperation.Rebalance => await RevertAsync(static _ => true, cancellation),
            BalanceOperation.Decommission => await RevertAsync(move => move.Removing.Intersect(request.Brokers).Any(), cancellation),
            BalanceOperation.ReplicationFactor => await RevertAsync(move => request.Topics.Contains(move.Partition.Topic), cancellation),
            _ => 0,
        };
        if (request.Operation != BalanceOperation.Maintenance && (reverted > 0 || running.Count == 0))
        {
            await ClusterPolling.RetryAsync(() => BalanceThrottle.RemoveAbandonedAsync(admin, cancellation), cancellation);
        }

        return reverted;
    }

    private static BrokerMode ModeOf(BalanceRequest request) =>
        request.Operation == BalanceOperation.Maintenance ? BrokerMode.Maintenance : BrokerMode.Draining;

    private static void ThrowIfRefused(BalancePreview preview)
    {
        if (preview.Refusals is [var first, ..])
        {
            throw new BalanceException(first);
        }
    }

    /// <summary>A broker's mode needs only AlterConfigs, so a caller without Alter would change it and then fail at the moves.</summary>
    private async Task CheckPermissionAsync(BalanceRequest request, CancellationToken cancellation)
    {
        if (request.Operation == BalanceOperation.Decommission && !await admin.Partitions.MayReassignAsync(cancellation))
        {
            throw new KafkaException(
                ErrorCode.ClusterAuthorizationFailed,
                "Starting or cancelling a decommission requires Alter on the cluster. Nothing was changed.");
        }
    }

    private Task<BalancePreview> PlanAsync(BalanceRequest request, CancellationToken cancellation) => ClusterPolling.RetryAsync(
        async () =>
        {
            var cluster = await ObservedCluster.ReadAsync(admin, cancellation);
            return await new BalancePreviewer(admin, request, cluster).PreviewAsync(cancellation);
        },
        cancellation);

    /// <summary>Returns once the mode can be read back.</summary>
    private Task SetModeAsync(List<int> brokers, BrokerMode mode, CancellationToken cancellation) => ClusterPolling.UntilAsync(
        async () =>
        {
            foreach (var broker in brokers)
            {
                await modes.SetModeAsync(broker, mode, cancellation);
            }

            return await HaveModeAsync(brokers, mode, cancellation);
        },
        cancellation);

    private async Task<bool> HaveModeAsync(List<int> brokers, BrokerMode mode, CancellationToken cancellation) => brokers.Count == 0
        || (await modes.DescribeModesAsync(cancellation) is var current && brokers.TrueForAll(id => current.Of(new NodeId(id)) == mode));

    private Task UntilDoneOrCancelledAsync(List<int> marked, BrokerMode mode, Func<Task<bool>> step, CancellationToken cancellation)
    {
        var withoutMode = new Stopwatch();
        return ClusterPolling.UntilAsync(GuardedStepAsync, cancellation);

        async Task<bool> GuardedStepAsync()
        {
            if (await HaveModeAsync(marked, mode, cancellation))
            {
                withoutMode.Reset();
                return await step();
            }

            withoutMode.Start();
            return withoutMode.Elapsed > ClusterPolling.MaxMetadataLag
                ? throw new BalanceException("Another client cancelled or completed the operation, so no further moves were started.")
                : false;
        }
    }

    private async Task<BalanceOutcome> MoveThrottledAsync(
        BalancePreview preview, List<int> marked, BalanceThrottle throttle, Action<BalanceProgress> report, CancellationToken cancellation)
    {
        await ClusterPolling.RetryAsync(() => TakeOverThrottleAsync(preview, throttle, cancellation), cancellation);
        BalanceOutcome outcome;
        try
        {
            outcome = await MoveAsync(preview, marked, throttle, report, cancellation);
        }
        catch
        {
            // If this fails too, the next command removes the throttle.
            await throttle.RemoveAsync(CancellationToken.None).WaitAsync(MaxCleanupTime, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }

        await ClusterPolling.RetryAsync(() => throttle.RemoveAsync(CancellationToken.None), cancellation);
        return outcome;
    }

    /// <summary>Replaces the throttle of a killed command. While unrelated moves run, it may belong to a command that is alive.</summary>
    private async Task TakeOverThrottleAsync(BalancePreview preview, BalanceThrottle throttle, CancellationToken cancellation)
    {
        if (preview.Request.ThrottleBytesPerSecond is not null)
        {
            await throttle.AdoptAsync(cancellation);
        }
        else if (preview.Running.Count > 0 || (await admin.Partitions.ListReassignmentsAsync(cancellation)).Count == 0)
        {
            await BalanceThrottle.RemoveAbandonedAsync(admin, cancellation);
        }
    }

    private async Task<BalanceOutcome> MoveAsync(
        BalancePreview preview, List<int> marked, BalanceThrottle throttle, Action<BalanceProgress> report, CancellationToken cancellation)
    {
        var (moves, bytes) = (0, 0L);
        for (var attempt = 0; attempt < MaxPlans; attempt++)
        {
            ThrowIfRefused(preview);
            var execution = new MoveRunner(admin, preview, throttle, progress => report(progress with
            {
                DoneMoves = moves + progress.DoneMoves,
                TotalMoves = moves + progress.TotalMoves,
                DoneBytes = bytes + progress.DoneBytes,
                TotalBytes = bytes + progress.TotalBytes,
            }));
            await UntilDoneOrCancelledAsync(marked, BrokerMode.Draining, () => execution.StepAsync(cancellation), cancellation);
            (moves, bytes) = (moves + execution.DoneMoves, bytes + execution.DoneBytes);

            // Sizes and traffic keep changing, so a rebalance ends with its plan. The other operations verify their result.
            if (preview.Request.Operation == BalanceOperation.Rebalance && !execution.IsOutdated)
            {
                return new BalanceOutcome(moves, bytes, []);
            }

            preview = await PlanAsync(preview.Request, cancellation);
            if (preview is { Plan.Moves: [], Running: [], Refusals: [] })
            {
                return new BalanceOutcome(moves, bytes, []);
            }
        }

        throw new BalanceException($"Partitions kept changing during {MaxPlans} plans. Stop other tools that move them, and try again.");
    }

    /// <summary>The controller moves the leaders off a broker in maintenance.</summary>
    private async Task<BalanceOutcome> AwaitLeadersAsync(
        BalancePreview preview, List<int> marked, Action<BalanceProgress> report, CancellationToken cancellation)
    {
        var staying = preview.Plan.Refusals.Select(static refusal => refusal.Partition).ToHashSet();
        var total = preview.Plan.Moves.Count;
        await UntilDoneOrCancelledAsync(marked, BrokerMode.Maintenance, CheckAsync, cancellation);
        return new BalanceOutcome(total, 0, []);

        async Task<bool> CheckAsync()
        {
            var led = (from topic in await admin.ListTopicsAsync(includeInternal: true, cancellation)
                       from partition in topic.Partitions
                       where marked.Contains(partition.Leader)
                       select new TopicPartition(topic.Name, partition.Partition)).Except(staying).ToList();
            total = Math.Max(total, led.Count);
            report(new BalanceProgress(total - led.Count, total, 0, 0, null, led is [] ? null : $"another in-sync replica of {led[0]}"));
            return led.Count == 0;
        }
    }

    private async Task<List<string>> RetireAsync(IReadOnlyList<int> brokers, CancellationToken cancellation)
    {
        var live = (await admin.DescribeClusterAsync(cancellation)).Brokers.Select(static broker => broker.NodeId);
        var voters = (await admin.DescribeQuorumAsync(cancellation)).Voters.Select(static voter => voter.NodeId);
        await ClusterPolling.UntilAsync(() => VoterRemoval.StepAsync(admin, brokers, cancellation), cancellation);
        foreach (var broker in brokers)
        {
            try
            {
                await admin.UnregisterBrokerAsync(broker, cancellation);
            }
            catch (KafkaException error) when (error.Error == ErrorCode.BrokerIdNotRegistered)
            {
                // An earlier attempt has unregistered it.
            }
        }

        return
        [
            .. brokers.Intersect(live).Select(static id => $"Stop node {id}. Until then, it is listed as draining and stays empty."),
            .. brokers.Intersect(voters)
                .Select(static id => $"Remove node {id} from cluster.voters when convenient. No node needs a restart."),
        ];
    }

    private async Task<int> RevertAsync(Func<PartitionReassignment, bool> matches, CancellationToken cancellation)
    {
        HashSet<TopicPartition> reverted = [];
        var watched = Stopwatch.StartNew();
        await ClusterPolling.UntilAsync(StepAsync, cancellation);
        return reverted.Count;

        async Task<bool> StepAsync()
        {
            var targets = (await admin.Partitions.ListReassignmentsAsync(cancellation)).Where(matches)
                .ToDictionary(static move => move.Partition, static IReadOnlyList<int>? (_) => null);
            var results = targets.Count == 0 ? [] : await admin.Partitions.ReassignAsync(targets, cancellation);
            foreach (var result in results.Where(static result => result.Error != ErrorCode.NoReassignmentInProgress))
            {
                result.ThrowIfFailed();
                reverted.Add(result.Item);
            }

            return targets.Count == 0 && watched.Elapsed > CancelWindow;
        }
    }
}
