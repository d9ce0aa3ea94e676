using System.Net;
using ActorBroker.Client;
using ActorBroker.Harness;
using ActorBroker.Model;
using ActorBroker.Model.Security;
using ActorBroker.Records;

namespace ActorBroker.Upgrade.Kept;

/// <summary>Fills a node or a cluster with something of everything that a data directory can hold. Nothing of it grows old: records are kept for ever, and what readers find is always the same.</summary>
internal static class KeptData
{
    public const string Codecs = "codecs";
    public const string Latest = "latest";
    public const string Moved = "moved";
    public const string TransactionalId = "mover";

    /// <summary>Records of one kind.</summary>
    private const int Count = 20;

    /// <summary>2026-01-01.</summary>
    private const long FirstMs = 1_767_225_600_000;

    /// <summary>What nodes are to be started with, so that there are few files, and that nothing expires however much later they are opened.</summary>
    public static string[] Settings { get; } =
    [
        "offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1", "share.coordinator.state.topic.num.partitions=1",
        "offsets.retention.minutes=1000000000", "transactional.id.expiration.ms=2147483647", "transaction.remove.expired.transaction.cleanup.interval.ms=2147483647", "group.initial.rebalance.delay.ms=0",
        "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:ANONYMOUS",
    ];

    public static async Task FillAsync(string bootstrap, short replicas)
    {
        await using var admin = new KafkaAdmin(new ClientOptions { BootstrapServers = bootstrap });
        var codecs = Enum.GetValues<CompressionCodec>();
        var forEver = new Dictionary<string, string?> { ["retention.ms"] = "-1" };
        foreach (var created in await admin.CreateTopicsAsync(
        [
            new NewTopic(Codecs, codecs.Length, replicas) { Configs = forEver },
            new NewTopic(Moved, 2, replicas) { Configs = forEver },
            new NewTopic(Latest, 1, replicas) { Configs = new Dictionary<string, string?> { ["cleanup.policy"] = "compact", ["segment.bytes"] = "1048576" } },
        ]))
        {
            created.ThrowIfFailed();
        }

        foreach (var codec in codecs)
        {
            await ProduceAsync(bootstrap, Codecs, (int)codec, codec, static i => $"key-{i}");
        }

        await ProduceAsync(bootstrap, Latest, 0, CompressionCodec.None, static i => $"key-{i % 5}");
        await DecideTransactionsAsync(bootstrap);
        await ReadInGroupsAsync(bootstrap, admin);
        await AdministerAsync(admin);
    }

    /// <summary>Adds a topology description, an ACL with a tagged range and, in a cluster, an UnregisterControllerRecord.</summary>
    public static async Task AddLevel33Async(string bootstrap)
    {
        await StreamsCalls.StoreDescriptionAsync(IPEndPoint.Parse(bootstrap.Split(',')[0]), "described", Moved);
        await using var admin = new KafkaAdmin(new ClientOptions { BootstrapServers = bootstrap });
        var range = new AclBinding(AclResource.Cluster, "User:alice", AclOperation.Describe, "010.0.0.0/8");
        (await admin.Acls.CreateAsync([range]))[0].ThrowIfFailed();
        var quorum = await admin.DescribeQuorumAsync();
        if (quorum.Voters.FirstOrDefault(voter => voter.NodeId != quorum.LeaderId) is { } follower)
        {
            await admin.UnregisterControllerAsync(follower.NodeId);
        }
    }

    /// <summary>Appends to all partitions of a topic in the same requests, so that one sync covers several logs.</summary>
    public static async Task AppendToAllCodecsAsync(string bootstrap)
    {
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = bootstrap, LingerMs = 100 });
        for (var i = 0; i < 3; i++)
        {
            await Task.WhenAll(Enum.GetValues<CompressionCodec>()
                .Select(codec => producer.ProduceAsync(RecordOf(Codecs, (int)codec, "late", $"{codec} {i}", Count + i))));
        }
    }

    private static async Task ProduceAsync(string bootstrap, string topic, int partition, CompressionCodec codec, Func<int, string> keyOf)
    {
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = bootstrap, Compression = codec, LingerMs = 20 });
        for (var i = 0; i < Count; i++)
        {
            await producer.EnqueueAsync(RecordOf(topic, partition, keyOf(i), $"{codec} {i} {new string((char)('a' + i), 100)}", i));
        }

        await producer.FlushAsync();
    }

    private static ProducerRecord RecordOf(string topic, int partition, string key, string value, int i) =>
        new ProducerRecord(topic, key, value) with { Partition = partition, TimestampMs = FirstMs + (i * 1000), Headers = [new RecordHeader("n", new byte[] { (byte)i })] };

    /// <summary>One transaction that is committed with offsets of a group, and one that is aborted.</summary>
    private static async Task DecideTransactionsAsync(string bootstrap)
    {
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = bootstrap, TransactionalId = TransactionalId });
        await producer.InitTransactionsAsync();
        producer.BeginTransaction();
        await MoveAsync(producer, "committed");
        await producer.SendOffsetsToTransactionAsync(new Dictionary<TopicPartition, OffsetAndMetadata> { [new(Codecs, 0)] = new(7, Metadata: "in a transaction") }, new ConsumerGroupMetadata("movers"));
        await producer.CommitTransactionAsync();
        producer.BeginTransaction();
        await MoveAsync(producer, "aborted");
        await producer.AbortTransactionAsync();
    }

    private static async Task MoveAsync(KafkaProducer producer, string value)
    {
        for (var i = 0; i < 6; i++)
        {
            await producer.EnqueueAsync(RecordOf(Moved, i % 2, $"key-{i}", $"{value} {i}", i));
        }

        await producer.FlushAsync();
    }

    /// <summary>Groups of three kinds have read something and have left.</summary>
    private static async Task ReadInGroupsAsync(string bootstrap, KafkaAdmin admin)
    {
        foreach (var (group, protocol) in new[] { ("classic", GroupProtocol.Classic), ("modern", GroupProtocol.Consumer) })
        {
            await using var consumer = new KafkaConsumer(new ConsumerOptions { BootstrapServers = bootstrap, GroupId = group, GroupProtocol = protocol, AutoOffsetReset = AutoOffsetReset.Earliest, EnableAutoCommit = false });
            await consumer.SubscribeAsync(Latest);
            for (var i = 0; i < Count / 2; i++)
            {
                await consumer.ConsumeAsync();
            }

            await consumer.CommitAsync(new Dictionary<TopicPartition, OffsetAndMetadata> { [new(Latest, 0)] = new(Count / 2, Metadata: "half") });
        }

        (await admin.AlterConfigsAsync(new Dictionary<ConfigResource, IReadOnlyList<ConfigChange>>
        {
            [new(ConfigResourceType.Group, "shared")] = [new("share.auto.offset.reset", ConfigOperation.Set, "earliest")],
        }))[0].ThrowIfFailed();
        await using var member = new KafkaShareConsumer(new ShareConsumerOptions { BootstrapServers = bootstrap, GroupId = "shared", AcquireMode = ShareAcquireMode.RecordLimit, MaxPollRecords = 5, AcknowledgementMode = ShareAcknowledgementMode.Explicit });
        await member.SubscribeAsync(Latest);
        for (var i = 0; i < 5; i++)
        {
            await member.AcknowledgeAsync(await member.ConsumeAsync());
        }

        await member.CommitAsync();
    }

    private static async Task AdministerAsync(KafkaAdmin admin)
    {
        (await admin.Acls.CreateAsync(
        [
            new AclBinding(new AclResource(AclResourceType.Topic, "mov", AclPatternType.Prefixed), "User:alice", AclOperation.Read, "10.0.0.1"),
            new AclBinding(AclResource.Cluster, "User:*", AclOperation.Alter, Permission: AclPermission.Deny),
        ])).ToList().ForEach(static created => created.ThrowIfFailed());
        await admin.Users.SetPasswordAsync("alice", "secret of alice", ScramMechanism.Sha256);
        await admin.Users.SetPasswordAsync("alice", "secret of alice", ScramMechanism.Sha512, 8192);
        await admin.Quotas.AlterAsync([QuotaSubject.User("alice"), QuotaSubject.Client(null)], [new QuotaChange("producer_byte_rate", 1_000_000)]);
        (await admin.AlterConfigsAsync(new Dictionary<ConfigResource, IReadOnlyList<ConfigChange>>
        {
            [ConfigResource.Broker(null)] = [new("message.max.bytes", ConfigOperation.Set, "2000000")],
        }))[0].ThrowIfFailed();
    }
}
