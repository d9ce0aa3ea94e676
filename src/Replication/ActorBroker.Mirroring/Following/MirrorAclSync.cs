using ActorBroker.Metadata;

namespace ActorBroker.Mirroring.Following;

/// <summary>Copies the source's ACLs. It sends commands to the controller, because Kafka's API cannot choose the id of an ACL.</summary>
internal static class MirrorAclSync
{
    private const int AclsPerCommand = 200;

    /// <returns>The warnings.</returns>
    public static async Task<List<string>> SyncAsync(FollowingSession session, CancellationToken cancellation)
    {
        var link = session.Link;
        if (!link.Settings.SyncAcls || !session.Image.MirrorsOf(link.Id).Any(static mirror => mirror.AcceptsMirrorAppends))
        {
            return [];
        }

        if (!LinkOwner.AllowsOnCluster(session.Context, link, AclOperation.Alter))
        {
            return [$"ACLs are not copied: the link's owner, {link.Owner}, needs Alter on the cluster."];
        }

        IReadOnlyList<Client.AclBinding> source;
        try
        {
            source = await new Client.AclAdmin(session.Source).DescribeAsync(new(), cancellation).ConfigureAwait(false);
        }
        catch (Client.KafkaException error) when (!error.IsRetriable)
        {
            return [$"ACLs are not copied. The source needs an authorizer that grants the link Describe on the cluster: {error.Message}"];
        }

        var (create, delete) = new MirrorAclPlanner(session.Image, link, session.Scope).Plan([.. source.Select(ToAcl)]);
        var denials = create.ToLookup(static entry => entry.Acl.Permission == AclPermission.Deny);
        var warnings = await CreateAsync(session, denials[true], cancellation).ConfigureAwait(false);
        if (warnings is [])
        {
            warnings = await CreateAsync(session, denials[false], cancellation).ConfigureAwait(false);
        }
        else
        {
            warnings.Add("No further grants are copied until every denial is copied.");
            delete = [.. delete.Where(static acl => acl.Permission == AclPermission.Allow)];
        }

        foreach (var acls in delete.Chunk(AclsPerCommand))
        {
            var command = new DeleteAcls([.. acls.Select(static acl => new AclFilter(
                acl.ResourceType, acl.ResourceName, acl.PatternType, acl.Principal, acl.Host, acl.Operation, acl.Permission))]);
            await session.AskControllerAsync<DeleteAclsReply>(command, cancellation).ConfigureAwait(false);
            Array.ForEach(acls, acl => session.Record($"deleted the ACL {Format(acl)}"));
        }

        return warnings;
    }

    private static async Task<List<string>> CreateAsync(FollowingSession session, IEnumerable<NewAcl> acls, CancellationToken cancellation)
    {
        var warnings = new List<string>();
        foreach (var chunk in acls.Chunk(AclsPerCommand))
        {
            var reply = await session.AskControllerAsync<CreateAclsReply>(new CreateAcls([.. chunk]), cancellation).ConfigureAwait(false);
            foreach (var (entry, verdict) in chunk.Zip(reply.Verdicts))
            {
                if (verdict.IsOk)
                {
                    session.Record($"copied the ACL {Format(entry.Acl)}");
                }
                else
                {
                    warnings.Add($"Failed to copy the ACL {Format(entry.Acl)}: {verdict.Message}");
                }
            }
        }

        return warnings;
    }

    private static Acl ToAcl(Client.AclBinding acl) => new(
        (ResourceType)acl.Resource.Type, acl.Resource.Name, (AclPatternType)acl.Resource.Pattern, acl.Principal, acl.Host,
        (AclOperation)acl.Operation, (AclPermission)acl.Permission);

    private static string Format(Acl acl) =>
        $"'{acl.Permission} {acl.Principal} from {acl.Host} to {acl.Operation} {acl.ResourceType}:{acl.PatternType}:{acl.ResourceName}'";
}
