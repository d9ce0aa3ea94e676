namespace ActorBroker.Metadata;

/// <summary>
/// The link of the topics that are being restored from a backup. It is not stored and has no source: the restore command
/// feeds its mirrors.
/// </summary>
internal static class RestoreLink
{
    /// <summary>Gets the link. Its id is stored in the mirrors' records, and its name is not valid for any other link.</summary>
    public static ClusterLink Link { get; } =
        new(new Guid("00000000-0000-0000-0000-000000000001"), "(restore)", new ClusterLinkSettings("", ""), "") { IsPaused = true };

    /// <summary>Returns the link if it has this id and the cluster supports it.</summary>
    public static ClusterLink? Find(ClusterImage image, Guid id) =>
        id == Link.Id && image.LevelOf(Feature.MirrorVersion) >= 2 ? Link : null;

    /// <summary>Returns whether the topic is being restored, or was restored.</summary>
    public static bool Owns(MirrorTopic mirror) => mirror.LinkId == Link.Id;
}
