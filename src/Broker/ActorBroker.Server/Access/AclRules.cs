using System.Net;
using ActorBroker.Metadata;

namespace ActorBroker.Server.Access;

/// <summary>What ACLs say about one question, by the rules of Kafka's StandardAuthorizer: what is denied is denied, then what is allowed is allowed.</summary>
internal static class AclRules
{
    /// <param name="principals">See <see cref="Principal.GetAclPrincipals"/>.</param>
    /// <param name="hasAcls">Whether any ACL is about the resource, whomever it names.</param>
    /// <returns>The ACL that decides; null when none does.</returns>
    public static Acl? Decide(
        AclTable acls, string[] principals, IPAddress host, AclOperation operation, Resource resource, out bool hasAcls)
    {
        Acl? allowing = null;
        hasAcls = false;
        foreach (var pattern in acls.PatternsFor(resource.Type, resource.Name))
        {
            hasAcls = true;
            foreach (var acl in OfPrincipals(acls, pattern, principals))
            {
                if (!Covers(acl, operation) || !HostRange.Contains(acl.EffectiveHost, host))
                {
                    continue;
                }

                if (acl.Permission == AclPermission.Deny)
                {
                    return acl;
                }

                allowing ??= acl;
            }
        }

        return allowing;
    }

    /// <summary>Whether some resource of a type is allowed to a principal, and not denied again as a whole.</summary>
    /// <param name="acls">Those that name the principal, one of its groups, or everybody.</param>
    public static bool AllowsOnAny(IEnumerable<Acl> acls, IPAddress host, AclOperation operation, ResourceType type)
    {
        var matching = acls.Where(acl =>
            acl.ResourceType == type && (acl.Operation == operation || acl.Operation == AclOperation.All)
                && HostRange.Contains(acl.EffectiveHost, host)).ToList();
        var denied = matching.Where(static acl => acl.Permission == AclPermission.Deny).Select(static acl => acl.Pattern).ToHashSet();
        return !denied.Contains(new AclPattern(type, AclPatternType.Literal, AclPattern.AnyName))
            && matching.Exists(acl => acl.Permission == AclPermission.Allow && !IsDenied(acl.Pattern));

        bool IsDenied(AclPattern allowed) =>
            (allowed.PatternType == AclPatternType.Literal && denied.Contains(allowed))
            || (allowed != new AclPattern(type, AclPatternType.Literal, AclPattern.AnyName)
                && denied.Any(pattern => pattern.PatternType == AclPatternType.Prefixed && allowed.Name.StartsWith(pattern.Name, StringComparison.Ordinal)));
    }

    private static IEnumerable<Acl> OfPrincipals(AclTable acls, AclPattern pattern, string[] principals)
    {
        foreach (var principal in principals)
        {
            foreach (var rule in acls.RulesOf(pattern, principal))
            {
                yield return rule.Value;
            }
        }
    }

    /// <summary>Who may change something may also see it; who may not change it may see it all the same.</summary>
    private static bool Covers(Acl acl, AclOperation operation) =>
        acl.Operation == operation || acl.Operation == AclOperation.All || (acl.Permission == AclPermission.Allow && operation switch
        {
            AclOperation.Describe => acl.Operation is AclOperation.Read or AclOperation.Write or AclOperation.Delete or AclOperation.Alter,
            AclOperation.DescribeConfigs => acl.Operation == AclOperation.AlterConfigs,
            _ => false,
        });
}
