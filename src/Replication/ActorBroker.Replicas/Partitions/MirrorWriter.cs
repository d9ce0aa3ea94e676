using ActorBroker.Model;
using ActorBroker.Records;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Files;

namespace ActorBroker.Replicas.Partitions;

/// <summary>Changes the log of a mirror partition's leader on behalf of the cluster link.</summary>
/// <param name="leader">Null if the partition has only this replica.</param>
internal readonly struct MirrorWriter(ReplicaContext replica, AppendQueue appends, AppendWriter writer, LeaderShell? leader)
{
    private Offset LogEnd => replica.Log.View.LogEndOffset;

    public void Append(AppendMirrored request)
    {
        if (request.FetchOffset > LogEnd)
        {
            // Accepting it would turn the records of a failed append into a gap.
            request.Refuse(
                ReplicaError.OffsetOutOfRange,
                $"The batches were fetched from offset {request.FetchOffset}, but the log ends at {LogEnd}.");
        }
        else if (TryWrite(MirroredBatches.SkipBelow(request.Batches, LogEnd), request))
        {
            ReplyWhenCommitted(request, new MirrorOutcome(ReplicaError.None, LogEnd));
        }
    }

    /// <summary>
    /// Responds to a local write. The retry of a batch that was stored before the topic became read-only succeeds, because
    /// after an error the application would send the records to the other cluster again.
    /// </summary>
    public void RejectUnlessStored(Append append, in AppendOutcome rejection)
    {
        if (RecordBatchView.TryRead(append.Batches.Span, out var batch, out _)
            && replica.Log.FindDuplicate(batch.Bytes) is { } first && IsStoredAt(first, batch))
        {
            appends.AwaitCommit(append, first, first + batch.LastOffsetDelta, replica.Safety);
            writer.RequestFlush();
        }
        else
        {
            append.Complete(rejection);
        }
    }

    /// <param name="sealEpoch">The first leader epoch without mirrored batches.</param>
    public void Seal(SealMirror request, int sealEpoch)
    {
        var producers = replica.Log.DescribeProducers();
        var markers = new List<byte>();
        var next = LogEnd.Value;
        foreach (var producer in producers.Where(static producer => producer.TransactionFirstOffset != Offset.Unknown))
        {
            markers.AddRange(new TransactionMarker(IsCommit: false, Math.Max(producer.CoordinatorEpoch, 0))
                .ToBatch(producer.Id.Value, producer.Epoch.Value, replica.Settings.WallClockMs(), next++, request.Epoch.Value));
        }

        if (TryWrite(markers.ToArray(), request))
        {
            // An earlier attempt, possibly on another leader, may have written some of the markers.
            var switchOffset = replica.Log.View.EndOffsetForEpoch(new LeaderEpoch(sealEpoch - 1)).EndOffset;
            var highest = producers.Count == 0 ? ProducerId.None : new ProducerId(producers.Max(static producer => producer.Id.Value));
            ReplyWhenCommitted(request, new MirrorSeal(ReplicaError.None, switchOffset, (int)(LogEnd - switchOffset), highest));
        }
    }

    /// <summary>Empties the log, which continues at an offset beyond its end.</summary>
    /// <returns>False if the request was rejected.</returns>
    public bool TryRestart(AdvanceMirrorStart request)
    {
        appends.FailAll(AppendOutcome.Failed(ReplicaError.OffsetOutOfRange, "The log start offset has passed the batches."));
        try
        {
            replica.Log.TruncateFullyAndStartAt(request.Start);
            replica.AssignEpoch();
            leader?.RestartSessions();
            replica.Log.Flush();
            return true;
        }
        catch (IOException e)
        {
            request.Refuse(e is DiskFullException ? ReplicaError.DiskFull : ReplicaError.Offline, e.Message);
            replica.Fail(e);
            return false;
        }
    }

    /// <summary>Compares the content, because a local producer can have the id and sequence of one of the source's.</summary>
    private bool IsStoredAt(Offset offset, RecordBatchView batch)
    {
        var slice = replica.Log.View.Read(offset, 1, LogEnd, atLeastOneBatch: true).Slice;
        try
        {
            return !slice.IsEmpty && RecordBatchView.TryRead(slice.ToArray(), out var stored, out _)
                && stored.Payload.SequenceEqual(batch.Payload)
                && (stored.BaseTimestamp == batch.BaseTimestamp || stored.TimestampType == TimestampType.LogAppendTime);
        }
        catch (IOException e)
        {
            replica.Fail(e);
            return false;
        }
        finally
        {
            slice.Release();
        }
    }

    /// <returns>False if the request was rejected. Leading batches may be in the log nevertheless.</returns>
    private bool TryWrite(Memory<byte> batches, IReplicaQuestion request)
    {
        if (leader?.ReasonToRefuse(RequiredAcks.All) is { } rejection)
        {
            request.Refuse(rejection.Error, rejection.Message);
            return false;
        }

        var log = replica.Log;
        var maxBytes = Math.Min(log.Config.SegmentBytes, leader is null ? int.MaxValue : replica.Replication.PushBytes);
        while (!batches.IsEmpty)
        {
            var (bytes, records) = MirroredBatches.MeasureChunk(batches.Span, maxBytes);
            var from = LogEnd;
            var result = log.AppendAsFollower(batches[..bytes], replica.Settings.WallClockMs());
            if (!result.IsSuccess)
            {
                Reject(request, result.Status);
                return false;
            }

            if (!LogStartCheckpoint.TryKeepAfterAppend(replica, result.FirstOffset))
            {
                request.Refuse(ReplicaError.Offline, replica.Partition.Failure);
                return false;
            }

            replica.Partition.Traffic.Add(TopicCount.MessagesIn, records);
            replica.Partition.Traffic.Add(TopicCount.BytesIn, bytes);
            replica.Partition.Produced.Add(bytes, Environment.TickCount64);
            writer.Replicate(leader, [new AppendRequest(batches[..bytes])], [result], from);
            writer.RequestFlush();
            batches = batches[bytes..];
        }

        return true;
    }

    private void Reject(IReplicaQuestion request, AppendStatus status)
    {
        if (status == AppendStatus.InvalidBatches)
        {
            request.Refuse(ReplicaError.OffsetOutOfRange, $"The log ends at offset {LogEnd}, inside a batch of the source.");
            return;
        }

        request.Refuse(status.ToReplicaError(), StorageErrors.Explain(status, replica.Log));
        if (status == AppendStatus.StorageError)
        {
            replica.Fail(StorageErrors.WhyClosed(replica.Log));
        }
    }

    private void ReplyWhenCommitted<T>(ReplicaQuestion<T> request, T response)
    {
        appends.AwaitCommit(new PendingResponse<T>(request, response), Offset.Unknown, LogEnd - 1, replica.Safety);
        writer.RequestFlush();
    }

    private sealed class PendingResponse<T>(ReplicaQuestion<T> request, T response) : Append
    {
        public override void Complete(in AppendOutcome outcome)
        {
            if (outcome.Error == ReplicaError.None)
            {
                request.Reply(response);
            }
            else
            {
                request.Refuse(outcome.Error, outcome.Message);
            }
        }
    }
}
