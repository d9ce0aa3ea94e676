using ActorBroker.Metadata;
using ActorBroker.Protocol.MetadataRecords;

namespace ActorBroker.InternalTopics;

/// <summary>ACLs as KRaft's records.</summary>
internal static class AclRecords
{
    public static (AccessControlEntryRecord Record, short Version) Of(AclCreated created) => (new()
    {
        Id = created.Id,
        ResourceType = (sbyte)created.Acl.ResourceType,
        ResourceName = created.Acl.ResourceName,
        PatternType = (sbyte)created.Acl.PatternType,
        Principal = created.Acl.Principal,
        Host = created.Acl.Host,
        Operation = (sbyte)created.Acl.Operation,
        PermissionType = (sbyte)created.Acl.Permission,
        DecimalRange = created.Acl.DecimalRange ?? "",
    }, 0);

    public static AclCreated Read(AccessControlEntryRecord record) => new(record.Id, new Acl(
        (ResourceType)record.ResourceType, record.ResourceName, (AclPatternType)record.PatternType, record.Principal, record.Host,
        (AclOperation)record.Operation, (AclPermission)record.PermissionType)
    { DecimalRange = record.DecimalRange is "" ? null : record.DecimalRange });
}
