using System.Xml.Linq;
using ActorBroker.Azure.Administration.Atom;
using ActorBroker.Azure.Security;
using ActorBroker.Client;
using ActorBroker.Http;
using ActorBroker.Model.Options;
using ActorBroker.Model.Security;
using ActorBroker.Queues;
using ActorBroker.Queues.Entities;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;
using static ActorBroker.Azure.Administration.Atom.AtomXml;

namespace ActorBroker.Azure.Administration;

/// <summary>One request of the administration API, whose token has been verified for its path.</summary>
internal sealed class AdministrationCall
{
    private readonly ServiceRequest request;
    private readonly QueueService service;
    private readonly SharedAccessKeys keys;
    private readonly string path;
    private readonly ResourcePath resource;
    private readonly EntityDirectory directory;
    private readonly AtomResponse response;
    private readonly EntityXml entities;

    public AdministrationCall(ServiceRequest request, QueueService service, SharedAccessKeys keys, string path)
    {
        (this.request, this.service, this.keys, this.path, resource) = (request, service, keys, path, ResourcePath.Parse(path));
        (directory, response) = (new(service, request.Caller), new(request, service.Shared.NowMs));
        entities = new(
            new(service.Context.Options), new(request.Caller, service.Context.ServicesVersion, service.Context.Node.Keys), response);
    }

    public required AdmittedUser User { get; init; }

    private bool IsUpdate => request.Http.Request.Headers.IfMatch.Count switch
    {
        0 => false,
        _ when request.Http.Request.Headers.IfMatch == "*" => true,
        _ => throw QueueException.Invalid("Entities have no ETag. Send If-Match: * to update one."),
    };

    public Task RunAsync() => (request.Http.Request.Method, resource.Kind) switch
    {
        ("GET", ResourceKind.Namespace) => GetNamespaceAsync(),
        ("GET", ResourceKind.Queues) => ListAsync(BusKind.Queue),
        ("GET", ResourceKind.Topics) => ListAsync(BusKind.Topic),
        ("GET", ResourceKind.Subscriptions) => ListAsync(BusKind.Subscription),
        ("GET", ResourceKind.Entity or ResourceKind.Subscription) => GetEntityAsync(),
        ("PUT", ResourceKind.Entity or ResourceKind.Subscription) => PutEntityAsync(),
        ("DELETE", ResourceKind.Entity or ResourceKind.Subscription) => directory.DeleteAsync(resource.Entity),
        ("GET", ResourceKind.Rules or ResourceKind.Rule) => GetRulesAsync(),
        ("PUT", ResourceKind.Rule) => PutRuleAsync(),
        ("DELETE", ResourceKind.Rule) =>
            directory.UpdateAsync(resource.Entity, entity => entity with { Rules = [.. entity.Rules.Except([RequireRule(entity)])] }),
        var (method, _) => throw QueueException.Invalid($"{method} is not supported for '/{path}'. Receive messages over AMQP."),
    };

    private Task GetNamespaceAsync()
    {
        // A cluster does not record when it was created.
        var name = service.Context.ClusterId;
        var tier = service.Context.Options.Azure.Strict is not AzureTier.Off and var strict ? strict : AzureTier.Standard;
        return response.WriteEntryAsync(response.Entry(path, name, 0, 0, Description(
            "NamespaceInfo", new XElement(Bus + "CreatedTime", TimeOf(0)), new XElement(Bus + "MessagingSKU", tier),
            new XElement(Bus + "ModifiedTime", TimeOf(0)), new XElement(Bus + "Name", name),
            new XElement(Bus + "NamespaceType", "Messaging"))));
    }

    private async Task ListAsync(BusKind kind)
    {
        var topic = kind == BusKind.Subscription ? resource.Entity : null;
        if (topic is not null && await directory.FindAsync(topic) is not { Bus.Kind: BusKind.Topic })
        {
            throw QueueException.NoEntity(topic);
        }

        await response.WritePageAsync(path, $"{kind}s", await directory.ListAsync(kind, topic), async entity =>
        {
            try
            {
                return ToEntry(entity, await directory.CountAsync(entity));
            }
            catch (QueueException error) when (error.Kind == QueueError.NotFound)
            {
                // It was just deleted. Leaving it out would end the list for .NET, which stops at a page that is not full.
                return ToEntry(entity, null);
            }
        });
    }

    private async Task GetEntityAsync()
    {
        var entity = await directory.FindAsync(resource.Entity);
        await (entity is not null ? response.WriteEntryAsync(ToEntry(entity, await directory.CountAsync(entity)))
            : resource.Kind == ResourceKind.Entity ? response.WriteMissingAsync(path)
            : throw QueueException.NoEntity(resource.Entity));
    }

    private async Task PutEntityAsync()
    {
        var description = await ReadDescriptionAsync(request);

        // The change runs synchronously, and decides which of the targets are new.
        var targets = entities.Read(description, resource, null, service.Shared.NowMs);
        var forwarding = await FindTokenErrorAsync(targets.ForwardTo, "ServiceBusSupplementaryAuthorization");
        var deadLettering = await FindTokenErrorAsync(targets.ForwardDeadLettersTo, "ServiceBusDlqSupplementaryAuthorization");
        var entity = await (IsUpdate ? directory.UpdateAsync(resource.Entity, Read) : directory.CreateAsync(Read(null)));
        await response.WriteEntryAsync(ToEntry(entity, IsUpdate ? await directory.CountAsync(entity) : null), isCreated: !IsUpdate);

        BusEntity Read(BusEntity? current)
        {
            var wanted = entities.Read(description, resource, current, service.Shared.NowMs);
            return forwarding is not null && wanted.ForwardTo != current?.ForwardTo ? throw Deny(wanted.ForwardTo!, forwarding)
                : deadLettering is not null && wanted.ForwardDeadLettersTo != current?.ForwardDeadLettersTo
                    ? throw Deny(wanted.ForwardDeadLettersTo!, deadLettering)
                : wanted;
        }
    }

    private ServiceException Deny(string target, ServiceException error)
    {
        request.Caller.AuditDenial(AclOperation.Write, ResourceNames.OfQueue(BusEntity.NameOf(target)), "no token allows forwarding to it");
        return error;
    }

    /// <summary>Keeps a token for one entity from being used to write to another.</summary>
    private async Task<ServiceException?> FindTokenErrorAsync(string? target, string header)
    {
        if (target is null)
        {
            return null;
        }

        try
        {
            var headers = request.Http.Request.Headers;
            var token = headers.TryGetValue(header, out var given) ? given : headers.Authorization;
            var sender = (await keys.VerifyAsync(token, target, request.Caller.Address)).User;
            sender.Demand(KeyRights.Send);

            // The target's ACLs are checked for the caller, who is only the owner of an entity's key.
            return User.HasEntityKey && sender.Principal != User.Principal
                ? new QueueException(QueueError.AccessRefused, $"The keys for '{path}' and '{target}' must act as the same user.")
                : null;
        }
        catch (ServiceException error)
        {
            return error;
        }
    }

    private async Task GetRulesAsync()
    {
        var entity = (await directory.FindAsync(resource.Entity))?.Bus ?? throw QueueException.NoEntity(resource.Entity);
        await (resource.Kind == ResourceKind.Rule
            ? response.WriteEntryAsync(ToEntry(entity, RequireRule(entity)))
            : response.WritePageAsync(path, "Rules", entity.Rules, rule => Task.FromResult(ToEntry(entity, rule))));
    }

    private async Task PutRuleAsync()
    {
        var description = await ReadDescriptionAsync(request);
        var wanted = description.Name.LocalName == "RuleDescription"
            ? RuleXml.Read(description, resource.Rule, service.Shared.NowMs)
            : throw QueueException.Invalid($"A {description.Name.LocalName} cannot be stored at '{path}'. Expected a RuleDescription.");
        var updated = (await directory.UpdateAsync(resource.Entity, entity => entity with
        {
            Rules = IsUpdate && RequireRule(entity) is var replaced
                ? [.. entity.Rules.Select(rule => rule == replaced ? wanted with { Name = rule.Name, CreatedMs = rule.CreatedMs } : rule)]
                : [.. entity.Rules, wanted],
        })).Bus!;
        await response.WriteEntryAsync(ToEntry(updated, RequireRule(updated)), isCreated: !IsUpdate);
    }

    private BusRule RequireRule(BusEntity entity) =>
        entity.Rules.FirstOrDefault(rule => rule.Name.Equals(resource.Rule, StringComparison.OrdinalIgnoreCase))
            ?? throw QueueException.NoEntity($"{entity.Path}/Rules/{resource.Rule}");

    private XElement ToEntry(BusEntity entity, BusRule rule) =>
        response.Entry($"{entity.Path}/Rules/{rule.Name}", rule.Name, rule.CreatedMs, rule.CreatedMs, RuleXml.Write(rule));

    /// <param name="counts">Null for an entity without messages.</param>
    private XElement ToEntry(QueueDefinition entity, BusCounts? counts) => entities.Write(
        entity.Bus!, counts ?? new(0, 0, 0, 0, 0, 0, 0, 0, entity.Bus!.CreatedMs),
        [.. service.Topology.State.SubscriptionsOf(entity.Name).Select(static subscription => subscription.Bus!)]);
}
