using System.Net;
using ActorBroker.Metadata;
using ActorBroker.Model.Access;
using ActorBroker.Model.Inventories;
using ActorBroker.Model.Options;

namespace ActorBroker.Server.Access;

/// <summary>Decides by the ACLs of the metadata, as Kafka's authorizer of the same name, and remembers its decisions until an ACL changes. A remembered one costs a look into a dictionary, and no memory.</summary>
/// <param name="acls">Those that count now; the same object until one of them changes.</param>
public sealed class StandardAuthorizer(AuthorizerOptions options, Func<AclTable> acls) : IAuthorizer
{
    private readonly HashSet<string> superUsers = [.. options.SuperUsers];
    private volatile KnownDecisions known = new(AclTable.Empty);

    /// <summary>
    /// Gets Connect's config topic and SQL's command topic. Their writers choose the principals of connectors and queries,
    /// so wildcard and prefixed ACLs apply to them only for principals that may change ACLs anyway. A copy with a
    /// prefix has the same secrets, and is protected too.
    /// </summary>
    internal string[] ProtectedTopics { get; init; } = [];

    /// <summary>Gets the names of the delay topics, which have all users' messages, and whose writers can reach any exchange.</summary>
    internal QueueServiceOptions? Queues { get; init; }

    /// <summary>Gets the registry's topic if registry.protect-topic is set.</summary>
    internal string? SchemaTopic { get; init; }

    /// <summary>Gets the function that returns the limits of authorizer.restrict-anonymous, which change with mqtt.rules.</summary>
    internal Func<AnonymousLimits>? FindAnonymousLimits { get; init; }

    /// <summary>Gets the current ACLs. Decisions change only when this object is replaced.</summary>
    internal AclTable Acls => acls();

    public bool Allows(Principal principal, IPAddress host, AclOperation operation, Resource resource)
    {
        if (IsRestricted(principal, operation, resource))
        {
            return false;
        }

        var decisions = Current();
        var question = new AccessQuestion(principal, host, operation, resource.Type, resource.Name);
        if (!decisions.TryGet(question, out var isAllowed))
        {
            isAllowed = Explain(decisions.Acls, principal, host, operation, resource).IsAllowed;
            decisions.Add(question, isAllowed);
        }

        return isAllowed;
    }

    public bool AllowsOnAny(Principal principal, IPAddress host, AclOperation operation, ResourceType type)
    {
        var decisions = Current();
        var question = new AccessQuestion(principal, host, operation, type, null);
        if (!decisions.TryGet(question, out var isAllowed))
        {
            // As Kafka does it, a resource of an odd name stands for those that no ACL is about.
            principal = IgnoresGroups(principal) ? principal with { Groups = PrincipalGroups.None } : principal;
            isAllowed = IsSuperUser(principal)
                || Explain(decisions.Acls, principal, host, operation, new Resource(type, "hardcode")).IsAllowed
                || AclRules.AllowsOnAny(decisions.Of(principal), host, operation, type);
            decisions.Add(question, isAllowed);
        }

        return isAllowed;
    }

    public AccessExplanation Explain(Principal principal, IPAddress host, AclOperation operation, Resource resource) =>
        IsRestricted(principal, operation, resource)
            ? new(false, AccessReason.RestrictedAnonymous)
            : Explain(acls(), principal, host, operation, resource);

    private AccessExplanation Explain(AclTable table, Principal principal, IPAddress host, AclOperation operation, Resource resource)
    {
        if (IgnoresGroups(principal))
        {
            var own = Explain(table, principal with { Groups = PrincipalGroups.None }, host, operation, resource);
            return own.Reason != AccessReason.SuperUser
                && AclRules.Decide(table, principal.GetAclPrincipals(), host, operation, resource, out _) is { } found
                && found.Permission == AclPermission.Deny ? new(false, AccessReason.Acl, found) : own;
        }

        if (IsSuperUser(principal))
        {
            return new AccessExplanation(true, AccessReason.SuperUser);
        }

        if (resource.Type == ResourceType.Topic && resource.Name == SchemaTopic
            && operation is not (AclOperation.Read or AclOperation.Describe or AclOperation.DescribeConfigs)
            && !Explain(table, principal, host, AclOperation.Alter, Resource.Cluster).IsAllowed)
        {
            return new AccessExplanation(false, AccessReason.SchemaTopic);
        }

        if (resource.Type == ResourceType.Topic && (IsProtected(resource.Name) || IsProtectedDelay(principal, operation, resource.Name))
            && !IsGrantedByName(principal, operation, resource.Name)
            && !Explain(table, principal, host, AclOperation.Alter, Resource.Cluster).IsAllowed)
        {
            return new AccessExplanation(false, AccessReason.ProtectedTopic);
        }

        return AclRules.Decide(table, principal.GetAclPrincipals(), host, operation, resource, out var hasAcls) is { } acl
            ? new AccessExplanation(acl.Permission == AclPermission.Allow, AccessReason.Acl, acl)
            : hasAcls ? new AccessExplanation(false, AccessReason.NoMatchingAcl)
            : new AccessExplanation(options.AllowEveryoneIfNoAclFound, AccessReason.NoAclOnResource);
    }

    /// <summary>A writer of a protected topic could act as any user.</summary>
    private bool IsRestricted(Principal principal, AclOperation operation, Resource resource) =>
        FindAnonymousLimits is { } limits && principal.IsSameUser(Principal.Anonymous)
        && (limits().Denies(operation, resource) || (resource.Type == ResourceType.Topic && IsProtected(resource.Name)));

    private bool IgnoresGroups(Principal principal) => !options.UsesStoredGroups && principal.Groups.IsStored;

    private bool IsSuperUser(Principal principal) =>
        superUsers.Contains(principal.ToString()) || (!principal.Groups.IsEmpty && superUsers.Overlaps(principal.Groups.Principals));

    /// <summary>Checkpoints, losses and audit entries are never copied, so a name such as orders__standby belongs to a user.</summary>
    private bool IsProtected(string name) => Array.Exists(
        ProtectedTopics, topic => topic is Inventory.StandbyTopic or Inventory.LossTopic or Inventory.DefaultAuditTopic
            ? name == topic
            : Inventory.IsCopyOf(name, topic));

    /// <summary>A backup or a link that may read the queues' definitions needs their delayed messages too.</summary>
    private bool IsProtectedDelay(Principal principal, AclOperation operation, string name) =>
        Queues is not null && name.StartsWith(Queues.DelayTopicPrefix, StringComparison.Ordinal)
        && !(operation is AclOperation.Read or AclOperation.Describe or AclOperation.DescribeConfigs
            && IsGrantedByName(principal, AclOperation.Read, Queues.Topic));

    private bool IsGrantedByName(Principal principal, AclOperation operation, string topic) => Current().Of(principal).Any(acl =>
        acl is { Permission: AclPermission.Allow, ResourceType: ResourceType.Topic } && acl.ResourceName == topic
        && (acl.Operation == operation || acl.Operation == AclOperation.All || operation == AclOperation.Describe));

    private KnownDecisions Current()
    {
        var (now, decisions) = (acls(), known);
        if (decisions.Acls != now || decisions.IsFull)
        {
            known = decisions = new KnownDecisions(now);
        }

        return decisions;
    }
}
