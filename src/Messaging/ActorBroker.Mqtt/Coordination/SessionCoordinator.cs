using ActorBroker.Mqtt.Core;
using ActorBroker.Mqtt.Logs;
using ActorBroker.Mqtt.State;
using ActorBroker.Mqtt.Wire;

namespace ActorBroker.Mqtt.Coordination;

/// <summary>Keeps the cluster's sessions while this node leads the session topic. See docs/internals/mqtt.md.</summary>
internal sealed class SessionCoordinator
{
    private const int CatchUpMs = 3000;
    private const int StuckMs = 10_000;

    private readonly EngineContext context;
    private readonly IStateLog log;
    private readonly CoordinatorParts parts;
    private readonly SubscriptionIndex index;
    private readonly WillPublisher wills;
    private readonly SessionClaims claims;
    private readonly StreamMarks marks;
    private readonly MessageKeeper keeper;

    /// <summary>The requests that wait for the coordinator to be ready; null once it is.</summary>
    private List<Action>? early = [];
    private StreamRegistry? registry;
    private bool isSweeping;

    public SessionCoordinator(EngineContext context, IMqttCluster cluster, MessageStore store, IStateLog log)
    {
        (this.context, this.log, parts) = (context, log, new(context, store, new(context, log), new(context, cluster)));
        (index, wills) = (new(parts), new(parts));
        Sessions = new(parts, index, wills);
        claims = new(parts, Sessions, index, wills);
        marks = new(parts);
        keeper = new(parts, index, Sessions);
        Writer.Completing = marks.Save;
    }

    public ClusterSessions Sessions { get; }

    public IEnumerable<SharedGroup> Groups => index.Groups;

    public bool IsReady => early is null && !Writer.IsStopped;

    /// <inheritdoc cref="StateWriter.Failure"/>
    public Exception? Failure => Writer.Failure;

    public long CopiedBytes => parts.Copies.Bytes;

    public int PendingWills => wills.Count;

    public IEnumerable<string> Problems => (registry?.Problems ?? []).Concat(keeper.Problems).Concat(
        context.UptimeMs - Writer.WritingSinceMs >= StuckMs
        ? [$"clients cannot connect, because {context.Options.SessionTopic} accepts no writes; check its in-sync replicas"]
        : []);

    private StateWriter Writer => parts.Writer;

    /// <summary>Completes when this node is not the leader any more, or after a failure.</summary>
    public async Task RunAsync()
    {
        try
        {
            var startedMs = context.UptimeMs;
            Writer.Run(StartAsync(await log.LoadAsync()));
            MqttTrace.Coordinating(context.Logger, Sessions.Count, context.UptimeMs - startedMs);
            await Writer.RunAsync();
        }
        catch (IOException error)
        {
            MqttTrace.Resigned(context.Logger, context.Options.SessionTopic, error.Message);
        }
        catch (Exception error) when (error is not OperationCanceledException)
        {
            Writer.Fail(error);
        }
        finally
        {
            Writer.Stop();
            Sessions.Memory.Release();
            parts.Links.Open.ToList().ForEach(static link => link.Close());
        }
    }

    /// <summary>Returns the receiver of a node's further messages.</summary>
    public Action<NodeMessage> Accept(INodeChannel channel, NodeHello hello)
    {
        var link = new NodeLink(channel, hello);
        parts.Links.Add(link);
        registry?.Refresh();
        if (registry?.Streams is { } streams)
        {
            channel.Send(new StreamList(streams));
        }

        Decide(() => claims.Greet(link, hello));
        return message => Receive(link, message);
    }

    public void Apply(int stream, LogBlock block)
    {
        try
        {
            // The tail reads no copies. The index catches up with them instead.
            if (!block.HasGaps || index.PositionOf(stream) >= parts.Copies.EndOf(stream))
            {
                index.Apply(stream, block);
            }
        }
        catch (Exception error)
        {
            Writer.Fail(error);
        }
    }

    /// <summary>Ends a session for an operator, and reports whether it existed.</summary>
    public void Delete(string clientId, Action<bool> done) => Decide(() =>
    {
        var session = Sessions.Find(clientId);
        if (session is not null)
        {
            claims.Delete(session, ReasonCode.AdministrativeAction, "an operator has ended the session");
        }

        Writer.OnceStored(() => done(session is not null));
    });

    public void Tick()
    {
        parts.Links.CloseUnresponsive();
        index.CatchUp();
        if (!IsReady)
        {
            return;
        }

        claims.Tick();
        if (!isSweeping)
        {
            isSweeping = true;
            Writer.Decide(Sweep);
        }
    }

    private async Task StartAsync(Dictionary<string, byte[]> stored)
    {
        var (topic, json) = (context.Options.SessionTopic, MqttJson.Default);
        var streams = StateChanges.Decode(
            context, topic, StateKeys.Streams, stored.GetValueOrDefault(StateKeys.Streams), json.LogStreamArray,
            static all => all.Index().All(static one => one.Item is { Topic: not null } && one.Item.Number == one.Index)) ?? [];
        var indexed = StateChanges.Decode(
            context, topic, StateKeys.Indexed, stored.GetValueOrDefault(StateKeys.Indexed), json.Int64Array, static _ => true);
        marks.Add(StateChanges.Decode(
            context, topic, StateKeys.Marks, stored.GetValueOrDefault(StateKeys.Marks), json.StreamMarkArray,
            static all => Array.TrueForAll(all, static mark => mark is not null))?.Where(mark => mark.Stream < streams.Length) ?? []);
        parts.Copies.Load(stored);
        index.Follow(streams, indexed);
        Sessions.Load(stored);
        var ready = EngineContext.NewSignal();
        wills.Load(stored, ready.Task);
        stored.Clear();
        Writer.Run((registry = new(parts, index, Sessions, marks, streams, FindUsedOffsets(streams.Length))).RunAsync());
        Writer.Run(index.StoreCheckpointsAsync());
        await context.UntilAsync(() => registry.Streams is not null || Writer.IsStopped);

        // Otherwise, each returning session would have to search the records since the last checkpoint.
        index.CatchUp();
        await context.UntilAsync(() => index.IsCurrent || Writer.IsStopped, CatchUpMs);
        early!.ForEach(Writer.Decide);
        early = null;
        ready.SetResult();
        await keeper.RunAsync();
    }

    private long[] FindUsedOffsets(int streams)
    {
        var used = new long[streams];
        var all = Sessions.All.SelectMany(session =>
            (session.Stored.Subscriptions ?? []).Select(static one => one.Since).Append(index.EndsOf(session)));
        foreach (var offsets in all.Concat(Groups.Select(static group => group.Next)))
        {
            for (var stream = 0; stream < Math.Min(streams, offsets?.Length ?? 0); stream++)
            {
                used[stream] = Math.Max(used[stream], offsets![stream]);
            }
        }

        return used;
    }

    private void Decide(Action decision)
    {
        if (early is null)
        {
            Writer.Decide(decision);
        }
        else
        {
            early.Add(decision);
        }
    }

    private void Receive(NodeLink link, NodeMessage message)
    {
        link.HeardMs = link.IsClosed ? link.HeardMs : context.UptimeMs;
        switch (message)
        {
            case LinkPing ping:
                marks.Add(ping.Diverged ?? []);
                link.Channel.Send(message);
                break;
            case ClaimSession claim:
                var connectedMs = context.NowMs - claim.AgeMs;
                Decide(() => claims.Claim(link, claim, connectedMs));
                break;
            case UpdateSession update:
                Decide(() => claims.Update(link, update));
                break;
            case WaitingReport report:
                link.Waiting = report;
                if (IsReady)
                {
                    link.Channel.Send(new CopiedOffsets(parts.Copies.StoredEnds));
                }

                break;
            case LocateCopy request:
                // The coordinator's own index reads copies before it is ready.
                Writer.Decide(() => Writer.Reply(link.Channel, new CopyLocated(request.Connection, parts.Copies.Locate(request.At))));
                break;
            case UnknownMessage unknown:
                link.Channel.Send(new ClaimRefused(unknown.Connection, (byte)ReasonCode.ImplementationSpecificError, unknown.Reason));
                break;
            default:
                link.Close();
                break;
        }
    }

    private void Sweep()
    {
        foreach (var (node, run) in Sessions.Runs.Where(one => parts.Links.IsLost(one.Node, one.Run)).ToList())
        {
            var lost = Sessions.HeldBy(node, run);
            MqttTrace.NodeLost(context.Logger, node, lost.Count);
            lost.ForEach(session => claims.ReleaseLater(session, null));
        }

        Writer.Decide(ExpireNext);
    }

    /// <summary>Each session has a decision of its own, so that a batch stays small.</summary>
    private void ExpireNext()
    {
        if (isSweeping = Sessions.HasDue)
        {
            Sessions.ExpireNext();
            Writer.Decide(ExpireNext);
        }
    }
}
