using System.Text.Json.Nodes;
using ActorBroker.Amqp.Management.Common;
using ActorBroker.Client;
using ActorBroker.Queues;
using ActorBroker.Queues.Clients;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Amqp.Management.Messages;

/// <summary>Moves dead letters back to their queues. A message is acknowledged only after its copy is confirmed.</summary>
/// <param name="destination">The queue for all messages; null for the one in each message's latest x-death entry.</param>
/// <param name="total">The number of messages to examine. New dead letters beyond it cannot keep the replay running.</param>
internal sealed class DeadLetterReplay(ManagementCall call, QueueDefinition source, string? destination, long total)
{
    private const int BatchSize = 256;

    /// <summary>Skipped messages are held until the end, so that the replay gets past them.</summary>
    private const int MaxSkipped = 50_000;

    private const int MaxReasons = 100;

    private static readonly QueueMessage NoMessage = new("", "", MessageProperties.None, default);

    private readonly SessionPublisher publisher = call.Session.CreatePublisher(PublishChecks.None);
    private readonly List<QueueDelivery> skipped = [];
    private readonly SortedDictionary<string, long> replayed = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, long> reasons = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> rejecting = [];
    private long examined;
    private string? failure;

    public (long Done, long Total) Progress => (Volatile.Read(ref examined), total);

    /// <summary>Runs until the work is done, fails or is canceled. A failure is part of the report.</summary>
    public async Task RunAsync(QueueReceiver receiver, CancellationToken cancellation)
    {
        var maxHeld = Math.Min(MaxSkipped, call.Service.Shared.Options.MaxUnacknowledged);
        try
        {
            while (examined < total && failure is null && !cancellation.IsCancellationRequested)
            {
                if (skipped.Count >= maxHeld)
                {
                    failure = $"{skipped.Count} messages at the head of the queue cannot be replayed";
                    break;
                }

                var wanted = (int)Math.Min(Math.Min(BatchSize, maxHeld - skipped.Count), total - examined);
                var (batch, remaining) = await receiver.GetAsync(isAutoAck: false, wanted);
                if (batch is [])
                {
                    failure = remaining > 0 ? "the queue has reached its limit of unacknowledged messages" : null;
                    break;
                }

                await ReplayAsync(receiver, batch);
                Interlocked.Add(ref examined, batch.Length);
            }

            failure ??= examined < total && cancellation.IsCancellationRequested ? "the replay was interrupted" : null;
        }
        catch (QueueException error)
        {
            failure = error.Message;
        }
        finally
        {
            receiver.Settle(skipped, Settlement.Restore);
            await receiver.CloseAsync();
            call.Caller.AuditChange($"Topic:{source.Topic ?? ResourceNames.OfQueue(source.Name)}",
                $"replayed {replayed.Values.Sum()} messages");
        }
    }

    public JsonObject Report() => new()
    {
        ["replayed"] = replayed.Values.Sum(),
        ["queues"] = new JsonArray([.. replayed.Select(static one => new JsonObject { ["name"] = one.Key, ["messages"] = one.Value })]),
        ["skipped"] = skipped.Count,
        ["reasons"] = new JsonArray([.. reasons.Select(static one => new JsonObject { ["reason"] = one.Key, ["messages"] = one.Value })]),
        ["failure"] = failure,
    };

    /// <summary>Restores the exchange and the routing key with which a message reached its queue.</summary>
    private static QueueMessage Restore(QueueMessage letter, FieldTable? death) => letter with
    {
        Exchange = ShortText(death?["exchange"]) ?? letter.Exchange,
        RoutingKey = ShortText(MessageRouter.KeysIn(death?["routing-keys"]).FirstOrDefault()) ?? letter.RoutingKey,
    };

    /// <summary>Any publisher can set an x-death header, so its fields are not trusted.</summary>
    private static string? ShortText(object? value) =>
        value is string text && RawText.Encode(text).Length <= MessageDecoder.MaxShortBytes ? text : null;

    private async Task ReplayAsync(QueueReceiver receiver, QueueDelivery[] batch)
    {
        var state = call.Service.Topology.State;
        List<(QueueDelivery Delivery, string? Queue, AwaitedPublication? Confirm, string? Obstacle)> attempts = [];
        foreach (var delivery in batch)
        {
            var death = DeathHistory.Read(delivery.Message).FirstOrDefault();
            var name = destination ?? (ShortText(death?["queue"]) is { } text ? EntityJson.Printable(text) : null);
            var (obstacle, confirm) = (FindObstacle(state, name), default(AwaitedPublication));
            if (obstacle is null)
            {
                // Other queues that are bound to the original exchange must not get a second copy.
                var route = new MessageRoute { Queues = { state.Queues[source.Name with { Name = name! }] } };
                publisher.Publish(route, Restore(delivery.Message, death) with { IsRepublished = true }, confirm = new());
            }

            attempts.Add((delivery, name, confirm, obstacle));
        }

        publisher.Flush();
        using var timeout = AwaitedPublication.CreateTimeout(call.Service);
        List<QueueDelivery> stored = [];
        foreach (var (delivery, queue, confirm, obstacle) in attempts)
        {
            var (outcome, reason) = confirm is null ? (PublishOutcome.Failed, obstacle) : await confirm.WaitAsync(timeout.Token);
            if (outcome == PublishOutcome.Stored)
            {
                stored.Add(delivery);
                replayed[queue!] = replayed.GetValueOrDefault(queue!) + 1;
                continue;
            }

            // Later messages must not overtake a rejected one.
            Skip(delivery, outcome == PublishOutcome.Unknown ? $"{reason}; queue '{queue}' may have a copy" : reason!);
            _ = confirm is not null && rejecting.TryAdd(queue!, reason!);
        }

        if (stored.Count > 0 && !await receiver.SettleAsync(stored, Settlement.Acknowledge))
        {
            failure = $"the queue's leader has changed, so up to {stored.Count} replayed messages may still be in it";
        }
    }

    private string? FindObstacle(TopologyState state, string? name) => name switch
    {
        null => "the message has no x-death header; specify a destination",
        _ when name == source.Name.Name => "the message came from this queue",
        _ when !call.Permissions.AllowsQueue(AclOperation.Write, source.Name with { Name = name }) =>
            $"write access to queue '{name}' is denied",
        _ when !state.Queues.ContainsKey(source.Name with { Name = name }) => $"queue '{name}' does not exist",
        _ => rejecting.GetValueOrDefault(name),
    };

    private void Skip(QueueDelivery delivery, string reason)
    {
        skipped.Add(delivery with { Message = NoMessage });
        reason = reasons.Count < MaxReasons || reasons.ContainsKey(reason) ? reason : "other reasons";
        reasons[reason] = reasons.GetValueOrDefault(reason) + 1;
    }
}
