using System.Text;
using ActorBroker.Model.Options;
using ActorBroker.Queues.Messages;

namespace ActorBroker.Queues.Topology;

/// <summary>Enforces the limits of one of Azure's tiers, for azure.strict. A violation is a <see cref="QueueException"/>.</summary>
internal sealed class TierLimits(AzureTier tier)
{
    public const int MaxPeeked = 250;

    private const int MaxIdLength = 128;
    private const int MaxPropertyBytes = 32 << 10;
    private const int MaxHeaderBytes = 64 << 10;
    private const int MaxBatchBytes = 1 << 20;

    public int DefaultMessageKilobytes => tier == AzureTier.Premium ? 1024 : 256;

    public int MaxEventBytes => tier == AzureTier.Basic ? 256 << 10 : 1 << 20;

    /// <summary>Returns null if the node is not strict.</summary>
    public static TierLimits? Of(BrokerOptions options) => options.Azure.Strict == AzureTier.Off ? null : new(options.Azure.Strict);

    /// <summary>Returns the maximum size of an encoded message, including its properties.</summary>
    public int MaxMessageBytes(BusEntity? entity) =>
        (int)((tier == AzureTier.Premium ? entity?.MaxMessageKilobytes : null) ?? DefaultMessageKilobytes) << 10;

    public void CheckEntity(BusEntity entity, BusEntity? before, TopologyState state)
    {
        Require(
            entity.Path.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '-' or '_' or '~' or '/'),
            "a name can have only letters, digits, and . - _ ~ /");
        Require(entity.IdleTimeoutMs is null or >= 300_000, "AutoDeleteOnIdle must be at least five minutes");
        Require(entity.LockDurationMs >= 5000, "LockDuration must be at least five seconds");
        Require(entity.TtlMs is null or >= 1000, "DefaultMessageTimeToLive must be at least one second");
        Require(tier != AzureTier.Basic || !(entity.TtlMs > 14 * 86_400_000), "DefaultMessageTimeToLive can be at most 14 days");
        Require(before is null || IsPartitioned(before) == IsPartitioned(entity), "EnablePartitioning cannot be changed");
        Require(
            entity.MaxSizeMegabytes % 1024 == 0
                && entity.MaxSizeMegabytes >> 10 <= (tier == AzureTier.Premium || IsPartitioned(entity) ? 80 : 5),
            "MaxSizeInMegabytes must be a multiple of 1,024, up to 5,120, or up to 81,920 in Premium or with partitioning");
        Require(
            entity.MaxMessageKilobytes is null || (tier == AzureTier.Premium && entity.MaxMessageKilobytes is >= 1024 and <= 102_400),
            "MaxMessageSizeInKilobytes can be set only in Premium, from 1,024 to 102,400");
        Require(tier != AzureTier.Premium || entity.Annotations["EnableExpress"] is not true, "EnableExpress is not available");
        Require(
            tier != AzureTier.Basic || entity is
            {
                Kind: BusKind.Queue, RequiresSession: false, DetectsDuplicates: false, ForwardTo: null, ForwardDeadLettersTo: null,
                IdleTimeoutMs: null,
            },
            "topics, sessions, duplicate detection, forwarding and auto-delete are not available");
        CheckCounts(entity, before is null, state);
    }

    /// <summary>Checks the messages of one transfer or request.</summary>
    public void CheckMessages(BusEntity? entity, IReadOnlyList<QueueMessage> messages)
    {
        Require(messages.Count <= 4500, "a batch can have at most 4,500 messages", QueueError.TooLarge);
        Require(
            entity is null || !IsPartitioned(entity) || !(entity.RequiresSession || entity.DetectsDuplicates)
                || messages.DistinctBy(static one => one.Properties.GroupId ?? one.RoutingKey).Count() <= 1,
            "a batch for a partitioned entity with sessions or duplicate detection needs one partition key", QueueError.NotAllowed);
        var bytes = 0L;
        foreach (var (_, partitionKey, properties, body) in messages)
        {
            Require(
                Array.TrueForAll([properties.MessageId, partitionKey], static id => !(id?.Length > MaxIdLength)),
                $"a MessageId or a PartitionKey can have at most {MaxIdLength} characters");
            bytes += body.Length + CheckProperties(properties.Headers, properties.Subject, properties.To, properties.CorrelationId);
        }

        Require(messages.Count == 1 || bytes <= MaxBatchBytes, "a batch can have at most 1 MiB", QueueError.TooLarge);
        CheckSize(entity, bytes);
    }

    /// <summary>Checks the properties of a message or a settlement, and returns their size.</summary>
    public int CheckProperties(FieldTable? application, params string?[] system)
    {
        var sizes = (application ?? FieldTable.Empty).Fields.Select(static field => SizeOf(field.Key) + SizeOf(field.Value))
            .Concat(system.Select(SizeOf)).ToList();
        Require(
            sizes.TrueForAll(static size => size <= MaxPropertyBytes) && sizes.Sum() <= MaxHeaderBytes,
            "a property can have at most 32 KiB, and all properties 64 KiB", QueueError.TooLarge);
        return sizes.Sum();
    }

    public void CheckSize(BusEntity? entity, long bytes) => Require(
        bytes <= MaxMessageBytes(entity),
        $"a message, a batch or a session's state can have at most {MaxMessageBytes(entity) >> 10} KiB", QueueError.TooLarge);

    public void CheckDeletion(int count) => Require(count <= 500, "one call can delete at most 500 messages");

    /// <param name="spansEntities">Whether it uses several queues or topics, on links that are not set up for that.</param>
    public void CheckTransaction(int sentCount, bool spansEntities)
    {
        Require(tier != AzureTier.Basic, "transactions are not available", QueueError.NotAllowed);
        Require(!spansEntities, "a transaction needs EnableCrossEntityTransactions to use several queues or topics", QueueError.NotAllowed);
        Require(sentCount <= 100, "a transaction can send at most 100 messages", QueueError.Full);
    }

    private static bool IsPartitioned(BusEntity entity) => entity.Annotations["EnablePartitioning"] is true;

    /// <summary>Returns at most the encoded size, so that a batch which the SDK has filled passes.</summary>
    private static int SizeOf(object? value) => value switch
    {
        null => 0,
        string text => Encoding.UTF8.GetByteCount(text),
        byte[] bytes => bytes.Length,
        _ => 1,
    };

    private void CheckCounts(BusEntity entity, bool isNew, TopologyState state)
    {
        if (entity.TopicPath is { } topic)
        {
            var all = state.SubscriptionsOf(BusEntity.NameOf(topic)).Where(other => other.Name != BusEntity.NameOf(entity.Path))
                .Select(static other => other.Bus!).Append(entity).ToList();
            var rules = all.SelectMany(static one => one.Rules).ToLookup(static rule => rule.Sql is not null);
            Require(all.Count <= 2000, "a topic can have at most 2,000 subscriptions", QueueError.Full);
            Require(
                rules[true].Count() <= 2000 && rules[false].Count() <= 100_000,
                "a topic can have at most 2,000 SQL filters and 100,000 correlation filters", QueueError.Full);
        }
        else if (isNew)
        {
            var all = state.Queues.Values.Select(static queue => queue.Bus).OfType<BusEntity>().Append(entity).ToList();
            var max = tier == AzureTier.Premium ? 1000 : 10_000;
            Require(all.Count(static one => one.TopicPath is null) <= max, $"the limit is {max} queues and topics", QueueError.Full);
            Require(tier == AzureTier.Premium || all.Count(IsPartitioned) <= 100, "only 100 entities can be partitioned", QueueError.Full);
        }
    }

    private void Require(bool condition, string rule, QueueError error = QueueError.PreconditionFailed)
    {
        if (!condition)
        {
            throw new QueueException(error, $"In Azure's {tier} tier, {rule} (azure.strict).");
        }
    }
}
