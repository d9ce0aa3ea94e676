using ActorBroker.Client;
using ActorBroker.Protocol;

namespace ActorBroker.Backup.Restoring;

/// <summary>Brings cluster links back paused, so that their mirrors stay read-only and a test restore fetches nothing.</summary>
internal sealed class LinkRestore(BatchClient client, RestoreReport report, IReadOnlyList<SavedLink> saved)
{
    private readonly List<SavedLink> links = [];

    /// <summary>Creates the link unless it exists, and makes loaded topics its mirrors.</summary>
    public static Task WriteAsync(BatchClient client, SavedLink link, IEnumerable<string> topics, CancellationToken cancellation)
    {
        var mirrors = link.Mirrors.IntersectBy(topics, static mirror => mirror.Topic)
            .Select(static mirror => new TopicToRestore(mirror.Topic, mirror.SourceTopic, mirror.SourceTopicId));
        var settings = link.Settings.Where(static setting => setting.Value is not null).ToDictionary();
        return new RestoreClient(client).ChangeAsync(
            BackupAction.FinishAsMirrors, new([.. mirrors], Link: new(link.Name, link.SourceClusterId, settings)), cancellation);
    }

    /// <summary>Assigns the topics to their links, and names the links and mirrors that do not come back.</summary>
    /// <param name="obstacle">Why links are not restored; null if they are.</param>
    /// <param name="isExplicit">See <see cref="RestoreRequest.IsExplicit"/>.</param>
    public async Task PlanAsync(IReadOnlyList<TopicRestore> topics, string? obstacle, bool isExplicit, CancellationToken cancellation)
    {
        var existing = obstacle is null && saved.Count > 0 ? await client.Admin.Links.ListAsync(cancellation) : [];
        foreach (var link in saved)
        {
            var mirrors = topics.Where(topic => link.Mirrors.Any(mirror => mirror.Topic == topic.Saved.Name)).ToList();
            var known = existing.FirstOrDefault(one => one.Name == link.Name);
            if (known is not null && known.SourceClusterId != link.SourceClusterId)
            {
                throw new BackupException($"Cluster link {link.Name} already exists with another source. Delete it, or use --no-links.");
            }

            if (obstacle is null)
            {
                Add(link, known, mirrors);
            }
            else if (!isExplicit || mirrors.Count > 0)
            {
                var names = string.Join(", ", mirrors.Select(static topic => topic.Name));
                report.Omit($"Cluster link {link.Name} is not restored, because {obstacle}."
                    + (mirrors.Count > 0 ? $" Its mirrors become writable: {names}." : ""));
            }
        }
    }

    /// <summary>Creates the links that have no restored mirrors.</summary>
    public async Task WriteRemainingAsync(CancellationToken cancellation)
    {
        foreach (var link in links)
        {
            await WriteAsync(client, link, [], cancellation);
        }
    }

    private void Add(SavedLink link, ClusterLinkDescription? known, List<TopicRestore> mirrors)
    {
        links.Add(link);
        report.Links.Add(link.Name);
        foreach (var topic in mirrors.Where(static topic => !topic.IsLoaded))
        {
            topic.Link = link;
            topic.IsLoaded = known?.Topics.Any(mirror => mirror.Name == topic.Name && mirror.State != MirrorStateNames.Writable) == true;
        }

        if (known is not null)
        {
            return;
        }

        report.Warn(mirrors is []
            ? $"Cluster link {link.Name} is restored paused, without mirrors. Resume it, or delete it if its source is gone."
            : $"Cluster link {link.Name} is restored paused, and its mirrors are read-only. "
                + $"Run 'actorbroker links --link {link.Name}' with --resume or --failover.");
        if (link.Settings.Where(static setting => setting.Value is null).Select(static setting => setting.Key).ToList() is [_, ..] secrets)
        {
            report.Omit($"The secrets of cluster link {link.Name} are not in the backup: {string.Join(", ", secrets)}. "
                + $"Set them with 'actorbroker links --alter --link {link.Name} --source-property NAME=VALUE'.");
        }
    }
}
