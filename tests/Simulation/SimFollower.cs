using ActorBroker.Model;
using ActorBroker.Replication;

namespace Simulation;

/// <summary>The follower's role over a simulated log and network.</summary>
public sealed class SimFollower(World world, SimNode node, SimReplica replica) : FollowerRole
{
    private readonly List<SimRecord> accepted = [];

    protected override MonotonicTime Now => node.Now;

    protected override Offset LogEndOffset => new(replica.Log.End);

    public void OnPush(ToFollower message)
    {
        if (TryAccept(message.Push))
        {
            accepted.AddRange(message.Records);
        }

        CarryOut();
        if (world.Chance(0.7))
        {
            Write();
        }
        else
        {
            // Others may come, to be written together.
            replica.Later(world.Between(0, 2), Write);
        }
    }

    public override void Write()
    {
        if (accepted.Count == 0)
        {
            return;
        }

        if (node.IsDiskFull)
        {
            accepted.Clear();
            OnWriteFailed();
            return;
        }

        replica.Log.Append(accepted);
        replica.Producers?.OnAppended();
        accepted.Clear();
        OnWritten();
        replica.Flush();
    }

    protected override void CarryOut()
    {
        base.CarryOut();
        if (Core.HasCaughtUp && !replica.Memory.IsLogConfirmed)
        {
            replica.Memory.IsLogConfirmed = true;
            world.Checks.OnConfirmed(replica, node.Id);
        }
    }

    protected override void Send(in PushAck ack) => replica.Send(ack.Stream.Leader, ack, ack.Stream);

    protected override void Send(in FollowerState state) => replica.Send(state.Stream.Leader, state, state.Stream);

    protected override void Send(in Refusal refusal) => replica.Send(refusal.Stream.Leader, refusal, refusal.Stream);

    protected override void AdvanceHighWatermark(Offset highWatermark) => replica.Advance(highWatermark);

    protected override void SetLogStart(Offset logStart) => replica.Log.DeleteBefore(logStart);

    protected override void ReportDivergence(Offset at) =>
        throw new LawBrokenException($"{replica.Partition.Partition}@{node.Id}: committed records from {at} on are to be truncated");

    protected override void TruncateTo(Offset end)
    {
        replica.Log.TruncateTo(end);
        replica.OnTruncated();
    }

    protected override void RestartAt(Offset start)
    {
        replica.Log.RestartAt(start);
        replica.OnTruncated();
    }
}
