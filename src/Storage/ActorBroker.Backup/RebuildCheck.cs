using ActorBroker.Client;
using ActorBroker.Model.Security;

namespace ActorBroker.Backup;

/// <summary>Stops a rebuilt cluster from replacing the backup that it has yet to restore. It can have the lost cluster's id.</summary>
internal static class RebuildCheck
{
    /// <summary>Throws if the backup does not recognize the cluster, and the cluster lacks something that the run would replace.</summary>
    /// <param name="users">The cluster's users; null if the run retains the saved ones. The same goes for the ACLs.</param>
    public static void ThrowIfNotRestored(
        BackupManifest previous, IReadOnlyList<TopicDescription> topics, bool isExplicit, IReadOnlyList<ExportedCredential>? users,
        IReadOnlyList<AclBinding>? acls)
    {
        if (IsRecognized(previous, topics, users, acls))
        {
            return;
        }

        var missingTopics = isExplicit ? [] : LatestTopics(previous).Except(topics.Select(static topic => topic.Name));
        var missingUsers = users is null ? [] : NamesOf(previous.Users ?? []).Except(NamesOf(users));
        var missingAcls = acls is null ? [] : (previous.Acls ?? []).Except(acls);
        var missing = missingTopics.Select(static name => $"topic {name}")
            .Concat(missingUsers.Select(static name => $"user {name}"))
            .Concat(missingAcls.Select(static acl => $"an ACL of {acl.Principal}"));
        if (missing.FirstOrDefault() is { } example)
        {
            throw new BackupException(
                $"The cluster has been rebuilt or emptied since the backup of {previous.StartedAt:u}, and lacks {example}. "
                + "Nothing was changed. Restore the backup with 'actorbroker restore', or choose a new directory.");
        }
    }

    /// <summary>Uses the strongest evidence that the backup has. Topic ids and salts are random, but a script can repeat an ACL.</summary>
    private static bool IsRecognized(
        BackupManifest previous, IReadOnlyList<TopicDescription> topics, IReadOnlyList<ExportedCredential>? users,
        IReadOnlyList<AclBinding>? acls)
    {
        if (previous.Topics.Count > 0)
        {
            return previous.Topics.Select(static saved => saved.TopicId).Intersect(topics.Select(static topic => topic.TopicId)).Any();
        }

        return users is not null && previous.Users is { Count: > 0 } saved
            ? saved.Select(SaltOf).Intersect(users.Select(SaltOf)).Any()
            : (previous.Acls ?? []).Intersect(acls ?? []).Any();

        static string SaltOf(ExportedCredential user) => Convert.ToHexString(user.Credential.Salt);
    }

    private static IEnumerable<string> NamesOf(IReadOnlyList<ExportedCredential> users) => users.Select(static user => user.Name);

    /// <summary>Leaves out the topics that are only retained from earlier runs.</summary>
    private static IEnumerable<string> LatestTopics(BackupManifest manifest) => manifest.Topics
        .GroupBy(static topic => topic.Partitions.Max(static partition => partition.CopiedAt), static topic => topic.Name)
        .MaxBy(static run => run.Key) ?? Enumerable.Empty<string>();
}
