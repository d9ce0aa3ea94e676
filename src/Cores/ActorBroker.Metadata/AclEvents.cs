using System.Collections.Immutable;

namespace ActorBroker.Metadata;

/// <summary>A rule on who may do what came to be.</summary>
public sealed record AclCreated(Guid Id, Acl Acl) : MetadataEvent;

public sealed record AclDeleted(Guid Id) : MetadataEvent;

public sealed partial record ClusterImage
{
    public AclTable Acls { get; init; } = AclTable.Empty;
}

/// <summary>Who may do what.</summary>
internal static class AclEvents
{
    public static ImmutableArray<MetadataEventKind> Kinds { get; } =
    [
        MetadataEventKind.Of<AclDeleted>(static (image, change) => image with { Acls = image.Acls.Remove(change.Id) }, Deleted),
        MetadataEventKind.Of<AclCreated>(static (image, change) => image with { Acls = image.Acls.Add(change.Id, change.Acl) }, Created),
    ];

    private static IEnumerable<MetadataEvent> Deleted(ClusterImage before, ClusterImage after) =>
        before.Acls.Except(after.Acls).Select(static acl => new AclDeleted(acl.Key));

    private static IEnumerable<MetadataEvent> Created(ClusterImage before, ClusterImage after) =>
        after.Acls.Except(before.Acls).Select(static acl => new AclCreated(acl.Key, acl.Value));
}
