using ActorBroker.Protocol;
using ActorBroker.Server.Access;
using ActorBroker.Server.Auditing;

namespace ActorBroker.Server.Network;

/// <summary>What the client of a request may do.</summary>
public sealed partial class RequestContext
{
    /// <summary>Whether there is anybody who may refuse a right.</summary>
    public bool IsRestricted => connection.Authorizer is not null;

    private AuditedClient Client => new AuditedClient(
        Connection.Principal, Connection.Remote.Address, Connection.Listener.Name, ClientId, ApiKey).From(Connection.Origin);

    /// <summary>None when the client may do that, else the error that it is to get: the refusal is told in the node's log.</summary>
    /// <exception cref="InvalidOperationException">The handler does not declare that it needs such a right.</exception>
    public ErrorCode Check(AclOperation operation, Resource resource) => Allows(operation, resource) ? ErrorCode.None : Refuse(operation, resource);

    /// <summary>Whether the client may do that; for what is only left out of an answer, or has another right in its place.</summary>
    /// <inheritdoc cref="Check"/>
    public bool Allows(AclOperation operation, Resource resource)
    {
        if (resource.IsHidden || connection.Authorizer is not { } authorizer)
        {
            return !resource.IsHidden;
        }

        DemandDeclaration(operation, resource.Type);
        return authorizer.Allows(Connection.Principal, Connection.Remote.Address, operation, resource);
    }

    /// <summary>Returns an object that stays the same only as long as the authorizer's decisions do.</summary>
    internal object? GetPermissionsVersion() => connection.Authorizer switch
    {
        null or AllowAllAuthorizer => null,
        StandardAuthorizer standard => standard.Acls,
        _ => new object(),
    };

    /// <summary>Tells in the node's log that the client lacks a right.</summary>
    /// <returns>The error that it is to get.</returns>
    public ErrorCode Refuse(AclOperation operation, Resource resource)
    {
        connection.Auditor?.Refused(Client, operation, resource, (connection.Authorizer as KeyAuthorizer)?.FindDenial(operation, resource));

        // The console requests whatever it could show, and leaves out what is denied.
        if (connection.Authorizer is { } authorizer && (!Connection.IsOfService || operation is AclOperation.Read or AclOperation.Write))
        {
            Failures.OnDenied(authorizer, Connection.Principal, Connection.Remote.Address, ClientId, operation, resource);
        }

        return resource.Refusal;
    }

    /// <summary>Whether the client has the right on at least one resource of the type.</summary>
    /// <inheritdoc cref="Check"/>
    public bool AllowsOnAny(AclOperation operation, ResourceType type)
    {
        if (connection.Authorizer is not { } authorizer)
        {
            return true;
        }

        DemandDeclaration(operation, type);
        return authorizer.AllowsOnAny(Connection.Principal, Connection.Remote.Address, operation, type);
    }

    /// <summary>Takes out of a request's list what the client has no right to, and gives it back.</summary>
    public List<T> TakeRefused<T>(List<T> asked, AclOperation operation, Func<T, Resource> resourceOf)
    {
        var refused = new List<T>();
        if (IsRestricted || asked.Exists(part => resourceOf(part).IsHidden))
        {
            asked.RemoveAll(part =>
            {
                if (Check(operation, resourceOf(part)) == ErrorCode.None)
                {
                    return false;
                }

                refused.Add(part);
                return true;
            });
        }

        return refused;
    }

    /// <summary>All that the client may do with a resource: a bit for each operation, at its number (KIP-430).</summary>
    public int OperationsOn(Resource resource)
    {
        var bits = 0;
        foreach (var operation in Resource.OperationsOf(resource.Type))
        {
            if (connection.Authorizer?.Allows(Connection.Principal, Connection.Remote.Address, operation, resource) ?? true)
            {
                bits |= 1 << (int)operation;
            }
        }

        return bits;
    }

    /// <summary>Returns whether the settings name a topic's creator, and the client has the permission for quotas.</summary>
    internal bool MayAssignCreators(IEnumerable<string> settings) => settings.Contains(Model.Configs.LimitEntries.Creator)
        && connection.Authorizer
            ?.Allows(Connection.Principal, Connection.Remote.Address, AclOperation.AlterConfigs, Resource.Cluster) != false;

    /// <summary>The audit is to know what this request changes, if it has changes of the API.</summary>
    internal void Follow(IApiRequest request)
    {
        if (connection.Auditor is { } auditor && auditor.Follows(ApiKey))
        {
            followed = request;
        }
        else if (ApiKey is ApiKey.DescribeGroups or ApiKey.ConsumerGroupDescribe or ApiKey.StreamsGroupDescribe)
        {
            Connection.Resets.IsTool = true;
        }
    }

    /// <summary>Writes a commit from outside a group to the audit log, unless it is a consumer's progress.</summary>
    internal void AuditOffsets(string group, IEnumerable<(Model.TopicPartition Partition, long From, long To)> moves, bool hasEpoch)
    {
        if (connection.Auditor is { } auditor && Connection.Resets.Describe(group, moves, hasEpoch) is { } details)
        {
            auditor.Changed(Client, new AuditedChange($"group {group}", details, ErrorCode.None));
        }
    }

    private void DemandDeclaration(AclOperation operation, ResourceType type)
    {
        foreach (var need in Handler.Needs)
        {
            if (need.Operation == operation && need.Type == type)
            {
                return;
            }
        }

        throw new InvalidOperationException($"the handler of {ApiKey} checks {operation} on {type} without declaring that permission");
    }
}
