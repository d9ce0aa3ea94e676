using ActorBroker.Client;
using ActorBroker.Metadata.Balancing;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.WebConsole.Http;

namespace ActorBroker.WebConsole.Reassignments;

/// <summary>Moving partitions to other brokers, and who leads them.</summary>
internal static class ReassignmentEndpoints
{
    public static void Map(RouteTable routes)
    {
        routes.Get("/reassignments", "Lists ongoing reassignments and their progress.",
            static () => ReassignmentJson.Default.IReadOnlyListReassignmentRow, ListAsync);
        routes.Ask("/reassignments/plan", "Proposes an even replica assignment and estimates the bytes to copy. Makes no changes.",
            static () => ReassignmentJson.Default.PlanBody, static () => ReassignmentJson.Default.Plan, PlanAsync);
        routes.Change("POST", "/reassignments", "Starts reassignments. Any throttle is removed when they complete.",
            static () => ReassignmentJson.Default.MovesBody, static () => ReassignmentJson.Default.IReadOnlyListPartitionResult,
            StartAsync);
        routes.Change("DELETE", "/reassignments", "Cancels reassignments and keeps the original replicas.",
            static () => ReassignmentJson.Default.PartitionsBody, static () => ReassignmentJson.Default.IReadOnlyListPartitionResult,
            CancelAsync);
        routes.Change("POST", "/elections", "Elects preferred leaders.", static () => ReassignmentJson.Default.PartitionsBody,
            static () => ReassignmentJson.Default.IReadOnlyListPartitionResult, ElectAsync);
    }

    private static async Task<IReadOnlyList<ReassignmentRow>> ListAsync(ConsoleRequest request)
    {
        var moves = await request.User.Admin.Partitions.ListReassignmentsAsync(request.Cancellation).ConfigureAwait(false);
        var sizes = (await SizesAsync(request, moves).ConfigureAwait(false)).ToDictionary(static one => one.Move.Partition);
        return [.. moves.Select(move => new ReassignmentRow(
            move.Partition.Topic, move.Partition.Partition, move.Replicas, move.Adding, move.Removing, sizes.GetValueOrDefault(move.Partition)?.DoneBytes, sizes.GetValueOrDefault(move.Partition)?.TotalBytes))];
    }

    private static async Task<IReadOnlyList<MoveSize>> SizesAsync(ConsoleRequest request, IReadOnlyList<PartitionReassignment> moves)
    {
        try
        {
            return await MoveSize.OfAsync(request.User.Admin, moves, request.Cancellation).ConfigureAwait(false);
        }
        catch (KafkaException refused) when (refused.Error == ErrorCode.ClusterAuthorizationFailed)
        {
            return [];
        }
    }

    private static async Task<Plan> PlanAsync(ConsoleRequest request, PlanBody body)
    {
        var (admin, cancellation) = (request.User.Admin, request.Cancellation);
        var brokers = (await admin.DescribeClusterAsync(cancellation).ConfigureAwait(false)).Brokers;
        int[] wanted = body.Brokers is { Count: > 0 } named ? [.. named.Distinct()] : [.. brokers.Select(static broker => broker.NodeId)];
        if (wanted.Except(brokers.Select(static broker => broker.NodeId)).ToArray() is { Length: > 0 } missing)
        {
            throw ProblemException.BadInput($"Unknown broker IDs: {string.Join(", ", missing)}.");
        }

        var topics = body.Topics is null ? await admin.ListTopicsAsync(includeInternal: true, cancellation).ConfigureAwait(false) : await admin.DescribeTopicsAsync(body.Topics, cancellation).ConfigureAwait(false);
        foreach (var topic in topics)
        {
            ProblemException.ThrowIf(topic.Error, $"topic '{topic.Name}'");
        }

        var sizes = (await admin.DescribeLogDirsAsync(cancellation: cancellation).ConfigureAwait(false)).SelectMany(static directory => directory.Replicas)
            .GroupBy(static replica => replica.Partition).ToDictionary(static one => one.Key, static one => one.Max(static replica => replica.SizeBytes));
        var partitions =
            from topic in topics.DistinctBy(static topic => topic.Name)
            from partition in topic.Partitions
            let name = new TopicPartition(topic.Name, partition.Partition)
            select new PartitionLoad(name, [.. partition.Replicas], sizes.GetValueOrDefault(name));
        var targets = brokers.Where(broker => wanted.Contains(broker.NodeId)).Select(static one => new BrokerLoad(one.NodeId, one.Rack));
        var plan = BalancePlanner.SpreadOver([.. targets], [.. partitions]);
        if (plan.Refusals is [var refusal, ..])
        {
            throw ProblemException.BadInput(refusal.Message);
        }

        var moves = plan.Moves.Select(static one => new PlannedMove(one.Partition.Topic, one.Partition.Partition, one.From, one.To, one.Bytes));
        return new Plan([.. moves], plan.Bytes);
    }

    private static async Task<IReadOnlyList<PartitionResult>> StartAsync(ConsoleRequest request, MovesBody body)
    {
        request.EnsureMayDescribe(AclResourceType.Cluster);
        if (body.Moves.Count == 0 || body.Throttle <= 0)
        {
            throw ProblemException.BadInput(body.Moves.Count == 0 ? "Specify at least one partition to move." : "'throttle' must be a positive number of bytes per second.");
        }

        var (admin, cancellation) = (request.User.Admin, request.Cancellation);
        var topics = (await admin.DescribeTopicsAsync(body.Moves.Select(static move => move.Topic).Distinct(), cancellation).ConfigureAwait(false)).ToDictionary(static topic => topic.Name);
        var moves = body.Moves.Select(move => (
            Partition: new TopicPartition(move.Topic, move.Partition),
            From: topics[move.Topic].Partitions.FirstOrDefault(one => one.Partition == move.Partition)?.Replicas ?? throw ProblemException.NotFound($"Partition {move.Topic}-{move.Partition} does not exist."),
            move.To)).ToList();
        if (body.Throttle is { } rate)
        {
            await new MoveThrottle(admin).SetAsync(moves, rate, null, cancellation).ConfigureAwait(false);
        }

        var results = await admin.Partitions.ReassignAsync(moves.DistinctBy(static one => one.Partition).ToDictionary(static one => one.Partition, static one => (IReadOnlyList<int>?)one.To), cancellation).ConfigureAwait(false);
        if (body.Throttle is not null)
        {
            ThrottleEnd.Follow(
                request.User, [.. moves.SelectMany(static one => one.From.Concat(one.To)).Distinct()], [.. topics.Keys],
                request.Services.Time);
        }

        return Rows(results);
    }

    private static async Task<IReadOnlyList<PartitionResult>> CancelAsync(ConsoleRequest request, PartitionsBody body)
    {
        var partitions = Names(body) ?? [.. (await request.User.Admin.Partitions.ListReassignmentsAsync(request.Cancellation).ConfigureAwait(false)).Select(static move => move.Partition)];
        return partitions.Count == 0 ? [] : Rows(await request.User.Admin.Partitions.ReassignAsync(partitions.ToDictionary(static one => one, static _ => (IReadOnlyList<int>?)null), request.Cancellation).ConfigureAwait(false));
    }

    /// <summary>Partitions that are led as they should be are no failure.</summary>
    private static async Task<IReadOnlyList<PartitionResult>> ElectAsync(ConsoleRequest request, PartitionsBody body) =>
        Rows((await request.User.Admin.Partitions.ElectLeadersAsync(Names(body), cancellation: request.Cancellation).ConfigureAwait(false)).Where(static one => one.Error != ErrorCode.ElectionNotNeeded));

    private static IReadOnlyCollection<TopicPartition>? Names(PartitionsBody body) => body.Partitions?.Select(static one => new TopicPartition(one.Topic, one.Partition)).Distinct().ToList();

    private static IReadOnlyList<PartitionResult> Rows(IEnumerable<OperationResult<TopicPartition>> results) =>
        [.. results.Select(static one => new PartitionResult(one.Item.Topic, one.Item.Partition, one.Succeeded ? null : $"{one.Error.KafkaName()}: {one.Message ?? one.Error.Message()}"))];
}
