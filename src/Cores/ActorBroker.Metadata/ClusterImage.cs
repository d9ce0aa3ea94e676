namespace ActorBroker.Metadata;

/// <summary>
/// The state of the cluster at one version: an immutable value, the same on every node that has applied the same events.
/// Only <see cref="Apply"/> makes a new one. Its parts are declared with the events that change them: see <see cref="MetadataEvent"/>.
/// </summary>
public sealed partial record ClusterImage
{
    public static ClusterImage Empty { get; } = new();

    /// <summary>The number of events applied so far.</summary>
    public long Version { get; init; }

    /// <summary>The image after one more event. Events come from the controller's journal and are not checked again.</summary>
    /// <exception cref="ArgumentException">The event does not fit this image.</exception>
    public ClusterImage Apply(MetadataEvent change) => MetadataEventKinds.Of(change).Apply(this, change) with { Version = Version + 1 };
}
