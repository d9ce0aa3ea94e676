using ActorBroker.Metadata;
using ActorBroker.Protocol.MetadataRecords;

namespace ActorBroker.InternalTopics;

/// <summary>Changes of quotas as Kafka's records.</summary>
internal static class QuotaRecords
{
    public static (ClientQuotaRecord Record, short Version) Of(ClientQuotaChanged change)
    {
        var record = new ClientQuotaRecord { Key = change.Key, Value = change.Value ?? 0, Remove = change.Value is null };
        Add(record, QuotaEntityPart.User, change.Entity.User);
        Add(record, QuotaEntityPart.ClientId, change.Entity.ClientId);
        Add(record, QuotaEntityPart.Ip, change.Entity.Ip);
        return (record, 0);
    }

    public static ClientQuotaChanged Read(ClientQuotaRecord record) =>
        new(new QuotaEntity(NameOf(record, QuotaEntityPart.User), NameOf(record, QuotaEntityPart.ClientId), NameOf(record, QuotaEntityPart.Ip)), record.Key, record.Remove ? null : record.Value);

    private static void Add(ClientQuotaRecord record, string type, string? name)
    {
        if (name is not null)
        {
            record.Entity.Add(new() { EntityType = type, EntityName = name == QuotaEntity.Default ? null : name });
        }
    }

    private static string? NameOf(ClientQuotaRecord record, string type) => record.Entity.Find(part => part.EntityType == type) is { } part ? part.EntityName ?? QuotaEntity.Default : null;
}
