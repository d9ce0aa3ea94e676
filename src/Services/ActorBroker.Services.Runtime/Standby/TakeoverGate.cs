using ActorBroker.Client;
using ActorBroker.Services.Runtime.State;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Services.Runtime.Standby;

/// <summary>Holds a service back after a switch until it has taken over, which it does on the leader of its main state topic.</summary>
internal sealed class TakeoverGate(INodeService service, ServiceContext context, ILogger logger)
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(250);

    private readonly ServiceDormancy dormancy = context.Dormancy;

    /// <summary>Returns immediately unless a link has carried the service's state.</summary>
    public async Task PassAsync(CancellationToken stopping)
    {
        if (dormancy.StateTopics is not [var main, ..] || context.Node.FindMirror(main) is not { IsRestore: false, SealEpoch: >= 0 } mirror
            || context.FindTopic(StandbyLog.Topic) is null)
        {
            return;
        }

        while (await StandbyLog.ReadAsync(context.Self.CreateOptions(), stopping).ConfigureAwait(false) is var log
            && log.Has(mirror.LinkId) && log.FindTakeover(context.Name, mirror.Id, mirror.SealEpoch) is null)
        {
            dormancy.Awaited = mirror;
            if (!dormancy.IsDormant && context.FindTopic(main) is { } partition && partition.Leader == context.NodeId)
            {
                await TakeOverAsync(mirror, log, partition.LeaderEpoch, stopping).ConfigureAwait(false);
            }
            else
            {
                await Task.Delay(Poll, context.Time, stopping).ConfigureAwait(false);
            }
        }

        dormancy.Awaited = null;
    }

    private async Task TakeOverAsync(MirroredTopic mirror, StandbyLog log, int leaderEpoch, CancellationToken stopping)
    {
        using var leading = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        var work = RunAsync(mirror, log, leading.Token);
        while (!work.IsCompleted && context.FindTopic(mirror.Name)?.LeaderEpoch == leaderEpoch)
        {
            await work.WaitAsync(Poll, context.Time, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        // The next leader starts again.
        var options = work.IsCompleted ? ConfigureAwaitOptions.None : ConfigureAwaitOptions.SuppressThrowing;
        await leading.CancelAsync().ConfigureAwait(false);
        await work.ConfigureAwait(options);
    }

    private async Task RunAsync(MirroredTopic mirror, StandbyLog log, CancellationToken cancellation)
    {
        var mirrors = context.Node.Mirrors.Where(one => one.LinkId == mirror.LinkId).ToDictionary(static one => one.Name);
        var takeover = new Takeover(mirrors, log.CheckpointsOf(mirror.LinkId, context.Name));
        var notes = service is IStandbyService standby ? await standby.TakeOverAsync(takeover, cancellation).ConfigureAwait(false) : [];
        var record = StandbyLog.RecordOf(context.Name, new TakeoverRecord(mirror.Id, mirror.SealEpoch, [.. notes]));
        await StandbyLog.AppendAsync(context.Self.CreateOptions(), record, cancellation).ConfigureAwait(false);
        foreach (var note in notes)
        {
            ServiceTrace.TookOver(logger, context.Name, note);
        }
    }
}
