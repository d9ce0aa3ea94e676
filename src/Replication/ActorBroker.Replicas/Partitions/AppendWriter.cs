using ActorBroker.Model;
using ActorBroker.Platform;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Files;
using Akka.Actor;

namespace ActorBroker.Replicas.Partitions;

/// <summary>Writes the appends that came together with one gathered write, and has the log flushed where somebody waits for that.</summary>
internal sealed class AppendWriter(ReplicaContext replica, AppendQueue appends) : IFlushListener
{
    private Func<AppendStatus, AppendOutcome>? refuse;
    private bool hasFailed;

    /// <param name="leader">Null when nobody else holds the partition.</param>
    public void Write(LeaderShell? leader)
    {
        if (appends.Gathered == 0)
        {
            return;
        }

        var log = replica.Log;
        var end = log.View.LogEndOffset;
        log.Append(appends.Requests, appends.Results, replica.LeaderEpoch, replica.Settings.WallClockMs());
        Count(appends.Requests, appends.Results);
        Replicate(leader, appends.Requests, appends.Results, end);
        appends.Settle(replica.Safety, refuse ??= Refuse);
        if (hasFailed)
        {
            replica.Fail(StorageErrors.WhyClosed(log));
            return;
        }

        RequestFlush();
    }

    /// <summary>Pushes written batches to the followers. A single replica commits them unless it must flush first.</summary>
    /// <param name="from">The log end before the write.</param>
    public void Replicate(LeaderShell? leader, ReadOnlySpan<AppendRequest> requests, ReadOnlySpan<AppendResult> results, Offset from)
    {
        if (leader is not null)
        {
            leader.Replicate(requests, results, from);
        }
        else if (!replica.Log.Config.AcknowledgeAfterFlush)
        {
            replica.AdvanceHighWatermark(replica.Log.View.LogEndOffset);
        }
    }

    /// <summary>Asks for a flush where somebody here or on another node waits for it; also when all is flushed already, of which they may not have heard.</summary>
    public void RequestFlush()
    {
        if (appends.AwaitsFlush || replica.Log.Config.AcknowledgeAfterFlush)
        {
            replica.Logs.RequestCommit(replica.Log, this);
        }
    }

    /// <summary>The replica has its turn on the thread that flushed: to wake another one takes as long as the turn.</summary>
    void IFlushListener.OnFlushed(IFlushable log)
    {
        using var chain = WorkChain.Replicas.Begin();
        replica.Self.Tell(new ReplicaActor.Flushed(log), ActorRefs.NoSender);
    }

    void IFlushListener.OnFlushFailed(IFlushable log, Exception error) => replica.Self.Tell(new ReplicaActor.FlushFailed(log, error), ActorRefs.NoSender);

    /// <summary>What is new in the log; a batch that came twice is not.</summary>
    private void Count(ReadOnlySpan<AppendRequest> requests, ReadOnlySpan<AppendResult> results)
    {
        var (records, bytes) = (0L, 0L);
        for (var i = 0; i < results.Length; i++)
        {
            if (results[i].Status == AppendStatus.Appended)
            {
                records += results[i].LastOffset - results[i].FirstOffset + 1;
                bytes += requests[i].Batches.Length;
            }
        }

        replica.Partition.Traffic.Add(TopicCount.MessagesIn, records);
        replica.Partition.Traffic.Add(TopicCount.BytesIn, bytes);
        replica.Partition.Produced.Add(bytes, Environment.TickCount64);
    }

    private AppendOutcome Refuse(AppendStatus status)
    {
        hasFailed |= status == AppendStatus.StorageError;
        return AppendOutcome.Failed(status.ToReplicaError(), StorageErrors.Explain(status, replica.Log));
    }
}
