using System.Buffers.Text;
using System.Security.Cryptography;
using ActorBroker.Client;
using ActorBroker.Queues.Clients;
using ActorBroker.Queues.Coordination;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;
using ActorBroker.Services.Runtime.Connections;

namespace ActorBroker.Queues;

/// <summary>One user's operations in a virtual host, under that user's ACLs. This class is thread-safe.</summary>
/// <remarks>Every operation fails with a <see cref="QueueException"/>.</remarks>
internal sealed partial class QueueSession : IQuotaAccount, IAsyncDisposable
{
    private const string ReservedPrefix = "amq.";

    private readonly QueueService service;
    private readonly Caller caller;
    private readonly Guid? connection;
    private readonly Dictionary<EntityName, QueueDefinition> exclusive = [];

    public QueueSession(QueueService service, Caller caller, string virtualHost, IMessagingClient? client)
    {
        (this.service, this.caller, VirtualHost) = (service, caller, virtualHost);
        Permissions = new(caller, service.Context.Node, service.Topology);
        User = StoredUser.Of(caller, service.Context.Node);
        if (client is not null)
        {
            connection = Guid.NewGuid();
            service.Clients.Add(connection.Value, virtualHost, client);
        }
    }

    public string VirtualHost { get; }

    public QueuePermissions Permissions { get; }

    public QueueService Service => service;

    /// <summary>Gets the name by which RabbitMQ's clients know the user, which is the only user id that its messages may have.</summary>
    public string UserName => field ??=
        caller.Principal == Caller.Anonymous ? "guest" : caller.Principal[(caller.Principal.IndexOf(':', StringComparison.Ordinal) + 1)..];

    private StoredUser User { get; }

    private QueueMutations Mutations => new(service.Context, caller);

    private QueueClients Queues => service.Outlets.Queues;

    /// <summary>Creates a router for this user's messages.</summary>
    public SessionPublisher CreatePublisher(PublishChecks checks = PublishChecks.All) =>
        new(service, this, checks, new(service.Outlets, User) { PrepareWrite = new DeviceReplies(service, this).Prepare });

    /// <summary>Creates a queue, or checks that the existing one is equivalent.</summary>
    /// <param name="name">Empty for a generated name.</param>
    public async Task<(QueueDefinition Queue, QueueStats Stats)> DeclareQueueAsync(
        string name, bool isDurable, bool isExclusive, bool isAutoDelete, FieldTable arguments)
    {
        var entity = NameOf(name is "" ? $"amq.gen-{Base64Url.EncodeToString(RandomNumberGenerator.GetBytes(16))}" : name);
        Permissions.DemandQueue(AclOperation.Create, entity);
        var isStored = isDurable && !isExclusive;
        var wanted = new QueueDefinition(
            entity, Guid.NewGuid(), isDurable, isAutoDelete, arguments, isExclusive ? connection : null,
            isStored ? ResourceNames.OfQueue(entity) : null, isStored ? null : service.Home)
        {
            // A handler that holds a job must still get its replies.
            SharesPrefetch = !isExclusive && !isAutoDelete,
            Creator = caller.Identity.IsNode ? null : caller.Principal,
            Owner = arguments[QueueArguments.DeadLetterExchange] is null ? null : User,
        };
        wanted = wanted with { Arguments = (await service.Topology.GetCurrentAsync().ConfigureAwait(false)).WithDefaultType(wanted) };
        QueueArguments.Validate(wanted);
        while (true)
        {
            var existing = (await service.Topology.GetCurrentAsync().ConfigureAwait(false)).Queues.GetValueOrDefault(entity);
            if (existing is not null && service.IsLost(existing))
            {
                await Queues.ForgetAsync(existing, StoreExit.NodeLost).ConfigureAwait(false);
                continue;
            }

            if (existing is null)
            {
                CheckNewName("queue", name);
                DemandDeadLetterAccess(wanted);
                await Mutations.AwaitCreationAsync(wanted).ConfigureAwait(false);
            }
            else
            {
                // After a concurrent deletion, the leader would create the queue with unchecked arguments.
                QueueArguments.CheckEquivalent(existing, wanted);
            }

            var isRestored = wanted.Topic is { } topic && service.Context.Node.OwnerOf(topic) is { IsQueue: true };
            TopologyChange change = FindNewOwner(existing) is { } owner
                ? new(wanted with { Owner = owner }) { SetsOwner = true }
                : new(wanted);
            var state = await ApplyAsync(change).ConfigureAwait(false);
            if (state.Queues.GetValueOrDefault(entity) is not { } queue)
            {
                continue;
            }

            if (queue.Id == wanted.Id)
            {
                Remember(queue);

                // Only restored messages and the timer of x-expires need a new queue to be loaded.
                if (!isRestored && state.SettingsOf(queue).ExpiresMs is null)
                {
                    return (queue, QueueStats.Empty(queue.Id, Queues.Locate(queue)));
                }
            }

            try
            {
                return (queue, await DescribeAsync(queue, isUse: true).ConfigureAwait(false));
            }
            catch (QueueException error) when (error.Kind == QueueError.NotFound)
            {
                if (queue.Id == wanted.Id)
                {
                    return (queue, QueueStats.Empty(queue.Id, -1));
                }
            }
        }
    }

    /// <summary>Returns a queue and its exact counts, as a passive declaration does.</summary>
    public async Task<(QueueDefinition Queue, QueueStats Stats)> DescribeQueueAsync(string name)
    {
        var queue = await FindAsync(name, AclOperation.Describe).ConfigureAwait(false);
        return (queue, await DescribeAsync(queue, isUse: true).ConfigureAwait(false));
    }

    /// <summary>Returns a queue and its exact counts, for an operator. It does not count as a use, and includes exclusive queues.</summary>
    public async Task<(QueueDefinition Queue, QueueStats Stats)> InspectQueueAsync(string name)
    {
        var queue = await FindAsync(name, AclOperation.Describe, ignoresOwner: true).ConfigureAwait(false);
        return (queue, await DescribeAsync(queue, isUse: false).ConfigureAwait(false));
    }

    /// <summary>Deletes a queue if it exists, and returns the number of its ready messages.</summary>
    public async Task<long> DeleteQueueAsync(string name, bool ifUnused = false, bool ifEmpty = false)
    {
        try
        {
            var queue = await FindAsync(name, AclOperation.Delete).ConfigureAwait(false);
            var count = await Queues.DeleteAsync(queue, StoreExit.Requested, ifUnused, ifEmpty).ConfigureAwait(false);

            // Clients delete their empty temporary queues all the time.
            var isRoutine = count == 0 && (queue.Connection is not null || queue.IsAutoDelete);
            Audit(queue.Topic ?? (isRoutine ? null : ResourceNames.OfQueue(queue.Name)),
                count == 0 ? "deleted" : $"deleted with {count} messages");
            await Mutations.CountDeletionAsync(queue).ConfigureAwait(false);
            return count;
        }
        catch (QueueException error) when (error.Kind == QueueError.NotFound)
        {
            return 0;
        }
    }

    /// <summary>Deletes the messages that wait for a consumer, a destination or a permission, and returns their number.</summary>
    public async Task<long> PurgeAsync(string name)
    {
        var queue = await FindAsync(name, AclOperation.Read).ConfigureAwait(false);
        var count = 0L;
        foreach (var store in Queues.HoldingFor(queue).Append(Queues.Of(queue)))
        {
            count += (await store.CallAsync(new PurgeQueue()).ConfigureAwait(false)).Count;
        }

        Audit(queue.Topic ?? ResourceNames.OfQueue(queue.Name), $"purged {count} messages");
        return count;
    }

    /// <summary>Returns the first ready messages without changing the queue, and the number of all ready messages.</summary>
    public async Task<(QueueDelivery[] Messages, long Ready)> PeekAsync(string name, int maxCount)
    {
        var queue = await FindAsync(name, AclOperation.Read, ignoresOwner: true).ConfigureAwait(false);
        if (queue.Connection is not null && queue.Creator != caller.Principal
            && !caller.Allows(AclOperation.Alter, AclResourceType.Cluster))
        {
            throw QueueArguments.Locked(queue);
        }

        var reply = await Queues.Of(queue).CallAsync(new PeekMessages(maxCount)).ConfigureAwait(false);
        return (QueueReceiver.Combine(reply.Messages, reply.Notes!, null), reply.Count);
    }

    /// <summary>
    /// Returns a receiver, which the caller must close. A long-lived one should check the permission again from time to
    /// time.
    /// </summary>
    public async ValueTask<QueueReceiver> OpenReceiverAsync(string name) =>
        new(Queues.Of(await FindAsync(name, AclOperation.Read).ConfigureAwait(false)), Queues);

    /// <summary>Counts bytes against the user's quota, and returns the milliseconds for which the connection must pause.</summary>
    public int RecordQuota(string clientId, bool isProduce, long bytes) =>
        ((Model.Services.IQueueGateway)service.Context.Node.Gateway!).RecordQuota(caller.Identity, clientId, isProduce, bytes);

    /// <summary>Deletes the connection's exclusive queues. It does not throw: the janitor deletes whatever remains.</summary>
    public async ValueTask DisposeAsync()
    {
        QueueDefinition[] owned;
        lock (exclusive)
        {
            owned = [.. exclusive.Values.Where(service.Topology.State.Contains)];
        }

        service.Clients.Remove(connection.GetValueOrDefault());
        await ((Task)Task.WhenAll(owned.Select(queue => Queues.DeleteAsync(queue, StoreExit.OwnerClosed, false, false))))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static void CheckNewName(string kind, string name)
    {
        if (name.StartsWith(ReservedPrefix, StringComparison.Ordinal))
        {
            throw new QueueException(QueueError.AccessRefused, $"{kind} name '{name}' contains reserved prefix '{ReservedPrefix}*'");
        }
    }

    private static string CheckText(string text) =>
        !RawText.IsValid(text) ? throw QueueException.Invalid("a name or a binding's routing key is not valid UTF-8")
        : System.Text.Encoding.UTF8.GetByteCount(text) > MessageDecoder.MaxShortBytes
            ? throw QueueException.Invalid($"a name or routing key is longer than {MessageDecoder.MaxShortBytes} bytes")
            : text;

    private EntityName NameOf(string name) => new(VirtualHost, CheckText(name));

    private async ValueTask<QueueDefinition> FindAsync(string name, AclOperation operation, bool ignoresOwner = false)
    {
        var entity = NameOf(name);
        Permissions.DemandQueue(operation, entity);
        var queue = (await service.Topology.GetCurrentAsync().ConfigureAwait(false)).Queues.GetValueOrDefault(entity)
            ?? throw QueueException.NoQueue(entity);
        return ignoresOwner || queue.Connection is null || queue.Connection == connection ? queue : throw QueueArguments.Locked(queue);
    }

    private async Task<QueueStats> DescribeAsync(QueueDefinition queue, bool isUse) =>
        (await Queues.Of(queue).CallAsync(new DescribeQueue(isUse)).ConfigureAwait(false)).Stats![0];

    /// <summary>The service publishes dead letters, so the user who declares the queue must be allowed to write where they go.</summary>
    public void DemandDeadLetterAccess(QueueDefinition queue)
    {
        if (queue.Arguments[QueueArguments.DeadLetterExchange] is not string exchange)
        {
            return;
        }

        Permissions.DemandQueue(AclOperation.Read, queue.Name);
        if (exchange is "" && queue.Arguments[QueueArguments.DeadLetterRoutingKey] is string target)
        {
            Permissions.DemandDefaultExchange(VirtualHost);
            Permissions.DemandQueue(AclOperation.Write, NameOf(target));
        }
        else
        {
            Permissions.DemandExchange(AclOperation.Write, NameOf(exchange));
        }
    }

    private void Remember(QueueDefinition queue)
    {
        Audit(queue.Topic, $"created for {queue.Name.AsQueue}");
        if (queue.Arguments[QueueArguments.DeadLetterExchange] is string exchange)
        {
            var key = queue.Arguments[QueueArguments.DeadLetterRoutingKey] is string text ? $" with the key '{text}'" : "";
            Audit(queue.Topic ?? ResourceNames.OfQueue(queue.Name), $"sends dead letters to {NameOf(exchange).AsExchange}{key}");
        }

        if (queue.Connection is null)
        {
            return;
        }

        service.Shared.ExclusiveQueues[queue.Id] = queue;
        lock (exclusive)
        {
            exclusive[queue.Name] = queue;
            if (int.IsPow2(exclusive.Count))
            {
                exclusive.Values.Where(one => !service.Topology.State.Contains(one)).ToList().ForEach(gone => exclusive.Remove(gone.Name));
            }
        }
    }

    private void Audit(string? topic, string details)
    {
        if (topic is not null)
        {
            caller.AuditChange($"Topic:{topic}", details);
        }
    }
}
