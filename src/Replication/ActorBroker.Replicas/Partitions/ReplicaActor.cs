using System.Diagnostics;
using ActorBroker.Engine;
using ActorBroker.Links;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Configs;
using ActorBroker.Platform;
using ActorBroker.Replicas.Dispatch;
using ActorBroker.Replicas.Hosting;
using ActorBroker.Replication;
using ActorBroker.Storage;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Files;
using Akka.Actor;

namespace ActorBroker.Replicas.Partitions;

/// <summary>
/// The one writer of a partition replica's log: its messages, and who takes them. <see cref="ReplicaLifetime"/> opens and closes the <see cref="Partitions.Replica"/> that does the work. What must be
/// answered comes through the <see cref="ReplicaInbox"/>, and what comes together is written together.
/// It is an entity of its broker's shard (<see cref="ReplicaId"/>), or of a <see cref="LocalShard"/>.
/// Supervision: restarted on failure after a pause that grows, up to a limit (<see cref="ReplicaRestarts"/>), with its log opened again from the files; requests
/// that wait are answered with an error first. After an I/O error it stays offline, since the directory is not written any more.
/// </summary>
public sealed class ReplicaActor : UntypedActor
{
    /// <summary>Shared, because Akka.NET runs its HOCON parser for each new deployment.</summary>
    private static readonly Deploy OnReplicaDispatcher = new Deploy().WithDispatcher(ReplicaDispatcher.Id);

    private readonly ReplicaLifetime lifetime;

    private ReplicaActor(RestartState known, LogManager logs, ReplicaSettings settings) => lifetime = new ReplicaLifetime(known, logs, settings, Context);

    /// <summary>To the replica manager, and on the event stream: the replica serves.</summary>
    public sealed record Opened(Partition Partition);

    /// <summary>To the replica manager: the replica cannot serve, for now or (also on the event stream) until the node is restarted; <see cref="Partition.Failure"/> says
    /// why.</summary>
    public sealed record Failed(Partition Partition);

    /// <summary>From the replica manager: what the replica is. Answered with <see cref="Announced"/>, also when the replica knows already.</summary>
    internal sealed record Begin(Partition Partition, PartitionState State);

    /// <summary>To the replica manager: the entity runs; the sender is where it is reached without a detour from now on.</summary>
    internal sealed record Announced(Partition Partition);

    /// <summary>The partition, or the brokers that hold it, as the controller has changed them.</summary>
    internal sealed record Assign(PartitionImage Image, PartitionState State, MirrorAssignment? Mirror = null)
    {
        /// <summary>When the node heard of it.</summary>
        public long At { get; } = Stopwatch.GetTimestamp();
    }

    internal sealed record Configure(TopicConfig Config);

    /// <summary>From the replica manager: the replica is no longer of this node. It removes its files and stops; announces itself first when it had not begun.</summary>
    internal sealed record Delete(Partition Partition);

    /// <summary>From the replica manager: the topic has another name. The replica stops, and leaves its log to its successor.</summary>
    internal sealed record Release(Partition Partition);

    /// <summary>A data directory is offline; perhaps this replica's.</summary>
    internal sealed record DirectoryFailed
    {
        public static DirectoryFailed Instance { get; } = new();
    }

    internal sealed record Reopen
    {
        public static Reopen Instance { get; } = new();
    }

    /// <summary>The replica's role may have changed although the image has not.</summary>
    internal sealed record RetakeRole
    {
        public static RetakeRole Instance { get; } = new();
    }

    internal sealed record Maintain
    {
        public static Maintain Instance { get; } = new();
    }

    /// <summary>The catalog of the partition's remote segments has changed.</summary>
    internal sealed record RemoteLogChanged
    {
        public static RemoteLogChanged Instance { get; } = new();
    }

    internal sealed record ExpireProducers
    {
        public static ExpireProducers Instance { get; } = new();
    }

    /// <summary>A transaction that was announced will have an end, and may begin.</summary>
    internal sealed record AdmitTransaction(ProducerId Producer, ProducerEpoch Epoch, long Number);

    /// <summary>For leaders with followers to look after.</summary>
    internal sealed record ReplicationTick
    {
        public static ReplicationTick Instance { get; } = new();
    }

    /// <summary>For leaders whose high watermark found no records to travel with.</summary>
    internal sealed record SendOffsets
    {
        public static SendOffsets Instance { get; } = new();
    }

    /// <summary>The stream to a node broke. Whether the node is gone is decided by the controller.</summary>
    internal sealed record StreamLost(NodeId Node);

    /// <param name="Reply">Null when none came in time.</param>
    internal sealed record ProposalReply(IsrProposal Proposal, AlterPartitionReply? Reply);

    internal sealed record Flushed(IFlushable Log);

    internal sealed record FlushFailed(IFlushable Log, Exception Error);

    /// <summary>A batch at the offset is damaged. Any sender.</summary>
    internal sealed record DamageFound(Offset At);

    internal sealed record SegmentScrubbed(IReadOnlyList<CorruptRange> Found, Exception? Error);

    internal sealed record RepairTimedOut(long Attempt);

    /// <summary>Of the entities of a node.</summary>
    /// <param name="passivate">What the shard is told by an entity that wants to be stopped.</param>
    public static Props Props(LogManager logs, ReplicaSettings settings, object passivate)
    {
        var known = new RestartState { Passivate = passivate };
        return ActorProps.Of(() => new ReplicaActor(known, logs, settings)).WithDeploy(OnReplicaDispatcher);
    }

    protected override void PreStart() => lifetime.Start();

    /// <summary>Instead of what an actor does by itself, which is to stop: it has no children.</summary>
    protected override void PreRestart(Exception reason, object message) => lifetime.Crash(reason);

    protected override void PostRestart(Exception reason)
    {
        base.PostRestart(reason);
        lifetime.Restart(reason);
    }

    protected override void PostStop() => lifetime.Stop();

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ReplicaInbox.Filled:
                TakeInbox();
                break;
            case Begin begin:
                lifetime.Begin(begin, Sender);
                break;
            case Assign assign:
                lifetime.Assign(assign);
                break;
            case Configure configure:
                lifetime.Configure(configure.Config);
                break;
            case RetakeRole:
                lifetime.RetakeRole();
                break;
            case Reopen:
                lifetime.Reopen();
                break;
            case DirectoryFailed:
                lifetime.OnDirectoryFailed();
                break;
            case Release release:
                lifetime.Release(release.Partition, Sender);
                break;
            case Delete delete:
                lifetime.Delete(delete.Partition, Sender);
                break;
            case ReceiveTimeout:
                lifetime.Passivate();
                break;
            default:
                Dispatch(message);
                break;
        }
    }

    /// <summary>Everything that has arrived is looked at before anything is written.</summary>
    private void TakeInbox()
    {
        using var batch = IoBatch.Begin();
        var messages = lifetime.Partition!.Inbox.TakeAll();
        var next = 0;
        try
        {
            for (; next < messages.Count; next++)
            {
                Dispatch(messages[next]);
            }

            lifetime.Replica?.WriteGathered();
        }
        finally
        {
            // Only after a failure something is left, beginning with the message that caused it.
            for (; next < messages.Count; next++)
            {
                lifetime.Refuse(messages[next]);
            }

            messages.Clear();
        }
    }

    private void Dispatch(object message)
    {
        if (lifetime.Replica is not { } replica)
        {
            lifetime.Refuse(message);
            return;
        }

        switch (message)
        {
            case Append append:
                replica.Gather(append);
                break;
            case ReplicationMessage replication:
                replica.OnMessage(replication);
                break;
            case ReplicationTick:
                replica.OnTick();
                break;
            case SendOffsets:
                replica.Leader?.SendOffsets();
                break;
            case StreamLost lost:
                replica.OnStreamLost(lost.Node);
                break;
            case ProposalReply reply:
                replica.Leader?.OnProposalReply(reply.Proposal, reply.Reply);
                break;
            case Flushed flushed when flushed.Log == replica.Log:
                replica.OnFlushed();
                break;
            case FlushFailed failed when failed.Log == replica.Log:
                lifetime.Fail(failed.Error);
                break;
            case Flushed or FlushFailed:
                // Of the log that a moved replica left.
                break;
            case Maintain:
                replica.Maintain();
                break;
            case RemoteLogChanged:
                replica.OnRemoteLogChanged();
                break;
            case ExpireProducers:
                replica.ExpireProducers();
                break;
            case AdmitTransaction admit:
                replica.Log.AdmitTransaction(admit.Producer, admit.Epoch, admit.Number);
                break;
            case IReplicaQuestion question:
                replica.Answer(question);
                break;
            case DamageFound found:
                replica.Repair.OnDamage(found.At);
                break;
            case SegmentScrubbed scrubbed:
                replica.Repair.OnSegmentScrubbed(scrubbed.Found, scrubbed.Error);
                break;
            case RepairQuestion question:
                replica.Repair.OnQuestion(question);
                break;
            case RepairAnswer answer:
                replica.Repair.OnAnswer(answer);
                break;
            case RepairTimedOut timedOut:
                replica.Repair.OnTimeout(timedOut.Attempt);
                break;
            default:
                Unhandled(message);
                break;
        }
    }
}
