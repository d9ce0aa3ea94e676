namespace ActorBroker.Metadata;

/// <summary>An image as the events that make it of an empty one (for snapshots), or of an older one (for whoever has missed events).</summary>
public static class ImageEvents
{
    /// <summary>The events that make this image of <see cref="ClusterImage.Empty"/>, but for its version.</summary>
    public static IEnumerable<MetadataEvent> Of(ClusterImage image) => Between(ClusterImage.Empty, image);

    /// <summary>What changed between two images of one history, for whoever acts on changes and has missed the events themselves. How often a partition changed
    /// is not in them: its epochs are those of <paramref name="after"/>.</summary>
    public static IEnumerable<MetadataEvent> Between(ClusterImage before, ClusterImage after) =>
        MetadataEventKinds.All.SelectMany(kind => kind.Difference(before, after));
}
