using ActorBroker.Model;
using ActorBroker.Storage.Epochs;
using ActorBroker.Storage.Reading;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Storage.Recovery;

/// <summary>
/// Checks the leader epochs of a log that is being opened. Neither the checkpoint nor a batch's epoch has a checksum, so
/// the manifest decides as far as it reaches. After that, the two are compared at each change of epoch.
/// </summary>
/// <param name="path">The checkpoint, for messages.</param>
/// <param name="lostPower">Whether the checkpoint may be outdated without any damage.</param>
internal sealed class EpochCheck(LogSegments segments, LogBounds offsets, string path, bool lostPower, OpeningFindings findings)
{
    public LeaderEpochCache Run(LeaderEpochCache found, LogManifest? manifest)
    {
        var confirmedEnd = Offset.Min(manifest?.LogEnd ?? Offset.Zero, offsets.End);
        var from = Offset.Max(confirmedEnd, Offset.Max(offsets.Start, segments.BaseOffset));
        var confirmed = manifest?.Epochs.TruncateFromEnd(confirmedEnd) ?? LeaderEpochCache.Empty;
        var later = found.TruncateFromEnd(offsets.End).Entries.ToArray()
            .Where(entry => entry.StartOffset >= confirmedEnd && entry.Epoch > confirmed.LatestEpoch);
        var epochs = LeaderEpochCache.From([.. confirmed.Entries, .. later]);
        var probes = epochs.Entries.ToArray().SelectMany(static entry => (Offset[])[entry.StartOffset - 1, entry.StartOffset])
            .Concat([from, offsets.End - 1]).Where(offset => offset >= from && offset < offsets.End).Distinct();
        if (probes.Any(offset => segments.FindBatch(offset) is { } batch && Disagrees(batch, epochs)))
        {
            epochs = Resolve(epochs, from);
        }

        // The same instance tells the caller that the file need not be written.
        return epochs.Entries.SequenceEqual(found.Entries) ? found : epochs;
    }

    private LeaderEpochCache Resolve(LeaderEpochCache checkpointed, Offset from)
    {
        var derived = checkpointed.TruncateFromEnd(from);
        var (disagreeing, previous) = (0, derived.LatestEpoch);
        LeaderEpoch before = default, claimed = default, expected = default;
        LeaderEpoch? after = null;
        segments.Visit(from, (batch, _, _) =>
        {
            derived = derived.With(batch.LeaderEpoch, Offset.Max(batch.BaseOffset, from));
            after ??= disagreeing > 0 ? batch.LeaderEpoch : null;
            if (Disagrees(batch, checkpointed) && ++disagreeing == 1)
            {
                (before, claimed, expected) = (previous, batch.LeaderEpoch, checkpointed.EpochOf(batch.LastOffset));
            }

            previous = batch.LeaderEpoch;
        });

        // A single batch that is out of order is the damaged one. A read repairs it.
        if (disagreeing == 0 || (disagreeing == 1 && (claimed < before || claimed > after)))
        {
            return checkpointed;
        }

        if (disagreeing == 1 && !lostPower && expected != LeaderEpoch.Unknown)
        {
            // Either may be wrong. If only the start of the next epoch is in doubt, the batches agree with each other.
            // Otherwise the lower epoch is taken, which cannot win an election against the true one.
            findings.NoteLoss($"{path} has leader epoch {expected} for a batch with epoch {claimed}");
            return claimed < expected || claimed == after ? derived : checkpointed;
        }

        findings.Warnings.Add($"{path} did not match the batches, and was rebuilt");
        return derived;
    }

    private bool Disagrees(in BatchHeader batch, LeaderEpochCache epochs) =>
        batch.LeaderEpoch != LeaderEpoch.Unknown
        && (batch.LeaderEpoch != epochs.EpochOf(batch.LastOffset)
            || batch.LeaderEpoch != epochs.EpochOf(Offset.Max(batch.BaseOffset, offsets.Start)));
}
