using System.Buffers;
using System.Buffers.Text;
using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;

namespace ActorBroker.Model;

/// <summary>The id of a node (Kafka: broker id, <c>node.id</c>); never negative for a real node.</summary>
public readonly record struct NodeId(int Value) : IComparable<NodeId>
{
    /// <summary>No node, -1 on the wire: "no leader", or a consumer instead of a replica.</summary>
    public static NodeId None => new(-1);

    public int CompareTo(NodeId other) => Value.CompareTo(other.Value);

    public override string ToString() => Value.ToString();
}

/// <summary>A topic's 16-byte id (KIP-516). Its text form is URL-safe base64 without padding, 22 characters.</summary>
public readonly record struct TopicId(Guid Value)
{
    /// <summary>Gets the all-zero id, which means no id.</summary>
    public static TopicId Zero => default;

    /// <summary>Gets the id that Kafka reserves for the cluster metadata log.</summary>
    public static TopicId ClusterMetadata { get; } = new(new Guid("00000000-0000-0000-0000-000000000001"));

    /// <summary>
    /// Creates a random id. Its text form never starts with '-', so it cannot be mistaken for a command-line option.
    /// </summary>
    public static TopicId NewRandom()
    {
        Span<byte> bytes = stackalloc byte[16];
        while (true)
        {
            RandomNumberGenerator.Fill(bytes);
            var id = new TopicId(new Guid(bytes, bigEndian: true));
            if (id.ToString()[0] != '-')
            {
                return id;
            }
        }
    }

    /// <summary>Returns the id as 22 characters of URL-safe base64.</summary>
    public override string ToString() => Base64Url.EncodeToString(Value.ToByteArray(bigEndian: true));

    /// <summary>Parses an id. Returns false if the text is not 22 characters of URL-safe base64.</summary>
    public static bool TryParse([NotNullWhen(true)] string? text, out TopicId id)
    {
        Span<byte> bytes = stackalloc byte[16];
        if (text is { Length: 22 } && Base64Url.DecodeFromChars(text, bytes, out _, out var written) == OperationStatus.Done
            && written == 16)
        {
            id = new TopicId(new Guid(bytes, bigEndian: true));
            return true;
        }

        id = default;
        return false;
    }
}

/// <summary>Identifies a partition by topic name and index.</summary>
public readonly record struct TopicPartition(string Topic, int Partition)
{
    /// <summary>Compares by topic name, then by partition index.</summary>
    public int CompareTo(TopicPartition other) => string.CompareOrdinal(Topic, other.Topic) is not 0 and var order ? order : Partition.CompareTo(other.Partition);

    public override string ToString() => $"{Topic}-{Partition}";
}

/// <summary>
/// Identifies a partition by topic id and index. It stays unambiguous if a topic is deleted and recreated with the same
/// name.
/// </summary>
public readonly record struct TopicIdPartition(TopicId TopicId, int Partition)
{
    public override string ToString() => $"{TopicId}-{Partition}";
}

/// <summary>The id of an idempotent or transactional producer; -1 for none.</summary>
public readonly record struct ProducerId(long Value)
{
    public static ProducerId None => new(-1);

    public bool IsNone => Value < 0;

    public override string ToString() => Value.ToString();
}
