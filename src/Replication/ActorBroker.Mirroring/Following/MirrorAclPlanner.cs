using System.Security.Cryptography;
using System.Text;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Inventories;

namespace ActorBroker.Mirroring.Following;

/// <summary>Decides which of the source's ACLs a link copies, and which of its earlier copies it deletes.</summary>
internal sealed class MirrorAclPlanner(ClusterImage image, ClusterLink link, LinkScope scope)
{
    private readonly Dictionary<AclPattern, string[]> coveredTopics = [];

    /// <summary>Returns the changes in an order in which no intermediate state lacks a denial: create first, then delete.</summary>
    public (NewAcl[] Create, Acl[] Delete) Plan(IReadOnlyList<Acl> source)
    {
        var wanted = Select(source).ToHashSet();
        var local = image.Acls.All.Select(static entry => new NewAcl(entry.Key, entry.Value with { DecimalRange = null })).ToList();
        wanted.UnionWith(OfMovedClients(local.ConvertAll(static entry => entry.Acl)));
        var create = wanted.Except(local.Select(static entry => entry.Acl)).Where(IsFollowed).OrderBy(IsAllow);
        var delete = local.Where(entry => !wanted.Contains(entry.Acl) && entry.Id == IdOf(entry.Acl)).Select(static entry => entry.Acl);
        return ([.. create.Select(acl => new NewAcl(IdOf(acl), acl))], [.. delete.Where(IsFollowed).OrderByDescending(IsAllow)]);
    }

    private static bool IsAllow(Acl acl) => acl.Permission == AclPermission.Allow;

    private static bool IsWildcard(AclPattern pattern) => pattern is { PatternType: AclPatternType.Literal, Name: AclPattern.AnyName };

    private static bool Covers(AclPattern pattern, string name) => IsWildcard(pattern) || name == pattern.Name
        || (pattern.PatternType == AclPatternType.Prefixed && name.StartsWith(pattern.Name, StringComparison.Ordinal));

    /// <summary>Returns the denials that restrict one of the grants. Omitting them would allow more than the source does.</summary>
    private static IEnumerable<Acl> DenialsOf(IEnumerable<Acl> copied, IEnumerable<Acl> candidates)
    {
        var granted = copied.Where(IsAllow).Select(static acl => acl.Pattern).ToHashSet();
        return candidates.Where(acl => !IsAllow(acl) && granted.Any(
            grant => grant.Type == acl.ResourceType && (Covers(grant, acl.ResourceName) || Covers(acl.Pattern, grant.Name))));
    }

    private List<Acl> Select(IReadOnlyList<Acl> source)
    {
        var renamed = source.Where(static acl => acl.ResourceType == ResourceType.Topic).Select(AddPrefix).ToList();
        var reversed = image.MirrorsOf(link.Id).Where(mirror => !IsMirror(image.TopicNames[mirror.Id])).ToList();
        List<Acl> topics =
        [
            .. renamed.SelectMany(Narrow),
            .. from mirror in reversed
               from acl in source
               where acl.ResourceType == ResourceType.Topic && Covers(acl.Pattern, mirror.SourceName)
               select acl with { PatternType = AclPatternType.Literal, ResourceName = image.TopicNames[mirror.Id] },
        ];
        topics.AddRange(DenialsOf(topics, renamed.Where(acl => TopicsOf(acl.Pattern) is [])));
        if (link.Settings.Prefix != "" || reversed is not [])
        {
            // Groups and transactional ids have no prefix, so links in both directions would restore each other's revoked ACLs.
            return topics;
        }

        var writers = topics.Where(static acl => IsAllow(acl) && acl.Operation is AclOperation.Write or AclOperation.All)
            .Select(static acl => acl.Principal).ToHashSet();
        var others = source.Where(acl => acl.ResourceType switch
        {
            ResourceType.Group => scope.HasGroup(acl.ResourceName),
            ResourceType.TransactionalId when scope.IsReserved(InventoryResourceType.TransactionalId, acl.ResourceName) => false,
            ResourceType.TransactionalId =>
                writers.Contains(acl.Principal) || writers.Contains(Acl.Everybody) || (acl.Principal == Acl.Everybody && writers.Count > 0),
            _ => false,
        }).ToList();
        return [.. topics, .. others, .. DenialsOf(others, source)];
    }

    /// <summary>Returns the group and transactional id ACLs of the principals that use a switched topic.</summary>
    private List<Acl> OfMovedClients(List<Acl> local)
    {
        var moved = local.Where(acl => IsAllow(acl) && !IsFollowed(acl)).Select(static acl => acl.Principal).ToHashSet();
        var grants = local.FindAll(
            acl => IsAllow(acl) && acl.ResourceType is ResourceType.Group or ResourceType.TransactionalId && moved.Contains(acl.Principal));
        return [.. grants, .. DenialsOf(grants, local)];
    }

    private Acl AddPrefix(Acl acl) => IsWildcard(acl.Pattern) && link.Settings.Prefix != ""
        ? acl with { PatternType = AclPatternType.Prefixed, ResourceName = link.Settings.Prefix }
        : acl with { ResourceName = link.Settings.Prefix + acl.ResourceName };

    /// <summary>Keeps a pattern that covers only the link's topics. Any other pattern becomes one ACL for each mirror.</summary>
    private IEnumerable<Acl> Narrow(Acl acl) =>
        TopicsOf(acl.Pattern) is var topics && (topics is not [] || NamesQueueObject(acl)) && topics.All(IsMirror)
        ? [acl]
        : TopicsOf(acl.Pattern).Where(topic => IsMirror(topic) && !GrantsByPattern(acl, topic))
            .Select(topic => acl with { PatternType = AclPatternType.Literal, ResourceName = topic });

    /// <summary>
    /// Returns whether an ACL is a permission for a carried queue service. Exchanges and transient queues have no
    /// topics.
    /// </summary>
    private bool NamesQueueObject(Acl acl) =>
        acl.ResourceName.Split('.') is ["queue" or "exchange" or "vhost", _, ..] && IsMirror(scope.QueuesTopic);

    /// <summary>A pattern does not grant access to a topic with secrets, so it must not become a grant by that topic's name.</summary>
    private bool GrantsByPattern(Acl acl, string topic) => IsAllow(acl) && acl.ResourceName != topic && scope.IsSensitive(topic);

    /// <summary>Returns false once a covered topic is switched, so that locking clients out of the source does not affect it.</summary>
    private bool IsFollowed(Acl acl) => acl.ResourceType != ResourceType.Topic
        || !TopicsOf(acl.Pattern).Concat(NamesQueueObject(acl) ? [scope.QueuesTopic] : [])
            .Any(topic => image.FindMirror(topic) is { IsReadOnly: false } mirror && mirror.LinkId == link.Id);

    /// <summary>Excludes the topics of a reversed link whose source names have a prefix: the source's patterns do not fit them.</summary>
    private bool IsMirror(string topic) =>
        image.FindMirror(topic) is { } mirror && mirror.LinkId == link.Id && topic == link.Settings.Prefix + mirror.SourceName;

    private string[] TopicsOf(AclPattern pattern)
    {
        if (!coveredTopics.TryGetValue(pattern, out var topics))
        {
            var names = pattern.PatternType == AclPatternType.Prefixed || IsWildcard(pattern) ? image.Topics.Keys : [pattern.Name];
            topics = [.. names.Where(name => Covers(pattern, name) && image.Topics.ContainsKey(name))
                .Where(static name => !TopicName.IsInternal(name) && name != Inventory.StandbyTopic)];
            coveredTopics.Add(pattern, topics);
        }

        return topics;
    }

    /// <summary>The id marks an ACL as this link's copy. Ids are stored, so the derivation must never change.</summary>
    private Guid IdOf(Acl acl)
    {
        var text = string.Join(
            '\0', link.Id, (int)acl.ResourceType, (int)acl.PatternType, acl.ResourceName, acl.Principal, acl.Host, (int)acl.Operation,
            (int)acl.Permission);
        return new Guid(SHA256.HashData(Encoding.UTF8.GetBytes(text)).AsSpan(0, 16), bigEndian: true);
    }
}
