using System.Diagnostics;
using ActorBroker.Client;
using ActorBroker.Metadata.Balancing;
using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Balancing;

/// <summary>Carries out one plan with ordinary reassignments and elections. A step that fails can be repeated.</summary>
internal sealed class MoveRunner(KafkaAdmin admin, BalancePreview preview, BalanceThrottle throttle, Action<BalanceProgress> report)
{
    private readonly MoveQueue queue = new(preview.Plan, preview.Request.MaxMoves);
    private readonly Dictionary<TopicPartition, ActiveMove> active = [];
    private readonly Stopwatch clock = Stopwatch.StartNew();
    private readonly TimeLeftEstimator estimator = new();

    /// <summary>The reassignments that were already running, with the bytes that each copies.</summary>
    private readonly Dictionary<TopicPartition, long> inherited = preview.Running.ToDictionary(static move => move.Partition, _ => 0L);

    public int DoneMoves { get; private set; }

    public long DoneBytes { get; private set; }

    /// <summary>Gets whether a move was skipped because its partition changed after planning.</summary>
    public bool IsOutdated { get; private set; }

    /// <summary>Advances the moves, and returns whether all have ended.</summary>
    public async Task<bool> StepAsync(CancellationToken cancellation)
    {
        var running = (await admin.Partitions.ListReassignmentsAsync(cancellation)).ToDictionary(static move => move.Partition);
        await CheckInheritedAsync(running, cancellation);
        await CheckSubmittedAsync(running, cancellation);
        await ReportAsync(running, cancellation);
        if (inherited.Count > 0)
        {
            await ThrottleAsync(cancellation);
        }
        else if (active.Values.All(static move => move.DivertedAt is null))
        {
            queue.Take().ForEach(move => active.Add(move.Partition, new ActiveMove(move)));
            if (active.Count == 0 && queue.Pending is [var blocked, ..] && !IsOutdated)
            {
                throw new BalanceException($"Broker(s) {string.Join(", ", blocked.Added)} lack the disk space to copy "
                    + $"{blocked.Partition} before other replicas leave. Free some space or add a broker.");
            }

            if (active.Count == 0)
            {
                return true;
            }

            await ThrottleAsync(cancellation);
            await SubmitAsync(running, cancellation);
        }

        return false;
    }

    private static BalanceException Diverted(TopicPartition partition) =>
        new($"The move of {partition} was cancelled or replaced, so no further moves were started.");

    private static bool Targets(PartitionReassignment? running, BalanceMove move) =>
        running is not null && running.Replicas.Except(running.Removing).SequenceEqual(move.To);

    /// <summary>Returns whether the move still starts from the planned replicas, and drops no in-sync replica needlessly.</summary>
    private static bool IsStillValid(BalanceMove move, PartitionDescription current) => current.Replicas.SequenceEqual(move.From)
        && current.Isr.Union(move.Added).Intersect(move.To).Count() >= Math.Min(current.Isr.Count, move.To.Length);

    private Task ThrottleAsync(CancellationToken cancellation) => throttle.ApplyAsync(
        [
            .. from move in preview.Running
               where inherited.ContainsKey(move.Partition)
               select new ThrottledCopy(move.Partition, move.Replicas.Except(move.Adding), move.Adding),
            .. from entry in active.Values
               where entry.Move.Added.Any()
               select new ThrottledCopy(entry.Move.Partition, entry.Move.From, entry.Move.Added),
        ],
        cancellation);

    private async Task CheckInheritedAsync(Dictionary<TopicPartition, PartitionReassignment> running, CancellationToken cancellation)
    {
        var ended = preview.Running.Where(move => inherited.ContainsKey(move.Partition) && !running.ContainsKey(move.Partition)).ToList();
        var partitions = await DescribeAsync(ended.Select(static move => move.Partition), cancellation);
        foreach (var move in ended)
        {
            if (partitions.TryGetValue(move.Partition, out var current) && move.Adding.Except(current.Replicas).Any())
            {
                throw Diverted(move.Partition);
            }

            inherited.Remove(move.Partition, out var bytes);
            DoneMoves++;
            DoneBytes += bytes;
        }
    }

    private async Task CheckSubmittedAsync(Dictionary<TopicPartition, PartitionReassignment> running, CancellationToken cancellation)
    {
        var partitions = await DescribeAsync(active.Keys, cancellation);
        List<TopicPartition> elections = [];
        foreach (var (id, entry) in active.Where(static entry => entry.Value.IsSubmitted).ToList())
        {
            var move = entry.Move;
            if (!partitions.TryGetValue(id, out var current))
            {
                End(id, isComplete: false);
            }
            else if (Targets(running.GetValueOrDefault(id), move))
            {
                entry.DivertedAt = null;
            }
            else if (running.ContainsKey(id) || !current.Replicas.SequenceEqual(move.To))
            {
                entry.DivertedAt ??= clock.Elapsed;
                if (clock.Elapsed - entry.DivertedAt > ClusterPolling.MaxMetadataLag)
                {
                    throw Diverted(id);
                }
            }
            else if (move.Leader == move.To[0] && current.Leader != move.Leader && !entry.IsElected)
            {
                entry.DivertedAt = null;
                elections.Add(id);
            }
            else
            {
                End(id, isComplete: true);
            }
        }

        foreach (var result in elections.Count == 0 ? [] : await admin.Partitions.ElectLeadersAsync(elections, false, cancellation))
        {
            // The controller elects a preferred leader that is unavailable now once it is back in sync.
            if (result.Error is not (ErrorCode.ElectionNotNeeded or ErrorCode.PreferredLeaderNotAvailable))
            {
                result.ThrowIfFailed();
            }

            active[result.Item].IsElected = true;
        }
    }

    private async Task SubmitAsync(Dictionary<TopicPartition, PartitionReassignment> running, CancellationToken cancellation)
    {
        var waiting = active.Where(static entry => !entry.Value.IsSubmitted).ToDictionary();
        var partitions = await DescribeAsync(waiting.Keys, cancellation);
        var targets = new Dictionary<TopicPartition, IReadOnlyList<int>?>();
        foreach (var (id, entry) in waiting)
        {
            var resting = running.ContainsKey(id) ? null : partitions.GetValueOrDefault(id);
            if (Targets(running.GetValueOrDefault(id), entry.Move) || resting?.Replicas.SequenceEqual(entry.Move.To) == true)
            {
                entry.IsSubmitted = true;
            }
            else if (resting is not null && IsStillValid(entry.Move, resting))
            {
                targets.Add(id, entry.Move.To);
            }
            else
            {
                End(id, isComplete: false);
            }
        }

        foreach (var result in targets.Count == 0 ? [] : await admin.Partitions.ReassignAsync(targets, cancellation))
        {
            KafkaException.ThrowIf(result.Error, $"Failed to move {result.Item}: {result.Message}");
            active[result.Item].IsSubmitted = true;
        }
    }

    private void End(TopicPartition partition, bool isComplete)
    {
        var move = active[partition].Move;
        active.Remove(partition);
        queue.Release(move, isComplete);
        IsOutdated |= !isComplete;
        if (isComplete)
        {
            DoneMoves++;
            DoneBytes += move.Bytes;
        }
    }

    private async Task ReportAsync(Dictionary<TopicPartition, PartitionReassignment> running, CancellationToken cancellation)
    {
        var copying = running.Values.Where(move => active.ContainsKey(move.Partition) || inherited.ContainsKey(move.Partition)).ToList();
        var done = DoneBytes + active.Values.Where(static entry => entry.IsElected).Sum(static entry => entry.Move.Bytes);
        foreach (var size in await MoveSize.OfAsync(admin, copying, cancellation))
        {
            // Partitions grow and shrink while they move. Scaling to the planned size keeps the total steady.
            var id = size.Move.Partition;
            var planned = active.TryGetValue(id, out var entry) ? entry.Move.Bytes : inherited[id] = size.TotalBytes;
            done += (long)((double)planned * size.DoneBytes / Math.Max(1, size.TotalBytes));
        }

        var remaining = queue.Pending.Concat(active.Values.Select(static entry => entry.Move)).ToList();
        var moves = DoneMoves + inherited.Count + remaining.Count;
        var total = DoneBytes + inherited.Values.Sum() + remaining.Sum(static move => move.Bytes);
        var live = (await admin.DescribeClusterAsync(cancellation)).Brokers.Select(static broker => broker.NodeId);
        var waitingFor = copying.SelectMany(static move => move.Adding).Except(live)
            .Select(static broker => $"broker {broker}, which is down").FirstOrDefault();
        var timeLeft = total > 0 ? estimator.Add(clock.Elapsed, done, total) : estimator.Add(clock.Elapsed, DoneMoves, moves);
        report(new BalanceProgress(DoneMoves, moves, done, total, waitingFor is null ? timeLeft : null, waitingFor));
    }

    private async Task<Dictionary<TopicPartition, PartitionDescription>> DescribeAsync(
        IEnumerable<TopicPartition> partitions, CancellationToken cancellation)
    {
        var names = partitions.Select(static partition => partition.Topic).ToHashSet();
        return (names.Count == 0 ? [] : await admin.DescribeTopicsAsync(names, cancellation))
            .SelectMany(static topic => topic.Partitions.Select(state => (new TopicPartition(topic.Name, state.Partition), state)))
            .ToDictionary();
    }

    private sealed class ActiveMove(BalanceMove move)
    {
        public BalanceMove Move => move;

        public bool IsSubmitted { get; set; }

        public bool IsElected { get; set; }

        /// <summary>Gets or sets the time since which the partition is neither at its target nor moving there.</summary>
        public TimeSpan? DivertedAt { get; set; }
    }
}
