using ActorBroker.Model.Configs;
using ActorBroker.Model.Options;

namespace ActorBroker.Metadata;

/// <summary>What a node's settings leave to the defaults of a new cluster: three replicas, of which two must be in sync.</summary>
/// <param name="ChosenFactor">The operator's <c>default.replication.factor</c>; null if it is not set.</param>
/// <param name="AcceptsMinInSync">Whether the cluster may store <see cref="MinInSync"/>.</param>
internal sealed record ReplicationDefaults(short? ChosenFactor, bool AcceptsMinInSync)
{
    public const short Replicas = 3;
    public const int MinInSync = 2;

    /// <summary>The entry in <see cref="ClusterDefaults"/>: the factor, or <see cref="Pending"/> before the third broker.</summary>
    public const string Key = "default:replication.factor";

    public const string Pending = "pending";

    public static ReplicationDefaults Of(BrokerOptions options)
    {
        var factor = options.Topics.DefaultReplicationFactor;
        var isChosen = factor > 1 || options.ReplicationChoices.HasFlag(ReplicationChoices.Topics);
        var hasMinInSync = options.ReplicationChoices.HasFlag(ReplicationChoices.MinInSync) || options.FirstMinInSyncReplicas > 1
            || options.Topics.Defaults.ContainsKey(TopicConfigNames.MinInsyncReplicas);
        return new(isChosen ? factor : null, !hasMinInSync && (!isChosen || factor >= Replicas));
    }

    public static bool IsPending(ClusterImage image) => image.ConfigOf(ClusterDefaults.Resource).GetValueOrDefault(Key) == Pending;

    /// <summary>Returns a node's options with the cluster's defaults in place of the replication settings that are not set.</summary>
    public static BrokerOptions Apply(BrokerOptions options, ClusterImage image)
    {
        var isSmall = StoredFactor(image) is null;
        if (isSmall && (options.ClusterAkkaHocon is null || !ClusterDefaults.HasProfile(image)))
        {
            return options;
        }

        // Until the third broker, the internal topics get a replica on each broker, but no more than there are voters.
        var replicas = Limit(isSmall ? (short)Math.Min(Replicas, options.Cluster.Voters.Count) : Replicas, image);
        var (transactions, shares) = (options.Transactions, options.ShareGroups);
        if (IsUnset(ReplicationChoices.Transactions, transactions.StateTopicReplicationFactor))
        {
            transactions = transactions with
            {
                StateTopicReplicationFactor = replicas,
                StateTopicMinInSyncReplicas = MinOf(ReplicationChoices.TransactionsMinInSync, transactions.StateTopicMinInSyncReplicas),
            };
        }

        if (IsUnset(ReplicationChoices.Shares, shares.StateTopicReplicationFactor))
        {
            shares = shares with
            {
                StateTopicReplicationFactor = replicas,
                StateTopicMinInSyncReplicas = MinOf(ReplicationChoices.SharesMinInSync, shares.StateTopicMinInSyncReplicas),
            };
        }

        return options with
        {
            Topics = options.Topics with { DefaultReplicationFactor = Of(options).FactorIn(image) },
            Groups = IsUnset(ReplicationChoices.Offsets, options.Groups.OffsetsTopicReplicationFactor)
                ? options.Groups with { OffsetsTopicReplicationFactor = replicas }
                : options.Groups,
            Transactions = transactions,
            ShareGroups = shares,
        };

        bool IsUnset(ReplicationChoices setting, int value) => value == 1 && !options.ReplicationChoices.HasFlag(setting);

        int MinOf(ReplicationChoices setting, int value) => replicas == Replicas && IsUnset(setting, value) ? MinInSync : value;
    }

    /// <summary>Returns the replication factor of a new topic that specifies none.</summary>
    public short FactorIn(ClusterImage image) => ChosenFactor ?? Limit(StoredFactor(image) ?? 1, image);

    private static short? StoredFactor(ClusterImage image) =>
        short.TryParse(image.ConfigOf(ClusterDefaults.Resource).GetValueOrDefault(Key), out var factor) ? factor : null;

    /// <summary>A cluster that has shrunk can still create topics. Brokers that are only down count.</summary>
    private static short Limit(short factor, ClusterImage image)
    {
        var draining = image.Modes.Draining;
        return (short)Math.Clamp(image.Brokers.Values.Count(broker => !broker.IsCordoned && !draining.Contains(broker.Id)), 1, factor);
    }
}
