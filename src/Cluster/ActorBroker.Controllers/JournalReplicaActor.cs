using System.Collections.Immutable;
using ActorBroker.Engine;
using ActorBroker.InternalTopics;
using ActorBroker.Metadata;
using ActorBroker.Metadata.Quorum;
using ActorBroker.Model;
using ActorBroker.Storage.Files;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Controllers;

/// <summary>
/// A replica of the metadata journal: the shell around <see cref="JournalAcceptor"/>, and the one writer of this node's <see cref="MetadataJournal"/>. One on each
/// controller node, at <c>/user/node/journal</c>. What arrives while it writes is made durable by one fsync, and acknowledged after it. It takes a snapshot of the
/// node's image when the journal has grown, and drops what the snapshot holds.
/// Messages: <see cref="Prepare"/>, <see cref="Pull"/>, <see cref="JournalAppend"/>, <see cref="SnapshotOffered"/>, <see cref="PullSnapshotPart"/> of a controller.
/// Supervision: an I/O error stops the node; it must not acknowledge anything any more.
/// On a full disk the actor retries the failed write every second. Until then it drops requests, which proposers resend.
/// If a read finds damage, the actor replaces the damaged files with a snapshot of the node's image.
/// </summary>
public sealed class JournalReplicaActor : HandlerActor, IWithTimers
{
    /// <summary>The most bytes of batches in a message, unless one batch alone is larger: a message of 128 KiB with what is around them, so that heartbeats between
    /// the nodes, which share the connection, do not wait long behind one.</summary>
    internal const int MessageBytes = 120 * 1024;

    /// <summary>The number of maintenance runs without a snapshot after one did not fit on the disk.</summary>
    private const int SnapshotBackoffRuns = 30;

    private static readonly TimeSpan MaintenanceInterval = TimeSpan.FromSeconds(1);

    private readonly MetadataJournal journal;
    private readonly ClusterState cluster;
    private readonly SnapshotPolicy policy;
    private readonly SecretErasure erasure = new();
    private readonly TimeProvider time;
    private readonly SnapshotServer snapshots;
    private readonly JournalAcceptor acceptor;
    private readonly ILogger log = ActorLogger.Of(Context);


    /// <summary>Effects that are not carried out yet, in order. The first one waits for disk space.</summary>
    private readonly Queue<(AcceptorEffect Effect, IActorRef ReplyTo, ReadOnlyMemory<byte> Bytes)> pending = new();
    private IActorRef proposer = ActorRefs.Nobody;
    private long flushToken;
    private bool isFlushDue;
    private bool isTakingSnapshot;
    private bool isFullLogged;
    private bool isOriginOutdated;
    private int snapshotBackoff;
    private (SnapshotOffered Offer, IActorRef From, SnapshotDownload Download)? incoming;

    public JournalReplicaActor(MetadataJournal journal, ClusterState cluster, SnapshotPolicy policy, TimeProvider time)
    {
        this.journal = journal;
        this.cluster = cluster;
        this.policy = policy;
        this.time = time;
        snapshots = new SnapshotServer(journal);
        var (promised, outline) = journal.Load();
        acceptor = new JournalAcceptor(journal.Self, promised, outline)
        {
            IsRestored = outline.Voters?.Voters.Length > 1 && (journal.AssumesRestored || journal.Origin.IsCopy),
        };
        isOriginOutdated = acceptor.IsRestored;
        if (isOriginOutdated)
        {
            LossTrace.JournalRestored(log, journal.Space.Directory);
        }
        else
        {
            journal.Origin.Renew();
        }

        Receive<JournalAppend>(OnAppend);
        Receive<JournalRequest>(request => Step(request, default));
        Receive<Flush>(_ => OnFlush());
        Receive<SnapshotOffered>(OnOffered);
        Receive<SnapshotPart>(OnPart);
        Receive<PullSnapshotPart>(request => Sender.Tell(snapshots.Answer(request), Self));
        Receive<Maintain>(_ => OnMaintain());
        Receive<SnapshotTaken>(OnTaken);
        Receive<Status.Failure>(failure => OnSnapshotFailed(failure.Cause));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private sealed record Flush
    {
        public static Flush Instance { get; } = new();
    }

    private sealed record Maintain
    {
        public static Maintain Instance { get; } = new();
    }

    private sealed record SnapshotTaken(JournalPosition Position);

    public static Props Create(MetadataJournal journal, ClusterState cluster, SnapshotPolicy policy, TimeProvider time) =>
        ActorProps.Of(() => new JournalReplicaActor(journal, cluster, policy, time)).WithDispatcher(ControllerPersistence.WriterDispatcher);

    protected override bool AroundReceive(Receive receive, object message)
    {
        journal.BusySince = Environment.TickCount64;
        try
        {
            return base.AroundReceive(receive, message);
        }
        finally
        {
            journal.BusySince = 0;
        }
    }

    protected override void PreStart() => Timers.StartPeriodicTimer(nameof(Maintain), Maintain.Instance, MaintenanceInterval);

    private void OnAppend(JournalAppend message)
    {
        ImmutableArray<JournalBatch> batches;
        try
        {
            batches = JournalRecords.Parse(message.Batches.Span);
        }
        catch (InvalidDataException e)
        {
            ControllerTrace.AppendIgnored(log, message.Epoch, e.Message);
            return;
        }

        if (message.Epoch >= acceptor.Promised && !journal.Space.TryAdmit(message.Batches.Length))
        {
            ReportFull();
            return;
        }

        Step(new AppendBatches(message.Epoch, message.Previous, batches, message.Committed), message.Batches);
    }

    private void Step(JournalRequest request, ReadOnlyMemory<byte> bytes)
    {
        if (pending.Count > 0)
        {
            return;
        }

        if (request.Epoch >= acceptor.Promised)
        {
            proposer = Sender;
        }

        Run(acceptor.Step(request), Sender, bytes);
        if (pending.Count == 0)
        {
            journal.SetCommitted(acceptor.Committed);
        }

        if (isOriginOutdated && acceptor.IsCurrent)
        {
            isOriginOutdated = false;
            journal.Origin.Renew();
        }
    }

    private void Run(ImmutableArray<AcceptorEffect> effects, IActorRef replyTo, ReadOnlyMemory<byte> bytes)
    {
        var voters = journal.Outline.Voters;
        journal.Outline = acceptor.Outline;
        if (!ReferenceEquals(voters, acceptor.Outline.Voters))
        {
            Context.System.EventStream.Publish(new VotersChanged());
        }

        foreach (var effect in effects)
        {
            pending.Enqueue((effect, replyTo, bytes));
        }

        RunPending();
    }

    private void RunPending()
    {
        try
        {
            while (pending.TryPeek(out var next))
            {
                Run(next.Effect, next.ReplyTo, next.Bytes);
                pending.Dequeue();
            }

            journal.Space.OnWriteResumed();
        }
        catch (DiskFullException)
        {
            journal.Space.OnWriteFailed();
            ReportFull();
        }
    }

    private void ReportFull()
    {
        if (!isFullLogged)
        {
            isFullLogged = true;
            JournalSpaceTrace.Full(log, journal.Space.Directory);
        }

        Context.System.EventStream.Publish(JournalFull.Instance);
    }

    private void Run(AcceptorEffect effect, IActorRef replyTo, ReadOnlyMemory<byte> bytes)
    {
        switch (effect)
        {
            case StorePromise promise:
                journal.StorePromise(promise.Epoch, promise.Proposer);
                break;
            case TruncateJournal truncate:
                ControllerTrace.JournalCut(log, truncate.EndOffset);
                journal.Truncate(truncate.EndOffset);
                break;
            case WriteBatches write:
                journal.Write(Tail(bytes, write.Batches));
                break;
            case FlushJournal flush:
                FlushSoon(flush.Token);
                break;
            case StartJournalAt start:
                journal.StartAt(start.Snapshot, start.IsWhole);
                break;
            case ReplyToProposer reply:
                replyTo.Tell(reply.Reply, Self);
                break;
            case ReadForPull pull:
                var slice = journal.ReadIntact(pull.Request.From.Offset, acceptor.Outline.EndOffset, MessageBytes);
                replyTo.Tell(new JournalPulled(acceptor.Self, pull.Request.Epoch, pull.Request.From, slice.Bytes), Self);
                break;
        }
    }

    /// <summary>The bytes of the last batches of a message.</summary>
    private static ReadOnlyMemory<byte> Tail(ReadOnlyMemory<byte> bytes, ImmutableArray<JournalBatch> batches)
    {
        var from = 0;
        foreach (var entry in new Records.BatchEntries(bytes.Span))
        {
            if (entry.OffsetField == batches[0].BaseOffset.Value)
            {
                return bytes[from..];
            }

            from += entry.SizeInBytes;
        }

        throw new InvalidOperationException($"batch {batches[0]} is missing from its message");
    }

    /// <summary>The message to itself comes after those that wait already: their batches are made durable by the same fsync.</summary>
    private void FlushSoon(long token)
    {
        flushToken = token;
        if (!isFlushDue)
        {
            isFlushDue = true;
            Self.Tell(Flush.Instance, Self);
        }
    }

    private void OnFlush()
    {
        isFlushDue = false;
        journal.Flush();
        if (isFullLogged && pending.Count == 0)
        {
            isFullLogged = false;
            JournalSpaceTrace.Writable(log, journal.Space.Directory);
        }

        Run(acceptor.OnFlushed(flushToken), proposer, default);
    }

    private void OnOffered(SnapshotOffered offer)
    {
        if (offer.Epoch < acceptor.Promised)
        {
            Sender.Tell(new Refused(acceptor.Self, offer.Epoch, acceptor.Promised), Self);
            return;
        }

        if (incoming?.Offer != offer)
        {
            incoming = (offer, Sender, new SnapshotDownload(offer.Snapshot, offer.Size));
        }

        Sender.Tell(incoming.Value.Download.Next, Self);
    }

    private void OnPart(SnapshotPart part)
    {
        if (incoming is not { } current || !current.From.Equals(Sender))
        {
            return;
        }

        var isWhole = current.Download.Take(part, Sender, Self);
        if (isWhole != false)
        {
            incoming = null;
        }

        if (isWhole == true && pending.Count == 0)
        {
            Install(current.Offer, current.Download);
        }
    }

    private void Install(SnapshotOffered offer, SnapshotDownload download)
    {
        try
        {
            var (_, voters) = MetadataSnapshot.Decode(download.Bytes.Span, download.Snapshot);
            if (offer.Epoch >= acceptor.Promised && offer.Snapshot.Offset > acceptor.Outline.Start.Offset)
            {
                journal.RewindCheckpoint(offer.Snapshot);
                journal.StoreSnapshot(offer.Snapshot, voters, download.Bytes.Span);
            }

            Step(new InstallSnapshot(offer.Epoch, offer.Snapshot, voters), default);
        }
        catch (InvalidDataException e)
        {
            ControllerTrace.SnapshotIgnored(log, offer.Snapshot, Sender, e.Message);
        }
        catch (DiskFullException)
        {
            ReportFull();
        }
    }

    private void OnMaintain()
    {
        journal.Space.Maintain();
        RunPending();
        journal.SyncCheckpoint();
        snapshotBackoff = Math.Max(0, snapshotBackoff - 1);
        if (pending.Count > 0 || snapshotBackoff > 0)
        {
            return;
        }

        var image = cluster.Image;
        var applied = new Offset(image.Version);
        if (isTakingSnapshot || applied > acceptor.Committed || applied < acceptor.Outline.Start.Offset || applied == Offset.Zero)
        {
            return;
        }

        if (journal.Damage is { } damage)
        {
            JournalRepairTrace.Replacing(log, damage.Path, damage.Reason);
        }
        else if (!policy.IsDue(acceptor.Outline, journal.BytesSinceSnapshot, applied)
            && (erasure.FindEnd(image) <= journal.FirstStoredOffset.Value || applied == acceptor.Outline.Start.Offset))
        {
            return;
        }

        isTakingSnapshot = true;
        TakeSnapshot(image, acceptor.Outline.PositionAt(applied), acceptor.Outline.VotersBefore(applied))
            .PipeTo(Self, success: position => new SnapshotTaken(position), failure: error => new Status.Failure(error));
    }

    private Task<JournalPosition> TakeSnapshot(ClusterImage image, JournalPosition position, VoterSet? voters) => Task.Factory.StartNew(
        () =>
        {
            var bytes = MetadataSnapshot.Encode(image, position, voters, time.GetUtcNow().ToUnixTimeMilliseconds());
            journal.StoreSnapshot(position, voters, bytes);
            return position;
        },
        CancellationToken.None,
        TaskCreationOptions.LongRunning,
        TaskScheduler.Default);

    private void OnSnapshotFailed(Exception cause)
    {
        if (cause is not (DiskFullException or AggregateException { InnerException: DiskFullException }))
        {
            throw new IOException($"failed to store a metadata snapshot: {cause.Message}", cause);
        }

        (isTakingSnapshot, snapshotBackoff) = (false, SnapshotBackoffRuns);
        JournalSpaceTrace.SnapshotPostponed(log, journal.Space.Directory);
    }

    private void OnTaken(SnapshotTaken taken)
    {
        isTakingSnapshot = false;
        journal.Damage = null;
        ControllerTrace.SnapshotStored(log, taken.Position);
        Run(acceptor.OnSnapshotStored(taken.Position), ActorRefs.Nobody, default);
    }
}
