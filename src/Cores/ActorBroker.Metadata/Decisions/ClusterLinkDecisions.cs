using System.Text.RegularExpressions;
using ActorBroker.Model;

namespace ActorBroker.Metadata.Decisions;

/// <summary>Creates, alters and deletes cluster links, and creates their topics.</summary>
internal static class ClusterLinkDecisions
{
    /// <summary>Decides on a separate draft, so that a rejected command or a dry run leaves no events.</summary>
    public static ControllerReply Decide(Draft draft, MirrorCommand command, TopicDecisions topics)
    {
        if (draft.Image.MirroringProblem is { } problem)
        {
            return new VerdictReply(new Verdict(MetadataError.InvalidRequest, problem));
        }

        var trial = new Draft(new ControllerState(draft.Image, draft.Sessions, draft.Steadiness), draft.Now);
        var decision = trial.Answer(command switch
        {
            CreateClusterLink create => new VerdictReply(Create(trial, create.Link)),
            AlterClusterLink alter => new VerdictReply(Alter(trial, alter.Link)),
            DeleteClusterLink delete => new VerdictReply(Delete(trial, delete.LinkId)),
            CreateMirrorTopics create => CreateTopics(trial, create, topics),
            CreateMirrorPartitions grow => topics.Decide(trial, new CreatePartitions(grow.Topics, ValidateOnly: false), grow.LinkId),
            AlterMirrors alter => new VerdictReply(MirrorDecisions.Decide(trial, alter)),
            RaiseProducerIdFloor raise => ProducerIdDecisions.Decide(trial, raise),
            _ => throw new ArgumentException($"unknown controller command {command.GetType().Name}", nameof(command)),
        });
        if (!command.ValidateOnly && decision.Reply is not VerdictReply { Verdict.IsOk: false })
        {
            draft.AddRange(decision.Events);
        }

        return decision.Reply;
    }

    private static Verdict Create(Draft draft, ClusterLink link)
    {
        if ((draft.Image.FindClusterLink(link.Name) ?? draft.Image.FindClusterLink(link.Id)) is { } known)
        {
            return known.Id == link.Id && known.Name == link.Name
                ? Verdict.Ok
                : new Verdict(MetadataError.DuplicateResource, $"Cluster link '{known.Name}' already exists.");
        }

        return Set(draft, link with { Revision = 0 });
    }

    private static Verdict Alter(Draft draft, ClusterLink link)
    {
        if (draft.Image.FindClusterLink(link.Id) is not { } known)
        {
            return MirrorDecisions.UnknownLink;
        }

        if (known == link with { Revision = known.Revision })
        {
            return Verdict.Ok;
        }

        if (known.Revision != link.Revision)
        {
            return new Verdict(MetadataError.InvalidUpdateVersion, $"Cluster link '{known.Name}' was changed concurrently. Try again.");
        }

        if (known.Name != link.Name)
        {
            return new Verdict(MetadataError.InvalidRequest, $"Cluster link '{known.Name}' cannot be renamed.");
        }

        return known.Settings.Prefix != link.Settings.Prefix && draft.Image.MirrorsOf(link.Id).Any(static mirror => mirror.IsReadOnly)
            ? new Verdict(MetadataError.InvalidConfig, $"The prefix of cluster link '{link.Name}' cannot change while it has mirrors.")
            : Set(draft, link with { Revision = known.Revision + 1 });
    }

    private static Verdict Set(Draft draft, ClusterLink link)
    {
        if (ProblemOf(link) is { } problem)
        {
            return new Verdict(MetadataError.InvalidConfig, $"Cluster link '{link.Name}' is invalid: {problem}.");
        }

        if (link.IsPromoting && draft.Image.LevelOf(Feature.MirrorVersion) < 2)
        {
            return new Verdict(MetadataError.InvalidRequest, "Following new topics during a promotion needs the feature mirror.version 2.");
        }

        if (link.IsPromoting && draft.Image.FindClusterLink(link.Id) is { IsPromoting: false })
        {
            foreach (var mirror in draft.Image.MirrorsOf(link.Id).Where(static mirror => mirror.AcceptsMirrorAppends))
            {
                draft.Add(MirrorTopicSet.Of(mirror with { State = MirrorState.Promoting }));
            }
        }

        draft.Add(new ClusterLinkSet(link));
        return Verdict.Ok;
    }

    private static string? ProblemOf(ClusterLink link) =>
        TopicName.Problem(link.Name) is not null ? "the name must have 1 to 249 ASCII letters, digits, '.', '_' or '-'"
        : string.IsNullOrWhiteSpace(link.Settings.Source) ? "the source address is missing"
        : TopicName.Problem($"{link.Settings.Prefix}t") is not null ? "the prefix must be the start of a valid topic name"
        : link.Settings.MaxBytesPerSecond < 0 ? "the bandwidth limit is negative"
        : ProblemOfPattern("topic", link.Settings.Topics) ?? ProblemOfPattern("group", link.Settings.Groups);

    private static string? ProblemOfPattern(string kind, string pattern)
    {
        try
        {
            _ = new Regex(pattern);
            return null;
        }
        catch (RegexParseException e)
        {
            return $"the {kind} pattern is not a regular expression. {e.Message.TrimEnd('.')}";
        }
    }

    private static Verdict Delete(Draft draft, Guid id)
    {
        if (draft.Image.FindClusterLink(id) is not { } link)
        {
            return MirrorDecisions.UnknownLink;
        }

        if (draft.Image.MirrorsOf(id).Where(static mirror => mirror.IsReadOnly).ToList() is [var first, ..] active)
        {
            return new Verdict(
                MetadataError.InvalidRequest,
                $"Cluster link '{link.Name}' still has {active.Count} mirror topic(s), such as '{draft.Image.TopicNames[first.Id]}'. "
                + "Promote them, fail over, or pause the link and delete them first.");
        }

        draft.Add(new ClusterLinkRemoved(id));
        return Verdict.Ok;
    }

    private static ControllerReply CreateTopics(Draft draft, CreateMirrorTopics command, TopicDecisions topics)
    {
        var before = draft.Image;
        if (before.FindClusterLink(command.LinkId) is not { } link)
        {
            return new VerdictReply(MirrorDecisions.UnknownLink);
        }

        // A reversal, which has fenced its topics, adds the mirror of the other cluster's schemas.
        var isClosed = link.IsSwitched && !before.MirrorsOf(link.Id).Any(static mirror => mirror.State == MirrorState.Fenced);
        var isRejected = command.Topics.Select(static mirror => mirror.Topic)
            .ToLookup(topic => isClosed || TopicName.IsInternal(topic.Name));
        var creation = new CreateTopics([.. isRejected[false]], ValidateOnly: false) { RespectsOwners = false };
        var reply = (CreateTopicsReply)topics.Decide(draft, creation);
        foreach (var mirror in command.Topics)
        {
            var (topic, sourceName, sourceId) = mirror;
            if (before.FindTopic(topic.Id) is null && draft.Image.FindTopic(topic.Id) is { } created)
            {
                var state = link.IsPromoting ? MirrorState.Promoting : MirrorState.Mirroring;
                draft.Add(new MirrorTopicSet(topic.Id, link.Id, sourceName, sourceId, state, IsFailover: false));
                foreach (var (index, start) in mirror.SourceStarts.Take(created.Partitions.Count).Index())
                {
                    draft.Add(start > 0 ? new MirrorPartitionSet(topic.Id, index, new() { SkipTo = start }) : null);
                }
            }
        }

        var rejection = new Verdict(
            MetadataError.InvalidRequest,
            isClosed ? $"Cluster link '{link.Name}' was switched and mirrors no new topics." : "Internal topics cannot be mirrors.");
        return new CreateTopicsReply(
            [.. reply.Topics, .. isRejected[true].Select(topic => new CreatedTopic(topic.Name, TopicId.Zero, -1, -1, rejection))]);
    }
}
