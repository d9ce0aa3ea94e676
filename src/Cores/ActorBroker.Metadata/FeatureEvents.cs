using System.Collections.Immutable;

namespace ActorBroker.Metadata;

/// <summary>A feature's level is finalised (KIP-584).</summary>
public sealed record FeatureLevelSet(string Name, short Level) : MetadataEvent;

/// <summary>
/// From here on the metadata are not for version 0.1.0, which does not look at their level: it does not know this event and stops at it, instead of going on without what it cannot read. Later
/// versions look at the level.
/// </summary>
public sealed record FirstReleaseShutOut : MetadataEvent;

public sealed partial record ClusterImage
{
    /// <summary>Finalised feature levels by name (KIP-584).</summary>
    public ImmutableSortedDictionary<string, short> Features { get; init; } = ImmutableSortedDictionary<string, short>.Empty;

    /// <summary>Whether <see cref="FirstReleaseShutOut"/> is among the events.</summary>
    public bool IsFirstReleaseShutOut { get; init; }

    /// <summary>Whether brokers of version 0.1.0 may be there, or come back.</summary>
    public bool MayHaveFirstRelease => !Brokers.IsEmpty && !IsFirstReleaseShutOut;

    /// <summary>The level that the cluster is at. Version 0.1.0 finalised any level of the metadata that it was asked for, and wrote the same ones as before: what it says there does not count.</summary>
    public short LevelOf(Feature feature) => ReferenceEquals(feature, Feature.MetadataVersion) && !IsFirstReleaseShutOut
        ? MetadataLevel.First
        : Features.GetValueOrDefault(feature.Name, feature.UnwrittenLevel);
}

/// <summary>Finalised features.</summary>
internal static class FeatureEvents
{
    public static ImmutableArray<MetadataEventKind> Kinds { get; } =
    [
        MetadataEventKind.Of<FeatureLevelSet>(Apply, Difference),
        MetadataEventKind.Of<FirstReleaseShutOut>(
            static (image, _) => image with { IsFirstReleaseShutOut = true },
            static (before, after) => after.IsFirstReleaseShutOut && !before.IsFirstReleaseShutOut ? [new FirstReleaseShutOut()] : []),
    ];

    private static ClusterImage Apply(ClusterImage image, FeatureLevelSet change) =>
        Feature.All.FirstOrDefault(feature => feature.Name == change.Name) is { } known && change.Level > known.MaxLevel
            ? throw new ArgumentException(
                $"{change.Name} is at level {change.Level}, but this version of ActorBroker supports at most {known.MaxLevel}. Run the "
                + "version that ran here before, or a later one")
            : image with { Features = image.Features.SetItem(change.Name, change.Level) };

    private static IEnumerable<MetadataEvent> Difference(ClusterImage before, ClusterImage after) => after.Features
        .Where(feature => !before.Features.TryGetValue(feature.Key, out var level) || level != feature.Value)
        .Select(feature => new FeatureLevelSet(feature.Key, feature.Value));
}
