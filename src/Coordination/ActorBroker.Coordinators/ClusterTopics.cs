using System.Buffers.Binary;
using System.IO.Hashing;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using ActorBroker.Coordination.ModernGroups;
using ActorBroker.Metadata;
using ActorBroker.Model;

namespace ActorBroker.Coordinators;

/// <summary>The topics of the latest cluster image, as groups see them. Their hash is Kafka's (KIP-1101), so that a group that changes between the two is not assigned anew.</summary>
public sealed class ClusterTopics(ClusterState cluster) : ITopicCatalog
{
    private readonly ConditionalWeakTable<TopicImage, Hashed> hashes = [];
    private volatile Names names = new(null, 0);

    public long Version => cluster.Image.Version;

    public long NamesVersion
    {
        get
        {
            var image = cluster.Image;
            var known = names;
            if (!ReferenceEquals(known.Topics, image.TopicNames))
            {
                names = known = new Names(image.TopicNames, image.Version);
            }

            return known.Version;
        }
    }

    public CatalogTopic? Find(string name) => HiddenTopicName.Matches(name) ? null : ToCatalog(cluster.Image.FindTopic(name));

    public CatalogTopic? Find(TopicId id) => ToCatalog(cluster.Image.FindVisibleTopic(id));

    /// <remarks>
    /// It also holds for a topic that has just returned, so that a check after <see cref="Find(TopicId)"/> cannot miss it.
    /// </remarks>
    public bool CanReturn(TopicId id) => cluster.Image.Histories.ContainsKey(id);

    /// <summary>XXH3 over the hashes of the topics, in the order of their names.</summary>
    public long HashOf(IEnumerable<CatalogTopic> topics)
    {
        var image = cluster.Image;
        var hash = new XxHash3();
        var isAny = false;
        foreach (var topic in topics)
        {
            if (image.FindTopic(topic.Id) is { } found)
            {
                isAny = true;
                Append(hash, HashOf(found, image));
            }
        }

        return isAny ? (long)hash.GetCurrentHashAsUInt64() : 0;
    }

    private static CatalogTopic? ToCatalog(TopicImage? topic) => topic is null ? null : new CatalogTopic(topic.Id, topic.Name, topic.Partitions.Count);

    private long HashOf(TopicImage topic, ClusterImage image)
    {
        if (hashes.TryGetValue(topic, out var known) && ReferenceEquals(known.Brokers, image.Brokers))
        {
            return known.Hash;
        }

        var hash = new XxHash3();
        hash.Append([0]); // the version of what follows
        Span<byte> id = stackalloc byte[16];
        topic.Id.Value.TryWriteBytes(id, bigEndian: true, out _);
        Append(hash, BinaryPrimitives.ReadInt64BigEndian(id));
        Append(hash, BinaryPrimitives.ReadInt64BigEndian(id[8..]));
        Append(hash, topic.Name);
        Append(hash, topic.Partitions.Count);
        foreach (var partition in topic.Partitions)
        {
            Append(hash, partition.Index);
            foreach (var rack in partition.Replicas.Select(replica => image.Brokers.GetValueOrDefault(replica)?.Rack).OfType<string>().Order(StringComparer.Ordinal))
            {
                Append(hash, rack.Length);
                Append(hash, rack);
            }
        }

        var computed = (long)hash.GetCurrentHashAsUInt64();
        hashes.AddOrUpdate(topic, new Hashed(image.Brokers, computed));
        return computed;
    }

    private static void Append(XxHash3 hash, long number)
    {
        Span<byte> bytes = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, number);
        hash.Append(bytes);
    }

    private static void Append(XxHash3 hash, int number)
    {
        Span<byte> bytes = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(bytes, number);
        hash.Append(bytes);
    }

    /// <summary>Its UTF-16 units, then how many there are.</summary>
    private static void Append(XxHash3 hash, string text)
    {
        hash.Append(MemoryMarshal.AsBytes(text.AsSpan()));
        Append(hash, text.Length);
    }

    /// <param name="Brokers">Those whose racks are in it.</param>
    private sealed record Hashed(object Brokers, long Hash);

    private sealed record Names(object? Topics, long Version);
}
