using System.Collections.Immutable;

namespace ActorBroker.Metadata.Decisions;

/// <summary>At which levels of its features the cluster is.</summary>
internal static class FeatureDecisions
{
    public static VerdictReply Decide(Draft draft, UpdateFeatures command)
    {
        foreach (var update in command.Updates)
        {
            if ((ProblemOf(draft.Image, update) ?? ProblemOfOtherNodes(draft.Image, command, update)) is { } problem)
            {
                return new VerdictReply(
                    new Verdict(MetadataError.InvalidUpdateVersion,
                        $"Feature {update.Name} cannot be set to level {update.Level}: {problem}. No feature was changed."));
            }
        }

        if (!command.ValidateOnly)
        {
            foreach (var update in command.Updates)
            {
                Set(draft, Feature.All.Single(feature => feature.Name == update.Name), update.Level);
            }
        }

        return new VerdictReply(Verdict.Ok);
    }

    /// <summary>A new cluster is at the newest levels that this program and its first broker know.</summary>
    public static void Begin(Draft draft, ImmutableArray<FeatureRange> told)
    {
        foreach (var feature in Feature.All)
        {
            Set(draft, feature, Math.Min(feature.MaxLevel, feature.RangeOf(told).Max));
        }
    }

    /// <summary>Why a broker of such a program cannot work in the cluster; null when it can.</summary>
    public static string? ProblemOf(ClusterImage image, ImmutableArray<FeatureRange> told)
    {
        foreach (var feature in Feature.All)
        {
            var (level, known) = (image.LevelOf(feature), feature.RangeOf(told));
            if (level < known.Min || level > known.Max)
            {
                return $"{feature.Name} is at level {level}, but that version supports {known.Min} to {known.Max}. Run the same "
                    + "version as the other brokers.";
            }
        }

        return null;
    }

    private static void Set(Draft draft, Feature feature, short level)
    {
        if (draft.Image.LevelOf(feature) == level)
        {
            return;
        }

        if (feature == Feature.MetadataVersion && !draft.Image.IsFirstReleaseShutOut)
        {
            draft.Add(new FirstReleaseShutOut());
        }

        draft.Add(new FeatureLevelSet(feature.Name, level));
    }

    /// <summary>Null when it may have that level.</summary>
    private static string? ProblemOf(ClusterImage image, FeatureUpdate update)
    {
        if (Feature.All.FirstOrDefault(feature => feature.Name == update.Name) is not { } feature)
        {
            return "the controller does not support it";
        }

        var current = image.LevelOf(feature);
        return update.Level < feature.MinLevel || update.Level > feature.MaxLevel
            ? $"the controller supports levels {feature.MinLevel} to {feature.MaxLevel}"
            : update.Level < current && update.Change == FeatureChange.Upgrade
                ? $"it is at {current}, and the request does not allow a downgrade"
            : update.Level > current && update.Change != FeatureChange.Upgrade
                ? $"it is at {current}, but the request specifies a downgrade"
            : update.Level < current && IsInUse(image, feature)
                ? $"it is at {current} and cannot be downgraded, because the cluster may contain records that older versions cannot read"
            : update.Level > current ? ProblemOfBrokers(image, feature, update.Level)
            : null;
    }

    /// <summary>Nodes without the broker role apply the metadata too, but have no registration.</summary>
    private static string? ProblemOfOtherNodes(ClusterImage image, UpdateFeatures command, FeatureUpdate update)
    {
        var feature = Feature.All.Single(feature => feature.Name == update.Name);
        var behind = command.OtherNodes?
            .Where(node => !image.Brokers.ContainsKey(node.Key) && feature.RangeOf(node.Value).Max < update.Level)
            .Where(node => !image.UnregisteredControllers.Contains(node.Key)).Select(static node => node.Key).Order().ToList();
        return update.Level > image.LevelOf(feature) && behind is [_, ..]
            ? $"controller or worker {string.Join(", ", behind)} is down or has not reported support for it. Start it with this "
                + "version, and remove any controller that is permanently gone with actorbroker quorum remove"
            : null;
    }

    private static bool IsInUse(ClusterImage image, Feature feature) =>
        feature == Feature.MetadataVersion
        || feature == Feature.ServicesVersion
        || (feature == Feature.MirrorVersion && image.HasUsedLinks)
        || (feature == Feature.TieringVersion && image.HasUsedTiering);

    /// <summary>Null when all brokers know that level, also those that are down just now.</summary>
    public static string? ProblemOfBrokers(ClusterImage image, Feature feature, short level)
    {
        var behind = image.Brokers.Values.Where(broker => feature.RangeOf(broker.Features).Max < level).Select(static broker => broker.Id).Order().ToList();
        return behind.Count == 0
            ? null
            : $"broker {string.Join(", ", behind)} has not reported support for it. Upgrade all nodes to this version first, and "
                + "unregister any broker that is permanently gone";
    }
}
