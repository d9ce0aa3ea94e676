using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Replication;

namespace Simulation.Exploration;

/// <summary>A broker with one partition: its disk, its restarts, and what the laws record about it.</summary>
/// <param name="syncs">Whether it syncs its log before it acknowledges.</param>
internal sealed class Broker(int index, bool syncs) : Process(index)
{
    public const int Count = 3;

    /// <summary>Longer than every timeout in <see cref="SimLeader.Settings"/>.</summary>
    private const int TimeoutMs = 2_000;

    private const int NewDisk = -1;

    private int lives;
    private int disks;
    private int writes;

    public NodeId Id => new(Index);

    public bool Syncs => syncs;

    public Guid Incarnation => IncarnationOf(lives);

    public MonotonicTime Now { get; private set; }

    public SimLog Log { get; private set; } = new();

    /// <summary>Gets the replica; null until an image has the registration of this process.</summary>
    public BrokerReplica? Replica { get; private set; }

    /// <summary>Gets whether the log was ever replaced by an older copy.</summary>
    public bool WasRestored { get; private set; }

    /// <summary>Gets the records that were ever below this node's high watermark, each with the leader epoch at that time.</summary>
    public SortedDictionary<long, (SimRecord Record, LeaderEpoch Epoch)> Committed { get; } = [];

    /// <summary>Gets or sets the offset up to which this node, as the leader, would have acknowledged a deletion.</summary>
    public Offset ConfirmedStart { get; set; }

    /// <summary>Gets the offset up to which a client has asked this node to delete records.</summary>
    public long DeletedTo { get; private set; }

    public override IEnumerable<Choice> Choices
    {
        get
        {
            if (Replica is null)
            {
                yield break;
            }

            for (var end = Log.Flushed + 1; Syncs && end <= Log.End; end++)
            {
                yield return new Choice(StepKind.Unlimited, $"flush to offset {end}", (int)end);
            }

            if (Replica.AcceptsWrites)
            {
                yield return new Choice(StepKind.Write, "write");
            }

            if (Replica.IsLeading && Log.Start < Replica.HighWatermark.Value)
            {
                yield return new Choice(StepKind.Delete, "delete the first record");
            }

            if (Replica.HasTimers)
            {
                yield return new Choice(StepKind.Timeout, "timeout");
            }

            yield return new Choice(StepKind.Throw, "restart the replica");
            yield return new Choice(StepKind.Kill, "restart after a kill");
            yield return new Choice(StepKind.Wipe, "restart with an empty disk", NewDisk);
            for (var end = Log.Flushed; end < Log.End; end++)
            {
                yield return new Choice(StepKind.PowerCut, $"restart after a power cut at offset {end}", (int)end);
            }

            for (var end = Log.Start; end < Log.End; end++)
            {
                yield return new Choice(StepKind.Restore, $"restart from a copy that ends at offset {end}", (int)end);
                yield return new Choice(StepKind.Wipe, $"restart with a log that recovery has cut at offset {end}", (int)end);
            }
        }
    }

    public override void Start() => Register(new BrokerEpoch(-1), wasCut: false);

    public override void Take(Choice choice)
    {
        var replica = Replica!;
        switch (choice.Kind)
        {
            case StepKind.Unlimited:
                Log.NoteFlushed(choice.Argument);
                replica.OnFlushed();
                break;
            case StepKind.Write:
                replica.Append(id: (100 * Index) + ++writes);
                break;
            case StepKind.Delete:
                DeletedTo = Log.Start + 1;
                replica.DeleteBefore(new Offset(DeletedTo));
                break;
            case StepKind.Timeout:
                Now += TimeoutMs;
                replica.OnTick();
                break;
            case StepKind.Throw:
                replica.Close();
                Open(replica.Memory);
                break;
            default:
                Restart(choice, replica.Memory.State.Find(Id)!.Value.BrokerEpoch);
                break;
        }

        Replica?.EndStep();
    }

    public override void Receive(int from, object message)
    {
        switch (message)
        {
            case PartitionUpdate update when update.Incarnation != Incarnation:
                break;
            case PartitionUpdate update when Replica is null:
                Open(new LeaderMemory(update.State));
                break;
            case PartitionUpdate update:
                Replica.Memory.Take(update.State);
                Replica.TakeRole();
                break;
            case IReplicaMessage { Stream: { } stream } when Replica is null && stream.Follower == Id:
                Send(stream.Leader, new Refusal(stream, RefusalReason.NoReplica, LeaderEpoch.Unknown), stream);
                break;
            default:
                Replica?.Receive(message);
                break;
        }

        Replica?.EndStep();
    }

    public void Send<T>(NodeId to, T content, StreamKey stream)
        where T : struct => Send(to.Value, new ToReplica<T>(PartitionController.Id, content, stream));

    private void Open(LeaderMemory memory)
    {
        Replica = new BrokerReplica(this, memory);
        Replica.TakeRole();
    }

    private void Restart(Choice fault, BrokerEpoch epoch)
    {
        Replica = null;
        WasRestored |= fault.Kind == StepKind.Restore;
        if (fault.Argument == NewDisk)
        {
            Log = new SimLog();
            disks++;
        }
        else if (fault.Kind != StepKind.Kill)
        {
            Log.TruncateTo(new Offset(fault.Argument));
        }

        var wasCut = fault.Kind == StepKind.Wipe && fault.Argument != NewDisk;
        Register(fault.Kind == StepKind.PowerCut || fault.Argument == NewDisk ? new BrokerEpoch(-1) : epoch, wasCut);
    }

    private void Register(BrokerEpoch stoppedFrom, bool wasCut)
    {
        lives++;
        Send(PartitionController.Address, new RegisterBroker(Id, Incarnation, [new BrokerEndpoint("PLAINTEXT", "node", 9092)], null)
        {
            PreviousEpoch = stoppedFrom,
            LogDirs = [IncarnationOf(-1 - disks)],
            TrackedIncarnations = [.. Enumerable.Range(1, lives).Select(IncarnationOf)],
            UnsyncedTopics = Syncs ? [] : ["*"],
            TruncatedPartitions = wasCut ? ["*"] : [],
        });
    }

    private Guid IncarnationOf(int life) => new(life, (short)Index, 0, new byte[8]);
}
