using ActorBroker.Links;
using ActorBroker.Model;
using ActorBroker.Replicas.Pacing;
using ActorBroker.Replicas.Replicating;
using ActorBroker.Replication;
using ActorBroker.Storage.Files;
using ActorBroker.Storage.Reading;
using Akka.Actor;

namespace ActorBroker.Replicas.Partitions;

/// <summary>Reads from the log what followers missed, or what is older than the leadership. Followers that are out of sync share the node's rate, and keep the throttled rates of their topic (KIP-73).</summary>
internal sealed class FollowerFeeder(ReplicaContext replica)
{
    /// <summary>Places in the queues of the two throttled rates, by follower.</summary>
    private readonly Dictionary<NodeId, (double AtLeader, double AtFollower)> places = [];
    private readonly Dictionary<NodeId, (long Session, FollowerPace Pace)> paces = [];
    private MonotonicTime notBefore;

    /// <summary>A follower earns credit until it joins the ISR, because it can fall behind again after reaching the log end.</summary>
    public void OnAppended(int bytes, LeaderCore core)
    {
        foreach (var (node, paced) in paces)
        {
            if (core.Isr.Contains(node) || !core.IsStreaming(node))
            {
                paces.Remove(node);
            }
            else
            {
                paced.Pace.OnAppended(bytes);
            }
        }
    }

    /// <param name="push">Gets its end, its last epoch and its size.</param>
    public FeedResult TryRead(in LeaderEffect effect, bool isUnderMinIsr, ref Push push, out PushPayload? payload)
    {
        payload = null;
        var bytes = push.Bytes;
        if (effect.IsCatchUp && (replica.Now < notBefore || !MayFeed(effect.Node, ref bytes)))
        {
            return FeedResult.Deferred;
        }

        // A follower that was sent everything committed may join the ISR at any moment, and then producers wait for it.
        var isPaced = effect.IsCatchUp && push.From < replica.Log.View.HighWatermark;
        var pace = isPaced ? PaceOf(push.Stream) : null;
        bytes = Math.Min(bytes, pace?.Acquire(isUrgent: isUnderMinIsr) ?? bytes);
        if (bytes == 0)
        {
            return FeedResult.Deferred;
        }

        push = push with { Bytes = bytes };
        payload = Read(ref push);
        if (payload is null)
        {
            return FeedResult.Failed;
        }

        pace?.OnSent(push.Bytes);
        if (effect.IsCatchUp)
        {
            notBefore = replica.Now + (long)replica.Replication.CatchUp.Charge(push.Bytes).TotalMilliseconds;
            NoteFed(effect.Node, push.Bytes);
        }

        return FeedResult.Sent;
    }

    private FollowerPace? PaceOf(in StreamKey stream)
    {
        if (replica.Replication.Pacer is not { } pacer)
        {
            return null;
        }

        // A deferred read of an earlier session must not reset the current one.
        if (!paces.TryGetValue(stream.Follower, out var paced) || paced.Session < stream.Session)
        {
            var copy = new PacedCopy(stream.Follower, () => replica.Self.Tell(ReplicaActor.ReplicationTick.Instance, ActorRefs.NoSender));
            paced = paces[stream.Follower] = (stream.Session, new FollowerPace(pacer, copy));
        }

        return paced.Pace;
    }

    private PushPayload? Read(ref Push push)
    {
        var view = replica.Log.View;
        var slice = default(FileSlice);
        PushPayload? payload = null;
        try
        {
            var read = view.ReadChecked(push.From, push.Bytes, view.LogEndOffset, atLeastOneBatch: true);
            slice = read.Slice;
            ReportDamage(read.SuspectOffset ?? (read.Status == ReadStatus.Corrupt ? push.From : null));
            if (read.Status != ReadStatus.Ok || slice.IsEmpty)
            {
                return null;
            }

            payload = PushPayload.Rent(slice.Length);
            if (slice.Read(payload.Bytes.Span) == payload.Bytes.Length)
            {
                if (PushedBatches.TryFindEnd(payload.Bytes.Span, out var end, out var epoch, out var damage))
                {
                    push = push with { End = end, LastEpoch = epoch, Bytes = payload.Bytes.Length };
                    return payload;
                }

                ReportDamage(damage ?? push.From);
            }
        }
        catch (IOException e)
        {
            ReplicaTrace.UnreadableForFollower(replica.Logger, replica.Partition.Id, push.From, e.Message);
        }
        finally
        {
            slice.Release();
        }

        payload?.Dispose();
        return null;
    }

    private void ReportDamage(Offset? at)
    {
        if (at is { } offset)
        {
            replica.Self.Tell(new ReplicaActor.DamageFound(offset), ActorRefs.NoSender);
        }
    }

    private ReplicationThrottle? LeaderThrottle =>
        replica.Partition.Config.LeaderThrottledReplicas.Contains(replica.Partition.Id.Partition, replica.Partition.Self) ? replica.Replication.Throttles?.Leader : null;

    private ReplicationThrottle? FollowerThrottle(NodeId node) =>
        replica.Partition.Config.FollowerThrottledReplicas.Contains(replica.Partition.Id.Partition, node) ? replica.Replication.Throttles?.Follower(node) : null;

    /// <summary>Whether a follower that catches up may be sent something now.</summary>
    /// <param name="bytes">How much at once.</param>
    private bool MayFeed(NodeId node, ref int bytes)
    {
        var (atLeader, atFollower) = (LeaderThrottle, FollowerThrottle(node));
        if (atLeader is null && atFollower is null)
        {
            places.Remove(node);
            return true;
        }

        if (!places.TryGetValue(node, out var place))
        {
            place = places[node] = (atLeader?.Reserve(0) ?? 0, atFollower?.Reserve(0) ?? 0);
        }

        bytes = Math.Min(atLeader?.PushBytes(bytes) ?? bytes, atFollower?.PushBytes(bytes) ?? bytes);
        return atLeader?.IsDue(place.AtLeader) != false && atFollower?.IsDue(place.AtFollower) != false;
    }

    private void NoteFed(NodeId node, int bytes)
    {
        var (atLeader, atFollower) = (LeaderThrottle, FollowerThrottle(node));
        if (atLeader is not null || atFollower is not null)
        {
            places[node] = (atLeader?.Reserve(bytes) ?? 0, atFollower?.Reserve(bytes) ?? 0);
            ReplicationThrottles.CountSent(bytes);
        }
    }
}
