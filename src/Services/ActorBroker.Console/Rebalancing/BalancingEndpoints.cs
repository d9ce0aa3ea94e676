using ActorBroker.Balancing;
using ActorBroker.Client;
using ActorBroker.WebConsole.Http;

namespace ActorBroker.WebConsole.Rebalancing;

/// <summary>Rebalancing, decommissioning, maintenance and replication factor changes. A node runs one operation at a time.</summary>
internal sealed class BalancingEndpoints
{
    private readonly Lock gate = new();
    private volatile BalancingJob? job;

    public void Map(RouteTable routes)
    {
        routes.Get("/balancing", "Lists the brokers that are draining or in maintenance, and shows this node's latest operation.",
            static () => BalancingJson.Default.BalancingOverview, DescribeAsync);
        routes.Ask("/balancing/plan", "Previews an operation: rebalance, decommission, maintenance or replication-factor.",
            static () => BalancingJson.Default.BalancingBody, static () => BalancingJson.Default.BalancingPlanView, PlanAsync);
        routes.Change("POST", "/balancing", "Starts or resumes an operation in the background.",
            static () => BalancingJson.Default.BalancingBody, static () => BalancingJson.Default.BalancingJobView, StartAsync);
        routes.Change("DELETE", "/balancing", "Cancels an operation, or ends maintenance. Completed moves stay.",
            static () => BalancingJson.Default.BalancingBody, static () => BalancingJson.Default.BalancingCancellation, CancelAsync);
    }

    private async Task<BalancingOverview> DescribeAsync(ConsoleRequest request)
    {
        request.EnsureMayDescribe(AclResourceType.Cluster);
        var view = job?.View;
        var modes = await new BalancingAdmin(request.User.Admin).DescribeModesAsync(request.Cancellation);
        return new([.. modes.Draining.Select(static id => id.Value)], [.. modes.Maintenance.Select(static id => id.Value)], view);
    }

    private static async Task<BalancingPlanView> PlanAsync(ConsoleRequest request, BalancingBody body)
    {
        request.EnsureMayDescribe(AclResourceType.Cluster);
        var preview = await PreviewAsync(request, body);
        var brokers = preview.Plan.Brokers
            .Select(static row => new BalancingBrokerRow(row.Broker.Id, row.Broker.Rack, row.Before, row.After));
        var moves = preview.Plan.Moves.Select(static move =>
            new BalancingMoveRow(move.Partition.Topic, move.Partition.Partition, move.From, move.To, move.Bytes, move.Explanation));
        return new([.. brokers], [.. moves], preview.Plan.Bytes, preview.Refusals, preview.Warnings, preview.Running.Count);
    }

    private async Task<BalancingJobView> StartAsync(ConsoleRequest request, BalancingBody body)
    {
        EnsureMayAlter(request);
        var preview = await PreviewAsync(request, body);
        if (preview.Refusals is [var refusal, ..])
        {
            throw ProblemException.Conflict(refusal);
        }

        lock (gate)
        {
            if (job is { IsRunning: true })
            {
                throw ProblemException.Conflict(
                    $"A {job.View.Request.Operation} operation is in progress.", "Wait for it to complete, or cancel it.");
            }

            job = new BalancingJob(body, preview, request.User, request.Services.Stopping);
            return job.View;
        }
    }

    private async Task<BalancingCancellation> CancelAsync(ConsoleRequest request, BalancingBody body)
    {
        EnsureMayAlter(request);
        var canceled = body.ToRequest();

        // A standalone console cannot check permissions. There, another user's job stops when it sees its moves reverted.
        if (job is { } latest && latest.Overlaps(canceled)
            && (request.User.Connect is not null || latest.Principal == request.User.Principal))
        {
            await latest.StopAsync();
        }

        return new(await OrConflictAsync(new ClusterBalancer(request.User.Admin).CancelAsync(canceled, request.Services.Stopping)));
    }

    private static void EnsureMayAlter(ConsoleRequest request)
    {
        if (request.User.Connect is not null)
        {
            request.Hosted.Caller.Demand(AclOperation.Alter, AclResourceType.Cluster, "");
        }
    }

    private static Task<BalancePreview> PreviewAsync(ConsoleRequest request, BalancingBody body) =>
        OrConflictAsync(new ClusterBalancer(request.User.Admin).PreviewAsync(body.ToRequest(), request.Cancellation));

    private static async Task<T> OrConflictAsync<T>(Task<T> operation)
    {
        try
        {
            return await operation;
        }
        catch (BalanceException error)
        {
            throw ProblemException.Conflict(error.Message);
        }
    }
}
