using System.Text.Json.Nodes;
using ActorBroker.Amqp.Management.Common;
using ActorBroker.Client;
using ActorBroker.Queues.Clients;
using ActorBroker.Queues.Entities;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Amqp.Management.Messages;

/// <summary>Peeks at, purges and replays the messages of a Service Bus entity, which keeps its dead letters itself.</summary>
internal sealed class EntityMessages(ManagementCall call, QueueDefinition queue, Subqueue part)
{
    public const string Parameter = "subqueue";

    private const int BatchSize = 1000;

    private readonly EntityHandle entity = new(call.Service, call.Permissions, queue);

    /// <summary>Returns the part of an entity that the request selects; null for another queue.</summary>
    /// <exception cref="QueueException">The parameter is invalid.</exception>
    public static EntityMessages? Of(ManagementCall call, QueueDefinition queue) => (call.Query(Parameter), queue.Bus) switch
    {
        (null, null) => null,
        (_, null) => throw QueueException.Invalid($"only a Service Bus entity has subqueues, and {queue.Name.AsQueue} is not one"),
        (null, _) => new(call, queue, Subqueue.Main),
        ("dead-letters", _) => new(call, queue, Subqueue.DeadLetters),
        ("transfer-dead-letters", _) => new(call, queue, Subqueue.TransferDeadLetters),
        _ => throw QueueException.Invalid($"the parameter {Parameter} must be dead-letters or transfer-dead-letters"),
    };

    /// <summary>Returns the oldest messages in any state, and the number of all.</summary>
    public async Task<(QueueDelivery[] Deliveries, long Total)> PeekAsync(int count)
    {
        var (deliveries, counts) = (await entity.PeekAsync(part, 0, count), await CountAsync());
        return (deliveries, Math.Max(deliveries.Length, part switch
        {
            Subqueue.Main => counts.Active + counts.Deferred + counts.Scheduled,
            Subqueue.DeadLetters => counts.DeadLetters,
            _ => counts.TransferDeadLetters,
        }));
    }

    public async Task<long> PurgeAsync()
    {
        if (part == Subqueue.Main)
        {
            return await call.Session.PurgeAsync(queue.Name.Name);
        }

        var count = await entity.DeleteMessagesAsync(part, int.MaxValue, long.MaxValue);
        call.Caller.AuditChange($"Topic:{queue.Topic}", $"purged {count} dead letters");
        return count;
    }

    /// <summary>Replays at most as many dead letters as there are now, so that it ends even if they die again.</summary>
    /// <returns>A report like that of <see cref="DeadLetterReplay"/>.</returns>
    public async Task<JsonObject> ReplayAsync(long maxCount, ProgressResponse progress)
    {
        entity.Demand(AclOperation.Write);
        var (total, done, failure) = (Math.Min(maxCount, (await CountAsync()).DeadLetters), 0L, default(string));
        using var cancellation = call.Request.CreateStreamCancellation();
        await progress.FollowAsync(RunAsync(), () => (Volatile.Read(ref done), total));
        call.Caller.AuditChange($"Topic:{queue.Topic}", $"replayed {done} messages");
        var skipped = failure is null ? total - done : 0;
        return new()
        {
            ["replayed"] = done,
            ["queues"] = done == 0 ? [] : new JsonArray(new JsonObject { ["name"] = queue.Name.Name, ["messages"] = done }),
            ["skipped"] = skipped,
            ["reasons"] = skipped == 0 ? [] : new JsonArray(
                new JsonObject { ["reason"] = "a receiver has locked or deferred them", ["messages"] = skipped }),
            ["failure"] = failure,
        };

        async Task RunAsync()
        {
            try
            {
                while (done < total && !cancellation.IsCancellationRequested
                    && await entity.ReplayAsync((int)Math.Min(BatchSize, total - done)) is > 0 and var count)
                {
                    Interlocked.Add(ref done, count);
                }

                failure = done < total && cancellation.IsCancellationRequested ? "the replay was interrupted" : null;
            }
            catch (QueueException error)
            {
                failure = error.Message.TrimEnd('.');
            }
        }
    }

    private Task<BusCounts> CountAsync() => new EntityDirectory(call.Service, call.Caller).CountAsync(queue);
}
