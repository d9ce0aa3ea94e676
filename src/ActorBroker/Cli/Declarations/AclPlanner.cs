using ActorBroker.Client;

namespace ActorBroker.Cli.Declarations;

/// <summary>Plans the changes to ACLs, in an order in which a partial run never grants more than the old and new ACLs do.</summary>
internal sealed class AclPlanner(DeclarationTarget target, ApplyPlan plan, CancellationToken cancellation)
{
    public async Task PlanAsync(List<DeclaredAcl> acls)
    {
        var listed = await target.ListAclsAsync();
        if (listed is null && acls.Count > 0)
        {
            throw new DeclarationException(
                acls[0].Line, "the cluster has no authorizer. Set authorizer.type = standard on all nodes, or remove acls.");
        }

        var existing = (listed ?? []).ToHashSet();
        foreach (var acl in acls.Where(acl => !existing.Contains(acl.Binding)).OrderBy(static acl => acl.Binding.Permission))
        {
            if (!acl.HasValidHost)
            {
                plan.Errors.Add(new(acl.Line, "host must be *, an IP address or a range such as 10.0.0.0/8, without leading zeros."));
            }

            plan.Add(new(PlannedAction.Create, "acl", Title(acl.Binding), async token =>
                (await target.Admin.Acls.CreateAsync([acl.Binding], token))[0].ThrowIfFailed()));
        }

        existing.ExceptWith(acls.Select(static acl => acl.Binding));
        if (plan.Prunes && existing.Count > 0)
        {
            await PruneAsync(existing);
        }
    }

    private static string Title(AclBinding acl) =>
        $"{(acl.Permission == AclPermission.Allow ? "allow" : "deny")} {acl.Principal} {acl.Operation} on "
        + (acl.Resource.Type == AclResourceType.Cluster ? "cluster" : $"{DeclaredAcl.KeyOf(acl.Resource.Type)} {acl.Resource.Name}")
        + (acl.Resource.Pattern == AclPatternType.Prefixed ? " (prefixed)" : "") + (acl.Host == "*" ? "" : $" from {acl.Host}");

    private async Task PruneAsync(HashSet<AclBinding> undeclared)
    {
        var links = await target.Admin.Links.IsSupportedAsync(cancellation) ? await target.Admin.Links.ListAsync(cancellation) : [];
        if (links.FirstOrDefault(static one => bool.TryParse(one.Settings.GetValueOrDefault(ClusterLinkKeys.SyncAcls), out var on) && on)
            is { } link)
        {
            plan.Warnings.Add($"undeclared ACLs are kept, because link {link.Name} copies ACLs into this cluster.");
            return;
        }

        var caller = target.Caller is { } name ? $"User:{name}" : null;
        if (undeclared.RemoveWhere(acl => acl.Permission == AclPermission.Allow && acl.Principal == caller) is > 0 and var kept)
        {
            plan.Warnings.Add($"{kept} undeclared ACL(s) of {caller} are kept, because this command runs as that user.");
        }

        foreach (var acl in undeclared.OrderByDescending(static acl => acl.Permission).ThenBy(Title, StringComparer.Ordinal))
        {
            plan.Add(new(PlannedAction.Delete, "acl", Title(acl), async token =>
                (await target.Admin.Acls.DeleteAsync([AclFilter.Of(acl)], token))[0].ThrowIfFailed()));
        }
    }
}
