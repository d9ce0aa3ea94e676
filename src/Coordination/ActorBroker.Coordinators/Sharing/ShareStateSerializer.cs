using System.Runtime.Serialization;
using ActorBroker.Coordination;
using ActorBroker.Coordination.Sharing;
using ActorBroker.Engine.Remoting;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Replicas.Partitions;
using Akka.Actor;
using Akka.Serialization;

namespace ActorBroker.Coordinators.Sharing;

/// <summary>The wire form of what nodes say to each other about share partitions, and of what share groups give up.</summary>
public sealed class ShareStateSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    /// <summary>What the actor system of a clustered node has to know of these messages.</summary>
    public const string Hocon = """
        akka.actor {
          serializers.actorbroker-share-states = "ActorBroker.Coordinators.Sharing.ShareStateSerializer, ActorBroker.Coordinators"
          serialization-identifiers."ActorBroker.Coordinators.Sharing.ShareStateSerializer, ActorBroker.Coordinators" = 4521
          serialization-bindings {
            "ActorBroker.Coordinators.Sharing.AskShareState, ActorBroker.Coordinators" = actorbroker-share-states
            "ActorBroker.Coordinators.Sharing.AskPartitionEnd, ActorBroker.Coordinators" = actorbroker-share-states
            "ActorBroker.Coordinators.Sharing.PartitionEnd, ActorBroker.Coordinators" = actorbroker-share-states
            "ActorBroker.Coordinators.Sharing.AppendDeadLetters, ActorBroker.Coordinators" = actorbroker-share-states
            "ActorBroker.Coordinators.Sharing.DeadLettersAppended, ActorBroker.Coordinators" = actorbroker-share-states
            "ActorBroker.Coordination.Sharing.ShareStateReply, ActorBroker.Coordination" = actorbroker-share-states
          }
        }
        """;

    private const string Question = "Q";
    private const string Answer = "A";
    private const string EndQuestion = "E";
    private const string EndAnswer = "EA";
    private const string DeadLetters = "D";
    private const string DeadLettersAnswer = "DA";

    private const int BatchSize = 19;

    /// <summary>The requests by their numbers on the wire.</summary>
    private enum Kind : byte
    {
        Initialize = 0,
        Read = 1,
        Write = 2,
        Delete = 3,
        Summarize = 4,
    }

    public override int Identifier => SerializerNumbers.Of<ShareStateSerializer>(() => base.Identifier);

    public override string Manifest(object o) => o switch
    {
        AskShareState => Question,
        AskPartitionEnd => EndQuestion,
        PartitionEnd => EndAnswer,
        AppendDeadLetters => DeadLetters,
        DeadLettersAppended => DeadLettersAnswer,
        _ => Answer,
    };

    public override byte[] ToBinary(object obj)
    {
        using var writer = new ProtocolWriter();
        switch (obj)
        {
            case AskShareState(var (group, partition), var request):
                writer.WriteString(group, compact: true);
                Write(writer, partition);
                Write(writer, request);
                break;
            case AskPartitionEnd(var partition):
                Write(writer, partition);
                break;
            case PartitionEnd(var end):
                writer.WriteInt64(end.Value);
                break;
            case AppendDeadLetters(var id, var partition, var size, var part):
                writer.WriteUuid(id);
                Write(writer, partition);
                writer.WriteInt32(size);
                writer.WriteBytes(part, compact: true);
                break;
            case DeadLettersAppended(var error):
                writer.WriteString(error.ToString(), compact: true);
                break;
            default:
                Write(writer, (ShareStateReply)obj);
                break;
        }

        return writer.ToArray();
    }

    public override object FromBinary(byte[] bytes, string manifest)
    {
        try
        {
            var reader = new ProtocolReader(bytes);
            reader.EnterMessage(nameof(ShareState));
            object message = manifest switch
            {
                Question => new AskShareState(new SharePartitionKey(reader.ReadString(compact: true), ReadPartition(ref reader)), ReadRequest(ref reader)),
                Answer => ReadReply(ref reader),
                EndQuestion => new AskPartitionEnd(ReadPartition(ref reader)),
                EndAnswer => new PartitionEnd(new Offset(reader.ReadInt64())),
                DeadLetters => new AppendDeadLetters(reader.ReadUuid(), ReadPartition(ref reader), reader.ReadInt32(), reader.ReadBytes(compact: true).ToArray()),
                DeadLettersAnswer => new DeadLettersAppended(ReadName(ref reader, ReplicaError.Offline)),
                _ => throw new SerializationException($"'{manifest}' is not a share state message"),
            };
            return reader.Remaining == 0
                ? message
                : throw new SerializationException($"{reader.Remaining} unexpected bytes follow a share state message");
        }
        catch (ProtocolException e)
        {
            throw new SerializationException($"a share state message cannot be read: {e.Message}", e);
        }
    }

    private static void Write(ProtocolWriter writer, TopicIdPartition partition)
    {
        writer.WriteUuid(partition.TopicId.Value);
        writer.WriteInt32(partition.Partition);
    }

    private static TopicIdPartition ReadPartition(ref ProtocolReader reader) => new(new TopicId(reader.ReadUuid()), reader.ReadInt32());

    private static void Write(ProtocolWriter writer, ShareStateRequest request)
    {
        switch (request)
        {
            case ShareStateRequest.Initialize initialize:
                writer.WriteByte((byte)Kind.Initialize);
                writer.WriteInt32(initialize.StateEpoch);
                writer.WriteInt64(initialize.StartOffset.Value);
                break;
            case ShareStateRequest.Read read:
                writer.WriteByte((byte)Kind.Read);
                writer.WriteInt32(read.LeaderEpoch.Value);
                break;
            case ShareStateRequest.Write write:
                writer.WriteByte((byte)Kind.Write);
                writer.WriteInt32(write.StateEpoch);
                writer.WriteInt32(write.LeaderEpoch.Value);
                writer.WriteInt64(write.StartOffset.Value);
                writer.WriteInt32(write.DeliveryCompleteCount);
                WriteBatches(writer, write.Batches);
                WriteCheckpoint(writer, write.Checkpoint);
                break;
            default:
                writer.WriteByte((byte)(request is ShareStateRequest.Delete ? Kind.Delete : Kind.Summarize));
                break;
        }
    }

    private static ShareStateRequest ReadRequest(ref ProtocolReader reader)
    {
        // The coordinator's node gives it a token of its own.
        var (token, kind) = (default(RequestToken), (Kind)reader.ReadByte());
        return kind switch
        {
            Kind.Initialize => new ShareStateRequest.Initialize(token, reader.ReadInt32(), new Offset(reader.ReadInt64())),
            Kind.Read => new ShareStateRequest.Read(token, new LeaderEpoch(reader.ReadInt32())),
            Kind.Write => new ShareStateRequest.Write(token, reader.ReadInt32(), new LeaderEpoch(reader.ReadInt32()), new Offset(reader.ReadInt64()), reader.ReadInt32(), ReadBatches(ref reader))
            {
                Checkpoint = ReadCheckpoint(ref reader),
            },
            Kind.Delete => new ShareStateRequest.Delete(token),
            Kind.Summarize => new ShareStateRequest.Summarize(token),
            _ => throw new SerializationException($"{kind} is not a share coordinator request"),
        };
    }

    private static void Write(ProtocolWriter writer, ShareStateReply reply)
    {
        writer.WriteString(reply.Error.ToString(), compact: true); // names stay, numbers move
        writer.WriteBoolean(reply.State is not null);
        if (reply.State is { } state)
        {
            writer.WriteInt32(state.SnapshotEpoch);
            writer.WriteInt32(state.StateEpoch);
            writer.WriteInt32(state.LeaderEpoch.Value);
            writer.WriteInt64(state.StartOffset.Value);
            writer.WriteInt32(state.DeliveryCompleteCount);
            writer.WriteInt64(state.CreatedMs);
            writer.WriteInt64(state.WrittenMs);
            WriteBatches(writer, state.Batches);
            WriteCheckpoint(writer, state.Checkpoint);
        }
    }

    private static ShareStateReply ReadReply(ref ProtocolReader reader)
    {
        var error = ReadName(ref reader, CoordinatorError.UnknownServerError);
        return new ShareStateReply(error, !reader.ReadBoolean() ? null : new ShareState
        {
            SnapshotEpoch = reader.ReadInt32(),
            StateEpoch = reader.ReadInt32(),
            LeaderEpoch = new LeaderEpoch(reader.ReadInt32()),
            StartOffset = new Offset(reader.ReadInt64()),
            DeliveryCompleteCount = reader.ReadInt32(),
            CreatedMs = reader.ReadInt64(),
            WrittenMs = reader.ReadInt64(),
            Batches = [.. ReadBatches(ref reader)],
            Checkpoint = ReadCheckpoint(ref reader),
        });
    }

    private static TError ReadName<TError>(ref ProtocolReader reader, TError otherwise)
        where TError : struct, Enum => Enum.TryParse<TError>(reader.ReadString(compact: true), out var known) && Enum.IsDefined(known) ? known : otherwise;

    /// <summary>Appends nothing without a checkpoint, so that the message is valid for nodes below services.version 1.</summary>
    private static void WriteCheckpoint(ProtocolWriter writer, ReadOnlyMemory<byte> checkpoint)
    {
        if (!checkpoint.IsEmpty)
        {
            writer.WriteBytes(checkpoint, compact: true);
        }
    }

    private static byte[]? ReadCheckpoint(ref ProtocolReader reader) =>
        reader.Remaining > 1 ? reader.ReadBytes(compact: true).ToArray() : null;

    private static void WriteBatches(ProtocolWriter writer, IReadOnlyCollection<StateBatch> batches)
    {
        writer.WriteArrayCount(batches.Count, compact: true);
        foreach (var batch in batches)
        {
            writer.WriteInt64(batch.First.Value);
            writer.WriteInt64(batch.Last.Value);
            writer.WriteByte((byte)batch.State);
            writer.WriteInt16(batch.DeliveryCount);
        }
    }

    private static List<StateBatch> ReadBatches(ref ProtocolReader reader)
    {
        var count = reader.ReadArrayCount(compact: true, BatchSize);
        var batches = new List<StateBatch>(ProtocolReader.FirstCapacity(Math.Max(0, count)));
        for (; count > 0; count--)
        {
            batches.Add(new StateBatch(new Offset(reader.ReadInt64()), new Offset(reader.ReadInt64()), (DeliveryState)reader.ReadByte(), reader.ReadInt16()));
        }

        return batches;
    }
}
