using System.Collections.Frozen;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Security;
using ActorBroker.Protocol;
using ActorBroker.Protocol.MetadataRecords;

namespace ActorBroker.InternalTopics;

/// <summary>
/// Metadata events as Kafka's metadata records (KIP-631), so that Kafka's own tools read the journal. A value is a frame version,
/// a record type, a record version, then the record; there is no key.
/// </summary>
public static class MetadataRecordCodec
{
    private const uint FrameVersion = 1;

    /// <summary>Every record that is written or read, each declared once.</summary>
    private static readonly MetadataRecordKind[] Kinds =
    [
        MetadataRecordKind.Of<BrokerRegistered, RegisterBrokerRecord>(static registered => BrokerRecords.Of(registered.Broker), BrokerRecords.Read),
        MetadataRecordKind.Of<BrokerChanged, BrokerRegistrationChangeRecord>(BrokerRecords.Of, BrokerRecords.Read),
        MetadataRecordKind.OnlyRead<FenceBrokerRecord>(static fence => new BrokerChanged(new NodeId(fence.Id), new BrokerEpoch(fence.Epoch), Fenced: true)),
        MetadataRecordKind.OnlyRead<UnfenceBrokerRecord>(static unfence => new BrokerChanged(new NodeId(unfence.Id), new BrokerEpoch(unfence.Epoch), Fenced: false)),
        MetadataRecordKind.Of<BrokerUnregistered, UnregisterBrokerRecord>(
            static broker => (new() { BrokerId = broker.Id.Value, BrokerEpoch = broker.Epoch.Value }, 0),
            static record => new(new NodeId(record.BrokerId), new BrokerEpoch(record.BrokerEpoch))),
        MetadataRecordKind.Of<ControllerUnregistered, UnregisterControllerRecord>(
            static controller => (new() { ControllerId = controller.Id.Value }, 0),
            static record => new(new NodeId(record.ControllerId))),
        MetadataRecordKind.Of<ControllerReregistered, RegisterControllerRecord>(
            static controller => (new() { ControllerId = controller.Id.Value }, 0),
            static record => new(new NodeId(record.ControllerId))),
        MetadataRecordKind.Of<TopicCreated, TopicRecord>(
            static topic => (new() { Name = topic.Name, TopicId = topic.Id.Value }, 0),
            static record => new(new TopicId(record.TopicId), record.Name)),
        MetadataRecordKind.Of<PartitionCreated, PartitionRecord>(PartitionRecords.Of, PartitionRecords.Read),
        MetadataRecordKind.Of<PartitionChanged, PartitionChangeRecord>(PartitionRecords.Of, PartitionRecords.Read),
        MetadataRecordKind.Of<TopicDeleted, RemoveTopicRecord>(
            static topic => (new() { TopicId = topic.Id.Value }, 0),
            static record => new(new TopicId(record.TopicId))),
        MetadataRecordKind.Of<ConfigChanged, ConfigRecord>(
            static config => (new() { ResourceType = (sbyte)config.Resource.Type, ResourceName = config.Resource.Name, Name = config.Name, Value = config.Value }, 0),
            static record => new(new ConfigResource((ConfigResourceType)record.ResourceType, record.ResourceName), record.Name, record.Value)),
        MetadataRecordKind.Of<ProducerIdsAllocated, ProducerIdsRecord>(
            static ids => (new() { BrokerId = ids.Broker.Value, BrokerEpoch = ids.BrokerEpoch.Value, NextProducerId = ids.NextProducerId }, 0),
            static record => new(new NodeId(record.BrokerId), new BrokerEpoch(record.BrokerEpoch), record.NextProducerId)),
        MetadataRecordKind.Of<FeatureLevelSet, FeatureLevelRecord>(
            static feature => (new() { Name = feature.Name, FeatureLevel = feature.Level }, 0),
            static record => new(record.Name, record.FeatureLevel)),
        MetadataRecordKind.Of<FirstReleaseShutOut, NoOpRecord>(static _ => (new(), 0), static _ => new()),
        MetadataRecordKind.Of<ClientQuotaChanged, ClientQuotaRecord>(QuotaRecords.Of, QuotaRecords.Read),
        MetadataRecordKind.Of<ScramCredentialSet, UserScramCredentialRecord>(
            static user => (new()
            {
                Name = user.User, Mechanism = (sbyte)user.Mechanism, Salt = user.Credential.Salt, StoredKey = user.Credential.StoredKey, ServerKey = user.Credential.ServerKey, Iterations = user.Credential.Iterations,
            }, 0),
            static record => new(
                record.Name, (ScramMechanism)record.Mechanism, new ScramCredential(record.Salt.ToArray(), record.StoredKey.ToArray(), record.ServerKey.ToArray(), record.Iterations))),
        MetadataRecordKind.Of<ScramCredentialRemoved, RemoveUserScramCredentialRecord>(
            static user => (new() { Name = user.User, Mechanism = (sbyte)user.Mechanism }, 0),
            static record => new(record.Name, (ScramMechanism)record.Mechanism)),
        MetadataRecordKind.Of<DelegationTokenSet, DelegationTokenRecord>(TokenRecords.Of, TokenRecords.Read),
        MetadataRecordKind.Of<DelegationTokenRemoved, RemoveDelegationTokenRecord>(static token => (new() { TokenId = token.Id }, 0), static record => new(record.TokenId)),
        MetadataRecordKind.Of<AclCreated, AccessControlEntryRecord>(AclRecords.Of, AclRecords.Read),
        MetadataRecordKind.Of<AclDeleted, RemoveAccessControlEntryRecord>(static acl => (new() { Id = acl.Id }, 0), static record => new(record.Id)),
        MetadataRecordKind.Of<ClusterLinkSet, ClusterLinkRecord>(MirrorRecords.Of, MirrorRecords.Read),
        MetadataRecordKind.Of<ClusterLinkRemoved, RemoveClusterLinkRecord>(
            static link => (new() { LinkId = link.Id }, 0), static record => new(record.LinkId)),
        MetadataRecordKind.Of<MirrorTopicSet, MirrorTopicRecord>(MirrorRecords.Of, MirrorRecords.Read),
        MetadataRecordKind.Of<MirrorPartitionSet, MirrorPartitionRecord>(MirrorRecords.Of, MirrorRecords.Read),
        MetadataRecordKind.Of<ProducerIdFloorRaised, ProducerIdFloorRecord>(
            static ids => (new() { Floor = ids.Floor }, 0), static record => new(record.Floor)),
        RenameRecords.Kind,
        .. TieringRecords.Kinds,
    ];

    private static readonly FrozenDictionary<Type, MetadataRecordKind> ByEvent = Kinds.Where(static kind => kind.EventType is not null).ToFrozenDictionary(static kind => kind.EventType!);
    private static readonly FrozenDictionary<int, MetadataRecordKind> ByRecord = Kinds.ToFrozenDictionary(static kind => kind.RecordType);

    /// <summary>The bytes of one event.</summary>
    public static byte[] Encode(MetadataEvent change)
    {
        var kind = ByEvent.GetValueOrDefault(change.GetType()) ?? throw new ArgumentException($"no record for {change.GetType().Name}", nameof(change));
        var (record, version) = kind.Write(change);
        using var writer = new ProtocolWriter();
        writer.WriteUVarint(FrameVersion);
        writer.WriteUVarint((uint)record.RecordType);
        writer.WriteUVarint((uint)version);
        record.Write(writer, version);
        return writer.ToArray();
    }

    /// <summary>The event that <see cref="Encode"/> made these bytes of.</summary>
    /// <exception cref="ProtocolException">The bytes are no metadata record that this version of the broker knows.</exception>
    public static MetadataEvent Decode(ReadOnlyMemory<byte> value)
    {
        var reader = new ProtocolReader(value);
        reader.EnterMessage("metadata record");
        var frame = reader.ReadUVarint();
        if (frame != FrameVersion)
        {
            throw new ProtocolException($"metadata record of frame version {frame}; this broker supports {FrameVersion}");
        }

        var type = (int)reader.ReadUVarint();
        var version = (short)reader.ReadUVarint();
        return ByRecord.TryGetValue(type, out var kind)
            ? kind.Read(ref reader, version)
            : throw new ProtocolException($"metadata record of type {type}, which this broker does not know");
    }
}
