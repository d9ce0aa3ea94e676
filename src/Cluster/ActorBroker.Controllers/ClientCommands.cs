using ActorBroker.Engine.Remoting;
using ActorBroker.InternalTopics;
using ActorBroker.Metadata;
using ActorBroker.Metadata.Quorum;

namespace ActorBroker.Controllers;

/// <summary>Identifies the commands that a client waits for, and limits their size.</summary>
internal static class ClientCommands
{
    /// <summary>The most metadata that one request may write in a cluster. Earlier releases receive only one frame.</summary>
    public const int MaxMetadataBytes = RemotingHocon.MaxFrameBytes - (64 << 10);

    /// <summary>The same limit for a standalone node: half a segment of the journal.</summary>
    public const int MaxStandaloneMetadataBytes = 128 << 20;

    /// <summary>The largest forwarded command. Heartbeats share its connection and wait behind it.</summary>
    public const int MaxForwardedBytes = 16 << 20;

    /// <summary>An upper bound for the framing of a record in a batch.</summary>
    private const int RecordOverheadBytes = 16;

    /// <summary>Returns whether a client waits for the command. The senders of other commands have their own retries.</summary>
    public static bool Includes(ControllerCommand command) => command
        is CreateTopics or DeleteTopics or CreatePartitions or AlterConfigs or AlterQuotas or UpdateFeatures or CreateAcls or DeleteAcls
        or AlterScram or CreateToken or RenewToken or ExpireToken or SweepTokens or ElectLeaders or AlterPartitionReassignments
        or UnregisterBroker or AllocateProducerIds or DescribeQuorum or AddQuorumVoter or RemoveQuorumVoter or SetControllerRegistration
        or MirrorCommand or TieringCommand
        or TakeMutation or UndeleteTopic or PurgeDeletedTopics;

    /// <summary>
    /// Returns the journal bytes of a decision, and the part of them that counts against the request's limit. Changes
    /// that a client cannot split, such as the elections after a broker is removed, do not count.
    /// </summary>
    public static (long Total, long Limited) Measure(ControllerCommand command, Decision decision, int receiptBytes)
    {
        var (total, partitionChanges) = ((long)receiptBytes, 0L);
        foreach (var change in decision.Events)
        {
            var bytes = MetadataRecordCodec.Encode(change).Length + RecordOverheadBytes;
            total += bytes;
            partitionChanges += change is PartitionChanged ? bytes : 0;
        }

        var limited = command switch
        {
            SweepTokens or PurgeDeletedTopics or AlterMirrors or TieringCommand or ElectLeaders { Partitions: null } => 0,
            AlterPartitionReassignments or ElectLeaders => total,
            _ => Includes(command) ? total - partitionChanges : 0,
        };
        return (total, limited);
    }

    public static VerdictReply TooLarge(string reason) => new(new Verdict(
        MetadataError.PolicyViolation, $"The request is too large: {reason}. Nothing was changed. Split it into smaller requests."));
}
