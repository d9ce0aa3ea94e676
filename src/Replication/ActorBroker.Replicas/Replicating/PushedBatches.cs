using ActorBroker.Model;
using ActorBroker.Records;
using ActorBroker.Replication;

namespace ActorBroker.Replicas.Replicating;

/// <summary>Checks the batches that go from a leader to its followers, at both ends.</summary>
internal static class PushedBatches
{
    /// <summary>Where the batches end, for the leader.</summary>
    /// <param name="damage">The offset of a batch that does not fit its checksum: followers would refuse it.</param>
    public static bool TryFindEnd(ReadOnlySpan<byte> batches, out Offset end, out LeaderEpoch epoch, out Offset? damage)
    {
        (end, epoch, damage) = (Offset.Unknown, LeaderEpoch.Unknown, null);
        var entries = new BatchEntries(batches);
        while (entries.MoveNext())
        {
            epoch = LeaderEpoch.Unknown;
            if (entries.Current.TryGetBatch(out var batch, out _))
            {
                epoch = new LeaderEpoch(batch.LeaderEpoch);
                if (!batch.IsCrcValid)
                {
                    damage = new Offset(batch.BaseOffset);
                    return false;
                }
            }

            end = new Offset(entries.Current.LastOffset + 1);
        }

        return end != Offset.Unknown && entries.Position == batches.Length;
    }

    /// <summary>What is wrong with the batches of a push, for the follower; null when nothing is.</summary>
    /// <param name="mayHoldStart">Whether the first batch may begin below the push: where records were deleted, it holds the start of the leader's log, and this log begins there, too.</param>
    public static string? Problem(in Push push, ReadOnlySpan<byte> batches, bool mayHoldStart)
    {
        var next = push.From.Value;
        var entries = new BatchEntries(batches);
        while (entries.MoveNext())
        {
            if (entries.Current.TryGetBatch(out var batch, out _))
            {
                if (!batch.IsCrcValid)
                {
                    return $"the batch at offset {batch.BaseOffset} does not match its CRC";
                }

                if (batch.BaseOffset < next && !(mayHoldStart && batch.LastOffset >= next))
                {
                    return $"a batch starts at offset {batch.BaseOffset} where {next} is expected";
                }

                if (batch.LeaderEpoch > push.Stream.LeaderEpoch.Value)
                {
                    return $"the batch at offset {batch.BaseOffset} has leader epoch {batch.LeaderEpoch} in a stream of epoch {push.Stream.LeaderEpoch}";
                }
            }

            next = entries.Current.LastOffset + 1;
            mayHoldStart = false;
        }

        return entries.Position != batches.Length ? $"the bytes after offset {next} are not a valid batch"
            : next != push.End.Value ? $"the records end at offset {next} instead of {push.End}"
            : null;
    }
}
