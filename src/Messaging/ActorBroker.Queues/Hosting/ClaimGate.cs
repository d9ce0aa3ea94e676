using ActorBroker.Model;
using ActorBroker.Model.Services;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Peers;

namespace ActorBroker.Queues.Hosting;

/// <summary>A claim that is being applied.</summary>
/// <param name="IsOnTime">Whether no leader has given up on the client, so that nothing of it has gone to another one.</param>
/// <param name="Result">Its lost offsets start with those whose records the log has lost.</param>
internal sealed record ClientClaim(HostChannel Channel, ClaimDeliveries Request, bool IsOnTime, ClaimResult Result);

/// <summary>A queue or an entity behind a <see cref="ClaimGate"/>.</summary>
internal interface IClaimTarget
{
    /// <summary>Returns whether the messages below an offset can be claimed. If not, they are loaded for a later turn.</summary>
    bool Prepare(long end);

    /// <summary>Replaces the clients' consumers and deliveries with the claimed ones.</summary>
    /// <param name="isComplete">False if a client of the previous leader has not claimed.</param>
    void Restore(List<ClientClaim> claimed, bool isComplete);

    void Accept(HostChannel channel, PeerMessage message);

    /// <summary>Stops the deliveries to a failed channel. Its consumers keep their messages and roles.</summary>
    void Suspend(HostChannel channel);

    /// <summary>Ends a channel's consumers, and returns their messages.</summary>
    void Release(HostChannel channel);
}

/// <summary>Holds back a new leader's requests until the previous one's clients have claimed their consumers and deliveries.</summary>
/// <remarks>It also waits for the client of a failed channel. It runs in the queue's mailbox. See docs/internals/queues.md.</remarks>
internal sealed class ClaimGate(
    HostServices services, QueueMailbox mailbox, Guid queue, ILeaderLog? log, QueueProgress? progress, IClaimTarget target)
{
    private readonly Dictionary<Guid, HostChannel> latest = [];

    /// <summary>The clients that may have consumers or messages.</summary>
    private readonly HashSet<Guid> enrolled = [.. progress?.Clients.Keys ?? []];
    private readonly List<ClientRecall> recalls =
        [.. ListAwaited(services, progress).Select(one => new ClientRecall(services, mailbox, new(queue, one.Key), one.Value, null))];

    /// <summary>Whether all nodes are recalled, because the previous leader did not store its clients.</summary>
    private readonly bool awaitsAll = AwaitsAll(progress);
    private Queue<(HostChannel Channel, PeerMessage Message)> inbox = [];

    /// <summary>Gets whether the previous leader's deliveries are unknown. Nothing may be delivered or stored meanwhile.</summary>
    public bool IsRecovering { get; private set; } = progress is not null;

    public bool IsIdle => !IsRecovering && inbox.Count == 0;

    /// <summary>Queues a request, or the end of its channel, for <see cref="Advance"/>.</summary>
    public void Receive(HostChannel channel, PeerMessage message)
    {
        if (message is ClaimDeliveries claim)
        {
            Identify(channel, claim);
        }

        inbox.Enqueue((channel, message));
    }

    /// <summary>Passes on the requests that need not wait, in their order.</summary>
    public void Advance(long nowMs)
    {
        EndRecalls();
        if (IsRecovering && recalls.Count == 0)
        {
            Recover();
        }

        Flush();
        if (recalls.Count > 0)
        {
            recalls.ForEach(static recall => recall.Poll());
            mailbox.WakeAt(nowMs + ClientRecall.PollMs, nowMs);
        }
    }

    /// <summary>Passes on the queued requests without recalling a client.</summary>
    public void Flush()
    {
        while (!IsRecovering && inbox.TryPeek(out var next) && (next.Channel.IsSuperseded || TryPass(next.Channel, next.Message)))
        {
            inbox.Dequeue();
        }
    }

    private static bool AwaitsAll(QueueProgress? progress) => progress is { StoresCheckpoints: true, Inherited: null, UncertainEnd: > 0 };

    private static IEnumerable<KeyValuePair<Guid, int>> ListAwaited(HostServices services, QueueProgress? progress) => AwaitsAll(progress)
        ? services.Context.LiveBrokers.Select(static node => KeyValuePair.Create(Guid.Empty, node))
        : progress?.Inherited?.Clients ?? [];

    private void Identify(HostChannel channel, ClaimDeliveries claim)
    {
        channel.Client = (claim.Client, claim.Node, claim.Attempt);
        var previous = latest.GetValueOrDefault(claim.Client);
        var outdated = previous?.Client.Attempt > claim.Attempt ? channel : previous;
        outdated?.IsSuperseded = true;
        outdated?.IsEnded = true;
        if (outdated != channel)
        {
            latest[claim.Client] = channel;
            recalls.RemoveAll(recall => recall.IsAnsweredBy(claim));
        }
    }

    private void EndRecalls()
    {
        for (var index = recalls.Count - 1; index >= 0 && !services.Context.Stopping.IsCancellationRequested; index--)
        {
            if (recalls[index] is { IsOver: true, Channel: var channel })
            {
                recalls.RemoveAt(index);
                if (channel is not null)
                {
                    Release(channel);
                }
            }
        }
    }

    private void Recover()
    {
        var arrived = inbox.ToLookup(one => one is { Channel.IsSuperseded: false, Message: ClaimDeliveries claim } && IsOnTime(claim));
        var missing = enrolled.Where(client => !latest.ContainsKey(client)).ToList();
        if (TryRestore([.. arrived[true].Select(one => Validate(one.Channel, (ClaimDeliveries)one.Message))], isComplete: missing is []))
        {
            missing.ForEach(Dismiss);
            inbox = new(arrived[false]);
            IsRecovering = false;
        }
    }

    private bool TryPass(HostChannel channel, PeerMessage message)
    {
        var (client, node, _) = channel.Client;
        switch (message)
        {
            case ClaimDeliveries claim:
                return TryRestore([Validate(channel, claim)], isComplete: true);
            case ChannelEnded when channel.IsLost && services.Context.ServicesVersion >= 1 && enrolled.Contains(client) && node >= 0:
                target.Suspend(channel);
                recalls.Add(new(services, mailbox, new(queue, client), node, channel));
                return true;
            case ChannelEnded:
                Release(channel);
                return true;
            case SubscribeConsumer or GetMessages or ReceiveDeferred:
                Enroll(channel);
                break;
        }

        target.Accept(channel, message);
        return true;
    }

    private bool IsOnTime(ClaimDeliveries claim) => enrolled.Contains(claim.Client) || (IsRecovering && awaitsAll);

    private void Enroll(HostChannel channel)
    {
        enrolled.Add(channel.Client.Id);
        progress?.AddClient(channel.Client.Id, channel.Client.Node);
    }

    /// <summary>Ends the wait of later leaders for a client that has no consumers or messages.</summary>
    public void Dismiss(Guid client)
    {
        enrolled.Remove(client);
        progress?.RemoveClient(client);
    }

    private ClientClaim Validate(HostChannel channel, ClaimDeliveries claim)
    {
        if (claim.Position is { } known && log?.PositionAt(0) is { } own
            && known.TopicId == own.TopicId && known.LeaderEpoch > own.LeaderEpoch)
        {
            throw new IOException($"node {claim.Node} has already used the leader of epoch {known.LeaderEpoch}");
        }

        var end = log is null ? long.MaxValue : claim.Position is { } position ? log.Validate(position with { Offset = log.EndOffset }) : 0;
        return new(channel, claim, IsOnTime(claim), new(log?.PositionAt(0), [.. claim.Offsets.Where(offset => offset >= end)], []));
    }

    private bool TryRestore(List<ClientClaim> claims, bool isComplete)
    {
        var end = claims.SelectMany(static claim => claim.Request.Offsets.Except(claim.Result.Lost)).DefaultIfEmpty(-1).Max() + 1;
        if (!target.Prepare(end))
        {
            return false;
        }

        // A late client may lose its messages only once every later leader will know that it was late.
        if (end > 0 && claims is [{ IsOnTime: false }] && progress?.TryConfirm() == false)
        {
            return false;
        }

        target.Restore(claims, isComplete);
        foreach (var (channel, request, _, result) in claims)
        {
            if (request is { Holders: [], Locks: [] })
            {
                Dismiss(request.Client);
            }
            else
            {
                Enroll(channel);
            }

            channel.Reply(request, new() { Claim = result });
        }

        return true;
    }

    private void Release(HostChannel channel)
    {
        Invariant.Check(!IsRecovering && !channel.IsSuperseded);
        target.Release(channel);
        latest.Remove(channel.Client.Id);
        Dismiss(channel.Client.Id);
    }
}
