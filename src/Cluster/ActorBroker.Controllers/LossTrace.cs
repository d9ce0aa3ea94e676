using ActorBroker.Metadata;
using ActorBroker.Model;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Controllers;

/// <summary>Names what was lost, or may have been. Ids from 4600.</summary>
internal static partial class LossTrace
{
    private const int NamesInLine = 100;

    /// <summary>Logs the losses in a committed decision.</summary>
    public static void Report(ILogger logger, Decision decision)
    {
        var lost = from change in decision.Events.OfType<ConfigChanged>()
                   where change.Resource == BalancingLedger.Resource && change.Value is not null
                       && change.Name.StartsWith(LostPartitions.Prefix, StringComparison.Ordinal)
                   select change.Name[LostPartitions.Prefix.Length..];
        foreach (var names in lost.Chunk(NamesInLine))
        {
            OnlyCopyLost(logger, string.Join(", ", names));
        }

        // A single replica is elected in this way after every power failure.
        var unclean = from change in decision.Events.OfType<PartitionChanged>()
                      where change.LeaderRecoveryState == LeaderRecoveryState.Recovering
                      let topic = decision.After.Image.FindTopic(change.Topic)
                      where topic?.Partitions[change.Index].Replicas.Length > 1
                      select new TopicPartition(topic.Name, change.Index);
        foreach (var partitions in unclean.Chunk(NamesInLine))
        {
            ElectedUncleanly(logger, string.Join(", ", partitions));
        }
    }

    [LoggerMessage(4602, LogLevel.Warning,
        "the metadata journal in {Directory} may be an older copy, so it completes no majority until another controller has confirmed "
        + "it. Start all controllers. If one is lost, stop this node, run actorbroker storage accept-loss, and start it without "
        + "cluster.quorum.assume-restored")]
    public static partial void JournalRestored(ILogger logger, string directory);

    [LoggerMessage(4600, LogLevel.Error,
        "a broker has returned without the only complete copy of {Partitions}. Restart it with its previous volume, or accept the "
        + "loss with actorbroker elect --election-type unclean --lost")]
    private static partial void OnlyCopyLost(ILogger logger, string partitions);

    [LoggerMessage(4601, LogLevel.Warning, "elected leaders that may be missing acknowledged records for {Partitions}")]
    private static partial void ElectedUncleanly(ILogger logger, string partitions);
}
