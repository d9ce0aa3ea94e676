using System.Runtime.Serialization;
using ActorBroker.Coordination;
using ActorBroker.Coordination.Transactions;
using ActorBroker.Engine.Remoting;
using ActorBroker.Model;
using ActorBroker.Protocol;
using Akka.Actor;
using Akka.Serialization;

namespace ActorBroker.Coordinators.Transactions;

/// <summary>The wire form of what nodes say to each other about transactions. Each manifest names one message type; what else arrives is refused.</summary>
public sealed class TransactionMessageSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    /// <summary>What the actor system of a clustered node has to know of these messages.</summary>
    public const string Hocon = """
        akka.actor {
          serializers.actorbroker-transactions = "ActorBroker.Coordinators.Transactions.TransactionMessageSerializer, ActorBroker.Coordinators"
          serialization-identifiers."ActorBroker.Coordinators.Transactions.TransactionMessageSerializer, ActorBroker.Coordinators" = 4520
          serialization-bindings {
            "ActorBroker.Coordinators.Transactions.WriteEnds, ActorBroker.Coordinators" = actorbroker-transactions
            "ActorBroker.Coordinators.Transactions.EndsWritten, ActorBroker.Coordinators" = actorbroker-transactions
            "ActorBroker.Coordinators.Transactions.AskCoordinator, ActorBroker.Coordinators" = actorbroker-transactions
            "ActorBroker.Coordinators.Transactions.CoordinatorVerdicts, ActorBroker.Coordinators" = actorbroker-transactions
          }
        }
        """;

    private const int SmallestEnd = 17;
    private const int SmallestRequest = 13;
    private const int SmallestPartition = 5;

    /// <summary>The message types that this serialiser writes, by their manifests.</summary>
    internal static IReadOnlyDictionary<string, Type> Types { get; } = new Dictionary<string, Type>
    {
        ["W"] = typeof(WriteEnds),
        ["WR"] = typeof(EndsWritten),
        ["P"] = typeof(AskCoordinator),
        ["PR"] = typeof(CoordinatorVerdicts),
    };

    public override int Identifier => SerializerNumbers.Of<TransactionMessageSerializer>(() => base.Identifier);

    public override string Manifest(object o) => o switch
    {
        WriteEnds => "W",
        EndsWritten => "WR",
        AskCoordinator => "P",
        CoordinatorVerdicts => "PR",
        _ => throw Unknown(o),
    };

    public override byte[] ToBinary(object obj)
    {
        using var writer = new ProtocolWriter();
        switch (obj)
        {
            case WriteEnds ends:
                writer.WriteInt64(ends.Token.Value);
                WriteAll(writer, ends.Ends, Write);
                break;
            case EndsWritten written:
                writer.WriteInt64(written.Token.Value);
                WriteAll(writer, written.Outcomes, static (writer, outcome) => writer.WriteByte((byte)outcome));
                break;
            case AskCoordinator asked:
                writer.WriteInt64(asked.Token.Value);
                WriteAll(writer, asked.Requests, Write);
                break;
            case CoordinatorVerdicts answered:
                writer.WriteInt64(answered.Token.Value);
                WriteAll(writer, answered.Verdicts, static (writer, error) => writer.WriteString(error.ToString(), compact: true)); // names stay, numbers move
                break;
            default:
                throw Unknown(obj);
        }

        return writer.ToArray();
    }

    public override object FromBinary(byte[] bytes, string manifest)
    {
        if (!Types.TryGetValue(manifest, out var type))
        {
            throw new SerializationException($"'{manifest}' is not a transaction message");
        }

        try
        {
            var reader = new ProtocolReader(bytes);
            reader.EnterMessage(type.Name);
            var message = Read(ref reader, manifest);
            return reader.Remaining == 0
                ? message
                : throw new SerializationException($"{reader.Remaining} unexpected bytes follow a {type.Name}");
        }
        catch (ProtocolException e)
        {
            throw new SerializationException($"a {type.Name} cannot be read: {e.Message}", e);
        }
    }

    private static object Read(ref ProtocolReader reader, string manifest)
    {
        var token = new RequestToken(reader.ReadInt64());
        return manifest switch
        {
            "W" => new WriteEnds(token, ReadAll(ref reader, SmallestEnd, ReadEnd)),
            "WR" => new EndsWritten(token, ReadAll(ref reader, sizeof(byte), static (ref ProtocolReader reader) => ReadOutcome(reader.ReadByte()))),
            "P" => new AskCoordinator(token, ReadAll(ref reader, SmallestRequest, ReadRequest)),
            _ => new CoordinatorVerdicts(token, ReadAll(ref reader, sizeof(byte), static (ref ProtocolReader reader) => ReadVerdict(reader.ReadString(compact: true)))),
        };
    }

    private delegate T ReadItem<out T>(ref ProtocolReader reader);

    private static void Write(ProtocolWriter writer, TransactionEnd end)
    {
        Write(writer, end.Producer);
        writer.WriteBoolean(end.IsCommit);
        writer.WriteInt32(end.CoordinatorEpoch);
        writer.WriteInt16(end.Version.Level);
        WriteAll(writer, end.Partitions, Write);
    }

    private static TransactionEnd ReadEnd(ref ProtocolReader reader) => new(
        ReadProducer(ref reader), reader.ReadBoolean(), reader.ReadInt32(), new TransactionVersion(reader.ReadInt16()), ReadAll(ref reader, SmallestPartition, ReadPartition));

    private static void Write(ProtocolWriter writer, TransactionPartitions request)
    {
        writer.WriteString(request.TransactionalId, compact: true);
        Write(writer, request.Producer);
        writer.WriteBoolean(request.IsVerifyOnly);
        WriteAll(writer, request.Partitions, Write);
    }

    private static TransactionPartitions ReadRequest(ref ProtocolReader reader)
    {
        var (id, producer, isVerifyOnly) = (reader.ReadString(compact: true), ReadProducer(ref reader), reader.ReadBoolean());
        return new TransactionPartitions(id, producer, ReadAll(ref reader, SmallestPartition, ReadPartition), isVerifyOnly);
    }

    private static void Write(ProtocolWriter writer, ProducerIdentity producer)
    {
        writer.WriteInt64(producer.Id.Value);
        writer.WriteInt16(producer.Epoch.Value);
    }

    private static ProducerIdentity ReadProducer(ref ProtocolReader reader) => new(new ProducerId(reader.ReadInt64()), new ProducerEpoch(reader.ReadInt16()));

    private static void Write(ProtocolWriter writer, TopicPartition partition)
    {
        writer.WriteString(partition.Topic, compact: true);
        writer.WriteInt32(partition.Partition);
    }

    private static TopicPartition ReadPartition(ref ProtocolReader reader) => new(reader.ReadInternedString(compact: true), reader.ReadInt32());

    private static void WriteAll<T>(ProtocolWriter writer, IReadOnlyCollection<T> items, Action<ProtocolWriter, T> write)
    {
        writer.WriteArrayCount(items.Count, compact: true);
        foreach (var item in items)
        {
            write(writer, item);
        }
    }

    private static List<T> ReadAll<T>(ref ProtocolReader reader, int smallest, ReadItem<T> read)
    {
        var count = reader.ReadArrayCount(compact: true, smallest);
        var items = new List<T>(ProtocolReader.FirstCapacity(Math.Max(0, count)));
        for (; count > 0; count--)
        {
            items.Add(read(ref reader));
        }

        return items;
    }

    /// <summary>A newer node may know more of them.</summary>
    private static EndOutcome ReadOutcome(byte value) => value <= (byte)EndOutcome.Fenced ? (EndOutcome)value : EndOutcome.NotWritten;

    private static CoordinatorError ReadVerdict(string name) => Enum.TryParse<CoordinatorError>(name, out var error) && Enum.IsDefined(error) ? error : CoordinatorError.UnknownServerError;

    private static ArgumentException Unknown(object message) =>
        new($"{message.GetType().Name} is not a transaction message", nameof(message));
}
