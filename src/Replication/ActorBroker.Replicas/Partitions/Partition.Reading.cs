using ActorBroker.Model;
using ActorBroker.Storage.Files;
using ActorBroker.Storage.Reading;
using ActorBroker.Storage.Segments;
using Akka.Actor;

namespace ActorBroker.Replicas.Partitions;

public sealed partial class Partition
{
    /// <summary>Counts what becomes readable, for fetches that wait for it.</summary>
    internal ReadableBytes Readable { get; } = new();

    /// <summary>Whether a fetch or a fetch session waits for more of the partition.</summary>
    public bool IsAwaited => Readable.IsAwaited;

    public Offset LogStartOffset => Log?.View.LogStartOffset ?? Offset.Unknown;

    public Offset HighWatermark => Log?.View.HighWatermark ?? Offset.Unknown;

    public Offset LogEndOffset => Log?.View.LogEndOffset ?? Offset.Unknown;

    /// <summary>Bytes of the log's segments; 0 while it is not open.</summary>
    public long SizeInBytes => Log?.View.SizeInBytes ?? 0;

    /// <summary>The log's segments; 0 while it is not open.</summary>
    public int SegmentCount => Log?.View.SegmentCount ?? 0;

    /// <summary>The data directory that holds the replica; null while it is not open.</summary>
    public string? DataDirectory => Log?.Directory.Path;

    /// <summary>Reads whole batches from the one that holds <paramref name="from"/> on.</summary>
    /// <remarks>Returns no records while they are loaded from the remote store, and wakes waiting fetches afterwards.</remarks>
    /// <param name="atLeastOneBatch">Even when it is larger than <paramref name="maxBytes"/>, so that readers always get on (KIP-74).</param>
    /// <param name="lastFetchedEpoch">The epoch of the record before <paramref name="from"/> as the reader has it; unknown: not checked.</param>
    public PartitionRead Read(Offset from, int maxBytes, ReadIsolation isolation, bool atLeastOneBatch, LeaderEpoch lastFetchedEpoch) =>
        Read(from, maxBytes, isolation, atLeastOneBatch, lastFetchedEpoch, checks: null);

    /// <param name="checks">Must be completed before the records are used. Null checks them immediately.</param>
    internal PartitionRead Read(
        Offset from, int maxBytes, ReadIsolation isolation, bool atLeastOneBatch, LeaderEpoch lastFetchedEpoch, FetchChecks? checks)
    {
        if (Log?.View is not { } view)
        {
            return PartitionRead.Failed(ReplicaError.NotLeader);
        }

        var offsets = new PartitionRead(ReplicaError.None, view.HighWatermark, view.LastStableOffset, view.LogStartOffset, default, Aborted: isolation == ReadIsolation.Committed ? [] : null);
        if (lastFetchedEpoch != LeaderEpoch.Unknown)
        {
            var end = view.EndOffsetForEpoch(lastFetchedEpoch);
            if (end.EndOffset == Offset.Unknown || end.Epoch == LeaderEpoch.Unknown)
            {
                // A leader lacks its own epoch only between a mirror's truncation and the next epoch. An error about the offset
                // would make the client drop its epoch, and skip the records that refill the log.
                var isBetweenEpochs = IsLeader && lastFetchedEpoch <= LeaderEpoch && view.LatestEpoch < LeaderEpoch;
                return PartitionRead.Failed(isBetweenEpochs ? ReplicaError.NotLeader : ReplicaError.OffsetOutOfRange);
            }

            if (end.Epoch < lastFetchedEpoch || end.EndOffset < from)
            {
                return offsets with { Diverging = (end.Epoch, end.EndOffset) };
            }
        }

        var upTo = End(view, isolation);
        try
        {
            // Coordinators read up to the log end, and build their state from what they get.
            var checksums = isolation == ReadIsolation.LogEnd ? ChecksumCheck.Always : ChecksumCheck.Sampled;
            var result = view.ReadChecked(from, maxBytes, upTo, atLeastOneBatch, checksums, checks?.Deferred);
            if (result is { Status: ReadStatus.Ok, SuspectOffset: { } suspect })
            {
                ReportDamage(suspect);
            }

            if (result.Slice.HoldsScarceDescriptor(isFirstRead: atLeastOneBatch))
            {
                // If the response has records of other partitions, this one waits for a later fetch, as at the size limit.
                result.Slice.Release();
                return atLeastOneBatch ? PartitionRead.Failed(ReplicaError.Unreadable) : offsets;
            }

            return result.Status switch
            {
                ReadStatus.OffsetOutOfRange => ReadRemote(offsets, from, maxBytes, isolation, atLeastOneBatch),
                ReadStatus.Corrupt => Damaged(result.SuspectOffset ?? from),
                _ when result.Slice.IsEmpty => offsets with { OversizedBatchBytes = result.OversizedBatchBytes },
                _ => WithRecords(offsets with { AvailableBytes = result.AvailableBytes }, view, result.Slice, from, upTo, isolation),
            };
        }
        catch (CorruptSegmentException)
        {
            return Damaged(from);
        }
        catch (IOException)
        {
            return PartitionRead.Failed(ReplicaError.Unreadable);
        }
    }

    /// <summary>Has the segment that contains an offset checked, and repaired from the other replicas.</summary>
    internal void ReportDamage(Offset at) => Replica.Tell(new ReplicaActor.DamageFound(at), ActorRefs.NoSender);

    /// <summary>Readers come again; by then another replica may have repaired it.</summary>
    private PartitionRead Damaged(Offset at)
    {
        ReportDamage(at);
        return PartitionRead.Failed(ReplicaError.Unreadable);
    }

    /// <summary>The log as it is now, for several questions about one state of it; null while the partition is not served here.</summary>
    public PartitionOffsets? Offsets => standing is { Log.View: { } view } now
        ? new PartitionOffsets(this, view, now.Image.LeaderEpoch) { MaxRecordBytes = now.Log.Config.MaxDecompressedMessageBytes }
        : null;

    internal static Offset End(LogView view, ReadIsolation isolation) => isolation switch
    {
        ReadIsolation.LogEnd => view.LogEndOffset,
        ReadIsolation.Committed => view.LastStableOffset,
        _ => view.HighWatermark,
    };

    private static PartitionRead WithRecords(
        in PartitionRead read, LogView view, FileSlice slice, Offset from, Offset upTo, ReadIsolation isolation)
    {
        try
        {
            return read with { Records = new FetchedBatches(slice), Aborted = Aborted(view, slice, from, upTo, isolation) };
        }
        catch
        {
            slice.Release();
            throw;
        }
    }

    private static List<AbortedRange>? Aborted(LogView view, in FileSlice slice, Offset from, Offset upTo, ReadIsolation isolation) =>
        isolation == ReadIsolation.Committed
            ? [.. view.AbortedTransactions(from, upTo, slice).Select(transaction => new AbortedRange(transaction.ProducerId, transaction.FirstOffset))]
            : null;
}
