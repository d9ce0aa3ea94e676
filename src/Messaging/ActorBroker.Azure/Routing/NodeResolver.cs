using ActorBroker.Azure.Hubs;
using ActorBroker.Azure.Nodes;
using ActorBroker.Azure.Rabbit;
using ActorBroker.Azure.Security;
using ActorBroker.Azure.ServiceBus;
using ActorBroker.Azure.Wire;
using ActorBroker.Client;
using ActorBroker.Queues.Entities;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;
using ActorBroker.Services.Runtime.Messages;
using Amqp.Framing;
using Amqp.Transactions;

namespace ActorBroker.Azure.Routing;

/// <summary>An open node, and the check of the credentials with which it was opened.</summary>
internal sealed record Attachment<TNode>(TNode Node, Action? CheckAccess = null)
    where TNode : LinkNode
{
    /// <summary>Throws if the link must end.</summary>
    public void Check()
    {
        CheckAccess?.Invoke();
        Node.Check();
    }
}

/// <summary>Opens the nodes that the addresses of one connection's links name. See docs/reference/amqp-1.0.md.</summary>
internal sealed class NodeResolver(ConnectionAccess access, ConnectionErrors errors, int maxMessageBytes, TierLimits? tier)
{
    private const string Claims = "$cbs";
    private const string Management = "$management";
    private const string RabbitPrefix = "queues/";

    /// <summary>The maximum size of a request that needs no credentials.</summary>
    private const int MaxOpenRequestBytes = 8192;

    /// <summary>The maximum size of a request to RabbitMQ's management node, which leaves space for a large token.</summary>
    private const int MaxManagementBytes = 256 * 1024;

    private readonly RequestNodes requests = new(errors);
    private readonly BusConnection bus = new(errors, maxMessageBytes, tier);
    private bool hasViaSender;

    public long TransactionBytes => bus.Transactions.Bytes;

    /// <inheritdoc cref="BusConnection.NeedsDotNetTypes"/>
    public bool NeedsDotNetTypes => bus.NeedsDotNetTypes;

    /// <summary>Gets what the client is, so that a name never leads one of Azure's SDKs to the other service.</summary>
    private ClientSdk Sdk { get; set; }

    public void Recognize(Open client)
    {
        Sdk = ClientSdks.Of(client);
        bus.NeedsDotNetTypes = ClientSdks.IsDotNet(client);
    }

    /// <summary>Opens the node to which a client wants to send.</summary>
    /// <param name="sharesSession">Returns whether the link's session has further links.</param>
    public async Task<Attachment<LinkTarget>> OpenTargetAsync(Attach request, ushort channel, Func<bool> sharesSession)
    {
        if (request.Target is Coordinator)
        {
            return new(new CoordinatorTarget(bus.Transactions, () => hasViaSender || sharesSession()));
        }

        var target = request.Target as Target ?? throw new ConditionException(Conditions.InvalidField, "A sender's attach needs a target.");

        // Older SDKs send through one entity to another in a transaction.
        var address = MapLookup.AsText(request.Properties.Find("com.microsoft:transfer-destination-address")) ?? target.Address;
        hasViaSender |= address != target.Address;
        if (target.Dynamic)
        {
            return new(await NodesOf(await access.RequireLoginAsync("A dynamic node")).OpenDynamicTargetAsync());
        }

        if (address is null or "")
        {
            return access.IsTrusted
                ? new(new RelayTarget(maxMessageBytes, to => OpenSinkAsync(to, request, terminus: null)))
                : throw new ConditionException(Conditions.Unauthorized, "A link without an address needs a login or a token.");
        }

        var link = (channel, request.LinkName);
        if (address == RabbitAddress.Management && RequestNodes.IsPaired(request))
        {
            var node = new ManagementNode(await access.RequireLoginAsync("The management node"), access.RenewAsync);
            return new(requests.OpenTarget(address, link, MaxManagementBytes, RequestStyle.Http, node.RunAsync));
        }

        var path = EntityPath.OfAddress(address);
        if (access.HasEntities && (Is(path, Claims) || Is(path, Management)))
        {
            return new(requests.OpenTarget(
                path, link, MaxOpenRequestBytes, RequestStyle.Open, Is(path, Claims) ? PutTokenAsync : DescribeHubAsync));
        }

        return await CheckManagementAsync(path) is { } check
            ? new(requests.OpenTarget(path, link, maxMessageBytes, RequestStyle.Entity, one => ManageAsync(path, one)), check)
            : await OpenSinkAsync(address, request, target);
    }

    /// <summary>Opens the node from which a client wants to receive.</summary>
    public async Task<Attachment<LinkSource>> OpenSourceAsync(ISourceLink link, ushort channel)
    {
        if (link.Request.Source is Source { Dynamic: true })
        {
            return new(await NodesOf(await access.RequireLoginAsync("A dynamic node")).OpenDynamicSourceAsync(link));
        }

        var address = (link.Request.Source as Source)?.Address
            ?? throw new ConditionException(Conditions.InvalidField, "A receiver's attach needs a source with an address.");
        if (address == RabbitAddress.Management && RequestNodes.IsPaired(link.Request))
        {
            await access.RequireLoginAsync("The management node");
            return new(requests.OpenSource(address, channel, link));
        }

        var path = EntityPath.OfAddress(address);
        var management = await CheckManagementAsync(path);
        if (management is not null || (access.HasEntities && (Is(path, Claims) || Is(path, Management))))
        {
            return new(requests.OpenSource(path, channel, link), management);
        }

        var (user, check) = await access.AuthorizeAsync(path);
        if (await FindOrdinaryAsync(user, address, path) is { } ordinary)
        {
            return new(await NodesOf(user).OpenSourceAsync(ordinary, link), check);
        }

        var (entity, part) = await FindAsync(user, path, AclOperation.Read, mayBeHub: true);
        link.Closing.ThrowIfCancellationRequested();
        return new(
            await (entity is null ? HubNodes.OpenSourceAsync(user, WithoutPrefix(user, path), link)
                : !entity.Queue.Kind.HasBusOperations ? NodesOf(user).OpenSourceAsync(RabbitAddress.OfQueue(entity.Queue.Name.Name), link)
                : new EntitySource(user, entity, link, bus).OpenAsync(part)),
            check);
    }

    private static bool Is(string path, string name) => path.Equals(name, StringComparison.OrdinalIgnoreCase);

    private static string WithoutPrefix(LinkUser user, string path) =>
        path.StartsWith(RabbitPrefix, StringComparison.Ordinal) && user.Queues.Topology.State.FindEntity(path) is null
            ? path[RabbitPrefix.Length..]
            : path;

    private RabbitNodes NodesOf(LinkUser user) => new(user, bus, Sdk);

    /// <summary>Returns the ordinary queue or exchange that an address names; null if it must be looked up as Azure would.</summary>
    private async Task<RabbitAddress?> FindOrdinaryAsync(LinkUser user, string address, string path)
    {
        var state = await user.Queues.Topology.GetCurrentAsync();
        var isReply = MessageRouter.IsReplyAddress(address) || TopicAddress.Parse(address) is not null;
        var parsed = isReply ? RabbitAddress.OfQueue(address) : RabbitAddress.Parse(address);
        if (!access.HasEntities)
        {
            var exists = state.Queues.ContainsKey(new(user.Session.VirtualHost, address));
            return parsed ?? (exists ? RabbitAddress.OfQueue(address) : RabbitAddress.ParseName(address))
                ?? throw RabbitAddress.Invalid(address);
        }

        // A key or a token covers paths, and an exchange can route to any queue.
        if (user.Caller.Admission is not null)
        {
            return null;
        }

        if (state.FindEntity(path) is { } named)
        {
            return named.Kind.HasBusOperations || Sdk == ClientSdk.EventHubs ? null : RabbitAddress.OfQueue(named.Name.Name);
        }

        if (parsed is { IsFirstFormat: false, Queue: { } name })
        {
            var isOrdinary = state.FindEntity(name) is { } queue ? !queue.Kind.HasBusOperations : MessageRouter.IsReplyAddress(name);
            return isOrdinary || TopicAddress.Parse(name) is not null ? parsed : null;
        }

        // An entity may have the name of a prefix, such as queue, and its messages are not for RabbitMQ's addresses.
        if (IsEntity(parsed?.Queue) || (path.Contains("/$", StringComparison.Ordinal) && IsEntity(path.Split('/')[0])))
        {
            return null;
        }

        // Other clients expect an error for a name that does not exist.
        var isRabbitClient = access.NamedHost is not null || user.Session.Permissions.RabbitUser is not null;
        var createsQueue = isRabbitClient && Sdk == ClientSdk.Generic && !HubNodes.Exists(user, path);
        return parsed ?? (createsQueue ? RabbitAddress.ParseName(address) : null);

        bool IsEntity(string? entity) => entity is not null && state.FindEntity(entity) is { Kind.HasBusOperations: true };
    }

    /// <summary>Returns the queue or entity of a path, or null if it names a hub.</summary>
    private async Task<(EntityHandle? Entity, Subqueue Part)> FindAsync(LinkUser user, string path, AclOperation operation, bool mayBeHub)
    {
        var state = await user.Queues.Topology.GetCurrentAsync();
        var name = path;
        var part = EntityPath.TryRemoveSuffix(ref name, "$Transfer/$DeadLetterQueue") ? Subqueue.TransferDeadLetters
            : EntityPath.TryRemoveSuffix(ref name, "$DeadLetterQueue") ? Subqueue.DeadLetters
            : Subqueue.Main;
        if (WithoutPrefix(user, name) is var bare && bare != name)
        {
            // A token for the path queues/ must not open every queue.
            name = (await access.AuthorizeAsync(bare)).User == user ? bare : throw QueueException.NoEntity(path);
        }

        if (mayBeHub && part == Subqueue.Main
            && (Sdk == ClientSdk.Generic ? state.FindEntity(name) is null && HubNodes.Exists(user, name) : Sdk == ClientSdk.EventHubs))
        {
            return (null, part);
        }

        var entity = await user.Entities.OpenAsync(name, operation);
        var needsEntity = part != Subqueue.Main || user.Caller.Admission is { HasEntityKey: true };
        return entity is null || (!entity.Queue.Kind.HasBusOperations && needsEntity)
            ? throw NotFound(path)
            : (entity, part);
    }

    private QueueException NotFound(string path)
    {
        var error = QueueException.NoEntity(path);
        return Sdk != ClientSdk.Generic ? error
            : path == "management" ? new(error.Kind, $"{error.Message} A link to the management node needs the property 'paired'.")
            : !path.Contains('/', StringComparison.Ordinal) ? new(error.Kind, $"{error.Message} The address /queue/{path} creates a queue.")
            : error;
    }

    /// <param name="terminus">Null for the address of a message on a link without one.</param>
    private async Task<Attachment<LinkTarget>> OpenSinkAsync(string address, Attach request, Target? terminus)
    {
        var path = EntityPath.OfAddress(address);
        var (user, check) = await access.AuthorizeAsync(path);
        var ordinary = await FindOrdinaryAsync(user, address, path);
        if (ordinary is null && TopicAddress.Parse(path) is not null && user.Queues.Topology.State.FindEntity(path) is null
            && user.Caller.Admission is not { HasEntityKey: true })
        {
            ordinary = RabbitAddress.OfQueue(path);
        }

        if (ordinary is not null)
        {
            return new(await NodesOf(user).OpenTargetAsync(ordinary, terminus), check);
        }

        var (entity, part) = await FindAsync(user, path, AclOperation.Write, mayBeHub: true);
        if (part != Subqueue.Main)
        {
            throw new QueueException(
                QueueError.NotAllowed, "Messages cannot be sent to a dead-letter queue. Dead-letter a received message.");
        }

        entity?.CheckSend([]);
        return new(
            entity is null ? HubNodes.OpenTarget(user, WithoutPrefix(user, path), request)
                : entity.Queue.Kind.HasBusOperations ? new EntitySink(user, entity, bus)
                : await NodesOf(user).OpenTargetAsync(RabbitAddress.OfQueue(entity.Queue.Name.Name), terminus),
            check);
    }

    /// <summary>Returns the check of the credentials for an entity's management node; null for any other path.</summary>
    private async Task<Action?> CheckManagementAsync(string path)
    {
        var entity = path;
        if (!access.HasEntities || !EntityPath.TryRemoveSuffix(ref entity, Management))
        {
            return null;
        }

        var (user, check) = await access.AuthorizeAsync(path);
        await FindAsync(user, entity, AclOperation.Describe, mayBeHub: false);
        return check;
    }

    private async Task<NodeResponse> ManageAsync(string path, ManagementRequest request)
    {
        var (user, _) = await access.AuthorizeAsync(path);
        var (entity, part) = await FindAsync(user, path[..^(Management.Length + 1)], AclOperation.Describe, mayBeHub: false);
        await bus.WhenSettledAsync(entity!.Queue);
        return await new EntityOperation(user, entity, part, request, bus).RunAsync();
    }

    private async Task<NodeResponse> PutTokenAsync(ManagementRequest request)
    {
        try
        {
            await (request.Operation == "put-token"
                ? access.PutTokenAsync(
                    EntityPath.OfAddress(request.Text("name") ?? throw RequestFields.Invalid("name", "the URI of an entity")),
                    MapLookup.AsText(request.Body))
                : throw ConditionException.Unsupported($"The operation '{request.Operation}' is not supported on $cbs. Use put-token."));
            return new(null, 202);
        }
        catch (ServiceException error) when (error.Status == 401)
        {
            AzureTrace.TokenRejected(errors.Logger, errors.Connection, error.Message);
            throw;
        }
    }

    /// <summary>Event Hubs' clients put the token into the request.</summary>
    private async Task<NodeResponse> DescribeHubAsync(ManagementRequest request)
    {
        var path = $"{request.Text("name")}/{Management}";
        var user = request.Text("security_token") is { } token
            ? await access.VerifyAsync(path, token)
            : (await access.AuthorizeAsync(path)).User;
        return await HubNodes.ManageAsync(user, request);
    }
}
