using System.Runtime.Serialization;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActorBroker.Engine.Remoting;
using ActorBroker.Metadata;
using ActorBroker.Metadata.Quorum;
using ActorBroker.Model;
using Akka.Actor;
using Akka.Serialization;

namespace ActorBroker.Controllers;

/// <summary>
/// The wire form of controller commands and replies: JSON by generated code, over a closed table of types that the manifest names. Such messages are rare and
/// small; field names in them survive an upgrade of one node before the others.
/// </summary>
public sealed class ControllerMessageSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    private static readonly ControllerJson Json = new(new JsonSerializerOptions
    {
        IncludeFields = true,
        IgnoreReadOnlyProperties = true,
        NumberHandling = JsonNumberHandling.AllowNamedFloatingPointLiterals,
        Converters = { new NodeIdConverter() },
    });

    /// <summary>The types by their manifests, which are their names.</summary>
    private static readonly Dictionary<string, Type> Known = new Type[]
    {
        typeof(CreateTopics), typeof(DeleteTopics), typeof(CreatePartitions), typeof(AlterConfigs), typeof(AlterQuotas), typeof(UpdateFeatures), typeof(AllocateProducerIds),
        typeof(RegisterBroker), typeof(BrokerHeartbeat), typeof(FenceBroker), typeof(ExpireSessions), typeof(UnregisterBroker),
        typeof(AlterPartition), typeof(FailReplicas), typeof(ElectLeaders), typeof(AlterPartitionReassignments), typeof(BalanceLeaders),
        typeof(CreateAcls), typeof(DeleteAcls), typeof(CreateAclsReply), typeof(DeleteAclsReply),
        typeof(DescribeQuorum), typeof(AddQuorumVoter), typeof(RemoveQuorumVoter), typeof(SetControllerRegistration),
        typeof(TakeMutation), typeof(UndeleteTopic), typeof(PurgeDeletedTopics),
        typeof(CreateTopicsReply), typeof(DeleteTopicsReply), typeof(CreatePartitionsReply), typeof(AlterConfigsReply), typeof(AlterQuotasReply), typeof(ProducerIdBlock),
        typeof(BrokerRegistration), typeof(BrokerHeartbeatReply), typeof(VerdictReply), typeof(ExpireSessionsReply), typeof(AlterPartitionReply),
        typeof(ElectLeadersReply), typeof(AlterPartitionReassignmentsReply), typeof(BalanceLeadersReply), typeof(QuorumDescription),
        typeof(AlterScram), typeof(CreateFirstUsers), typeof(CreateToken), typeof(RenewToken), typeof(ExpireToken), typeof(SweepTokens),
        typeof(AlterScramReply), typeof(TokenExpiryReply),
        typeof(CreateClusterLink), typeof(AlterClusterLink), typeof(DeleteClusterLink), typeof(CreateMirrorTopics),
        typeof(CreateMirrorPartitions), typeof(AlterMirrors), typeof(RaiseProducerIdFloor),
        typeof(StartRemoteCopy), typeof(FinishRemoteCopy), typeof(TruncateRemoteLog), typeof(ExpireRemoteLog),
        typeof(ForgetRemoteSegments), typeof(ForgetRemoteTopic), typeof(RestoreRemoteTopic),
        typeof(ReportLoad), typeof(TakeBalancerSteps), typeof(BalancerStepsTaken),
    }.ToDictionary(type => type.Name);

    /// <summary>The message types that this serialiser writes.</summary>
    public static IReadOnlyCollection<Type> Types => Known.Values;

    public override int Identifier => SerializerNumbers.Of<ControllerMessageSerializer>(() => base.Identifier);

    public override string Manifest(object o) => o.GetType().Name;

    public override byte[] ToBinary(object obj) => Encode(obj);

    public override object FromBinary(byte[] bytes, string manifest) => Decode(bytes, manifest);

    /// <summary>Returns whether the encoded command exceeds a size, without buffering it.</summary>
    internal static bool Exceeds(ControllerCommand command, int maxBytes)
    {
        using var sink = new LimitedSink(maxBytes);
        try
        {
            JsonSerializer.Serialize(sink, command, command.GetType(), Json);
            return false;
        }
        catch (Exception e) when (e is InternalBufferOverflowException or ArgumentException)
        {
            // The JSON writer throws ArgumentException for a single value above its own, much larger limit.
            return true;
        }
    }

    internal static byte[] Encode(object obj)
    {
        var type = obj.GetType();
        return Known.GetValueOrDefault(type.Name) == type && Json.GetTypeInfo(type) is { } info
            ? JsonSerializer.SerializeToUtf8Bytes(obj, info)
            : throw new ArgumentException($"{type.Name} is not a serializable controller command or reply", nameof(obj));
    }

    internal static object Decode(byte[] bytes, string manifest)
    {
        if (!Known.TryGetValue(manifest, out var type) || Json.GetTypeInfo(type) is not { } info)
        {
            throw new SerializationException($"'{manifest}' is not a controller command or reply that this version supports");
        }

        try
        {
            return WithEarlierDefaults(JsonSerializer.Deserialize(bytes, info), bytes) ?? throw new SerializationException($"a {manifest} is null");
        }
        catch (JsonException e)
        {
            throw new SerializationException($"a {manifest} cannot be read: {e.Message}", e);
        }
    }

    /// <summary>A command of an earlier release lacks <see cref="ITopicCommand.RespectsOwners"/>, which then means false.</summary>
    private static object? WithEarlierDefaults(object? message, byte[] bytes) =>
        message is not ITopicCommand || JsonElement.Parse(bytes).TryGetProperty(nameof(ITopicCommand.RespectsOwners), out _)
            ? message
            : message switch
            {
                CreateTopics command => command with { RespectsOwners = false },
                DeleteTopics command => command with { RespectsOwners = false },
                CreatePartitions command => command with { RespectsOwners = false },
                AlterConfigs command => command with { RespectsOwners = false },
                _ => message,
            };

    /// <summary>Discards what is written, and throws when that exceeds a limit.</summary>
    private sealed class LimitedSink(long maxBytes) : MemoryStream
    {
        private long written;

        public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

        public override void Write(ReadOnlySpan<byte> buffer)
        {
            written += buffer.Length;
            if (written > maxBytes)
            {
                throw new InternalBufferOverflowException();
            }
        }
    }

    /// <summary>Node ids are everywhere; as plain numbers they can also be keys.</summary>
    private sealed class NodeIdConverter : JsonConverter<NodeId>
    {
        public override NodeId Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => new(reader.GetInt32());

        public override void Write(Utf8JsonWriter writer, NodeId value, JsonSerializerOptions options) => writer.WriteNumberValue(value.Value);
    }
}

[JsonSerializable(typeof(CreateTopics))]
[JsonSerializable(typeof(DeleteTopics))]
[JsonSerializable(typeof(CreatePartitions))]
[JsonSerializable(typeof(AlterConfigs))]
[JsonSerializable(typeof(AlterQuotas))]
[JsonSerializable(typeof(UpdateFeatures))]
[JsonSerializable(typeof(AllocateProducerIds))]
[JsonSerializable(typeof(FailReplicas))]
[JsonSerializable(typeof(RegisterBroker))]
[JsonSerializable(typeof(BrokerHeartbeat))]
[JsonSerializable(typeof(FenceBroker))]
[JsonSerializable(typeof(ExpireSessions))]
[JsonSerializable(typeof(UnregisterBroker))]
[JsonSerializable(typeof(AlterPartition))]
[JsonSerializable(typeof(ElectLeaders))]
[JsonSerializable(typeof(AlterPartitionReassignments))]
[JsonSerializable(typeof(BalanceLeaders))]
[JsonSerializable(typeof(CreateAcls))]
[JsonSerializable(typeof(DeleteAcls))]
[JsonSerializable(typeof(CreateAclsReply))]
[JsonSerializable(typeof(DeleteAclsReply))]
[JsonSerializable(typeof(DescribeQuorum))]
[JsonSerializable(typeof(SetControllerRegistration))]
[JsonSerializable(typeof(TakeMutation))]
[JsonSerializable(typeof(UndeleteTopic))]
[JsonSerializable(typeof(PurgeDeletedTopics))]
[JsonSerializable(typeof(AddQuorumVoter))]
[JsonSerializable(typeof(RemoveQuorumVoter))]
[JsonSerializable(typeof(CreateTopicsReply))]
[JsonSerializable(typeof(DeleteTopicsReply))]
[JsonSerializable(typeof(CreatePartitionsReply))]
[JsonSerializable(typeof(AlterConfigsReply))]
[JsonSerializable(typeof(AlterQuotasReply))]
[JsonSerializable(typeof(ProducerIdBlock))]
[JsonSerializable(typeof(BrokerRegistration))]
[JsonSerializable(typeof(BrokerHeartbeatReply))]
[JsonSerializable(typeof(VerdictReply))]
[JsonSerializable(typeof(ExpireSessionsReply))]
[JsonSerializable(typeof(AlterPartitionReply))]
[JsonSerializable(typeof(ElectLeadersReply))]
[JsonSerializable(typeof(AlterPartitionReassignmentsReply))]
[JsonSerializable(typeof(BalanceLeadersReply))]
[JsonSerializable(typeof(QuorumDescription))]
[JsonSerializable(typeof(AlterScram))]
[JsonSerializable(typeof(CreateFirstUsers))]
[JsonSerializable(typeof(CreateToken))]
[JsonSerializable(typeof(RenewToken))]
[JsonSerializable(typeof(ExpireToken))]
[JsonSerializable(typeof(SweepTokens))]
[JsonSerializable(typeof(AlterScramReply))]
[JsonSerializable(typeof(TokenExpiryReply))]
[JsonSerializable(typeof(CreateClusterLink))]
[JsonSerializable(typeof(AlterClusterLink))]
[JsonSerializable(typeof(DeleteClusterLink))]
[JsonSerializable(typeof(CreateMirrorTopics))]
[JsonSerializable(typeof(CreateMirrorPartitions))]
[JsonSerializable(typeof(AlterMirrors))]
[JsonSerializable(typeof(RaiseProducerIdFloor))]
[JsonSerializable(typeof(StartRemoteCopy))]
[JsonSerializable(typeof(FinishRemoteCopy))]
[JsonSerializable(typeof(TruncateRemoteLog))]
[JsonSerializable(typeof(ExpireRemoteLog))]
[JsonSerializable(typeof(ForgetRemoteSegments))]
[JsonSerializable(typeof(ForgetRemoteTopic))]
[JsonSerializable(typeof(RestoreRemoteTopic))]
[JsonSerializable(typeof(ReportLoad))]
[JsonSerializable(typeof(TakeBalancerSteps))]
[JsonSerializable(typeof(BalancerStepsTaken))]
internal sealed partial class ControllerJson : JsonSerializerContext;
