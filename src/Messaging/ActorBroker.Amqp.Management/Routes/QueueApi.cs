using System.Text.Json.Nodes;
using ActorBroker.Amqp.Management.Common;
using ActorBroker.Amqp.Management.Messages;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Amqp.Management.Routes;

/// <summary>The routes for queues.</summary>
internal static class QueueApi
{
    public static ManagementRoute[] Routes =>
    [
        ManagementRoute.List("queues", "Lists the queues.", ListAsync),
        ManagementRoute.List("queues/{vhost}", "Lists the queues of a virtual host.", ListAsync),
        new("GET", "queues/{vhost}/{name}", "Returns a queue with its exact counts and its consumers.", GetAsync) { Query = ["columns"] },
        new("PUT", "queues/{vhost}/{name}", "Creates a queue, or checks that the existing one is equivalent.", PutAsync),
        new("DELETE", "queues/{vhost}/{name}", "Deletes a queue with its messages.", DeleteAsync) { Query = ["if-empty", "if-unused"] },
        new("DELETE", "queues/{vhost}/{name}/contents", "Deletes the ready messages of a queue.", PurgeAsync)
        {
            Query = [EntityMessages.Parameter],
        },
    ];

    /// <summary>Returns the queues in the request's scope that the caller may describe, which excludes the delay queues.</summary>
    public static List<QueueDefinition> Visible(ManagementCall call)
    {
        var scope = call.Scope();
        return
        [
            .. call.State.Queues.Values
                .Where(queue => scope.Contains(queue.Name.VirtualHost) && call.Permissions.AllowsQueue(AclOperation.Describe, queue.Name))
                .Where(queue => !call.Permissions.IsHidden(queue))
                .OrderByName(static queue => queue.Name),
        ];
    }

    /// <summary>Adds the message counts. Those that wait for the dead-letter exchange are neither ready nor unacknowledged.</summary>
    public static JsonObject AddTotals(JsonObject view, IReadOnlyList<QueueStats> stats)
    {
        view["messages"] = stats.Sum(static one => one.Ready + one.Unacknowledged + one.PendingDeadLetters);
        view["messages_ready"] = stats.Sum(static one => one.Ready);
        view["messages_unacknowledged"] = stats.Sum(static one => (long)one.Unacknowledged);
        return view;
    }

    public static JsonObject CountersOf(IReadOnlyList<QueueStats> stats) => new()
    {
        ["publish"] = stats.Sum(static one => one.Counters.Published),
        ["deliver_get"] = stats.Sum(static one => one.Counters.Delivered),
        ["deliver"] = stats.Select(static one => one.Counters)
            .Sum(static all => all.Delivered - all.PushedAutoAck - all.Pulled - all.PulledAutoAck),
        ["deliver_no_ack"] = stats.Sum(static one => one.Counters.PushedAutoAck),
        ["get"] = stats.Sum(static one => one.Counters.Pulled),
        ["get_no_ack"] = stats.Sum(static one => one.Counters.PulledAutoAck),
        ["redeliver"] = stats.Sum(static one => one.Counters.Redelivered),
        ["ack"] = stats.Sum(static one => one.Counters.Acknowledged),
        ["dead_letter"] = stats.Sum(static one => one.Counters.DeadLettered),
        ["drop"] = stats.Sum(static one => one.Counters.Dropped),
        ["reject_publish"] = stats.Sum(static one => one.Counters.Overflowed),
        ["publish_details"] = RateOf(stats, static rates => rates.Published),
        ["deliver_get_details"] = RateOf(stats, static rates => rates.Delivered),
        ["deliver_details"] = RateOf(stats, static all => Math.Max(0, all.Delivered - all.PushedAutoAck - all.Pulled - all.PulledAutoAck)),
        ["deliver_no_ack_details"] = RateOf(stats, static rates => rates.PushedAutoAck),
        ["get_details"] = RateOf(stats, static rates => rates.Pulled),
        ["get_no_ack_details"] = RateOf(stats, static rates => rates.PulledAutoAck),
        ["redeliver_details"] = RateOf(stats, static rates => rates.Redelivered),
        ["ack_details"] = RateOf(stats, static rates => rates.Acknowledged),
    };

    private static JsonObject RateOf(IReadOnlyList<QueueStats> stats, Func<QueueRates, double> select) =>
        new() { ["rate"] = Math.Round(stats.Sum(one => one.Rates is null ? 0 : select(one.Rates)), 1) };

    private static async Task<QueueStats> AddRatesAsync(ManagementCall call, QueueStats stats)
    {
        var context = call.Service.Context;
        using var timeout = context.Time.Timeout(context.Options.Queues.RequestTimeoutMs, call.Request.Cancellation);
        var reply = await call.Service.Peers.CallAsync(stats.Node, new ListQueueStats(stats.Queue)).WaitAsync(timeout.Token);
        return stats with { Rates = reply.Stats?.FirstOrDefault(one => one.Queue == stats.Queue)?.Rates };
    }

    private static async Task ListAsync(ManagementCall call)
    {
        var (queues, stats) = (Visible(call), await call.Service.ListStatsAsync());
        await call.WriteListAsync(queues, static queue => queue.Name.Name, queue => View(call, queue, stats.GetValueOrDefault(queue.Id)));
    }

    private static async Task GetAsync(ManagementCall call)
    {
        var (queue, stats) = (call.RequireQueue(AclOperation.Describe, call.QueueName()), default(QueueStats));
        try
        {
            if (call.Service.Outlets.Queues.Locate(queue) >= 0)
            {
                (queue, stats) = await call.Session.InspectQueueAsync(queue.Name.Name);
                stats = await AddRatesAsync(call, stats);
            }
        }
        catch (QueueException error) when (error.Kind == QueueError.Unavailable)
        {
            // The view reports the queue as down.
        }

        var view = View(call, queue, stats);
        if (view["service_bus"] is { } entity)
        {
            ServiceBusJson.AddDetails(entity, call, queue);
        }

        var consumers = stats is { Consumers: > 0 } ? await ConnectionApi.ListConsumersAsync(call) : [];
        view["consumer_details"] =
            new JsonArray([.. consumers.Where(one => one.Queue == queue.Name.Name).Select(static one => one.View())]);
        await call.WriteAsync(call.SelectColumns(view));
    }

    private static async Task PutAsync(ManagementCall call)
    {
        call.Permissions.DemandQueue(AclOperation.Create, call.Name());
        var queue = EntityJson.ReadQueue(call.Name(), await call.ReadBodyAsync(), isDurable: false);
        await call.Session.DeclareQueueAsync(queue.Name.Name, queue.IsDurable, isExclusive: false, queue.IsAutoDelete, queue.Arguments);
        call.RespondToPut(call.State.Queues.ContainsKey(queue.Name));
    }

    private static async Task DeleteAsync(ManagementCall call)
    {
        var queue = call.RequireQueue(AclOperation.Delete, call.QueueName());
        await call.Session.DeleteQueueAsync(queue.Name.Name, call.QueryFlag("if-unused"), call.QueryFlag("if-empty"));
        call.RespondEmpty();
    }

    private static async Task PurgeAsync(ManagementCall call)
    {
        var queue = call.RequireQueue(AclOperation.Read, call.QueueName());
        var count = await (EntityMessages.Of(call, queue)?.PurgeAsync() ?? call.Session.PurgeAsync(queue.Name.Name));
        call.Response.Headers["X-Message-Count"] = $"{count}";
        call.RespondEmpty();
    }

    /// <param name="stats">Null if the queue's node is unavailable. The view then has no counts.</param>
    private static JsonObject View(ManagementCall call, QueueDefinition queue, QueueStats? stats)
    {
        var (view, policy) = (EntityJson.Export(queue), Policies.Find(call.State.AllPolicies, queue));
        view["type"] = queue.Type;
        view["exclusive"] = queue.Connection is not null;
        view["state"] = stats is null ? "down" : stats.IsBlocked ? "flow" : "running";
        view["policy"] = policy?.Name.Name;
        view["effective_policy_definition"] = EntityJson.Of(policy?.Settings ?? FieldTable.Empty);
        view["topic"] = queue.Topic;
        view["paused"] = call.Service.Shared.IsPaused(queue);
        view["deletion_protection"] = call.Service.Shared.IsProtected(queue);
        if (queue.Kind.HasBusOperations)
        {
            view["service_bus"] = ServiceBusJson.Of(call, queue, stats);
        }

        if (queue.Kind.CountsDeliveries)
        {
            view["delivery_limit"] = QueueSettings.Of(queue, policy).DeliveryLimit is { } limit ? limit : "unlimited";
        }

        if (queue is { Type: not "classic", Topic: { } topic } && call.Service.Context.Node.ReplicasOf(topic) is { } replicas)
        {
            view["members"] = EntityJson.NodeNames(replicas.Replicas);
            view["online"] = EntityJson.NodeNames(replicas.InSync);
        }

        if (stats is null)
        {
            return view;
        }

        view["node"] = EntityJson.NodeName(stats.Node);
        view["consumers"] = stats.Consumers;
        view["message_bytes_ready"] = stats.ReadyBytes;
        view["messages_dlx"] = stats.PendingDeadLetters;
        view["head_message_enqueued_at"] = stats.HeadEnqueuedMs;
        view["message_stats"] = CountersOf([stats]);
        view["problem"] = stats.FindProblem(call.Service.Shared.NowMs) ?? call.Service.Topology.Access.FindDenial(queue)
            ?? stats.DestinationProblem;
        return AddTotals(view, [stats]);
    }
}
