using System.Runtime.CompilerServices;
using ActorBroker.Metadata;
using ActorBroker.Mirroring;
using ActorBroker.Mirroring.Hosting;
using ActorBroker.Mirroring.Restoring;
using ActorBroker.Model;
using ActorBroker.Model.Services;
using ActorBroker.Protocol;
using ActorBroker.Server.Handlers;
using ActorBroker.Server.Network;
using ActorBroker.Server.Transactions;

namespace ActorBroker.Node;

/// <summary>Starts mirroring when it is first needed. Until then, neither its assembly nor the client is loaded.</summary>
internal sealed class NodeMirroring(NodeParts node, INodeGateway gateway, NodeEnvironment environment) : IAsyncDisposable
{
    private readonly Lock gate = new();
    private IAsyncDisposable? host;
    private bool isDisposed;
    private bool hasSeenLink;

    /// <summary>Gets the host, and starts it if necessary.</summary>
    /// <exception cref="ObjectDisposedException">The node is stopping.</exception>
    public MirroringHost Host => (MirroringHost?)EnsureStarted() ?? throw new ObjectDisposedException(nameof(NodeMirroring));

    /// <summary>Starts the host as soon as the cluster has a link, or a restored topic to seal.</summary>
    public void FollowLinks() => node.Broker.Cluster.Follow(() =>
    {
        var image = node.Broker.Cluster.Image;
        if (!hasSeenLink && (!image.ClusterLinks.IsEmpty || image.Mirrors.Values.Any(static mirror => mirror.IsReadOnly)))
        {
            hasSeenLink = true;
            ThreadPool.QueueUserWorkItem(_ => EnsureStarted());
        }
    });

    /// <summary>Creates the handlers of the private APIs for links and backups.</summary>
    public IApiHandler[] CreateHandlers(CommitGate commits) =>
    [
        new ClusterLinksHandler(node.Broker, RunAsync), new BackupControlHandler(node.Broker, commits, RestoreAsync),
        new RestoreBatchesHandler(node.Broker),
    ];

    public ValueTask DisposeAsync()
    {
        lock (gate)
        {
            (var running, host, isDisposed) = (host, null, true);
            return running?.DisposeAsync() ?? ValueTask.CompletedTask;
        }
    }

    private async Task<ClusterLinksResponse> RunAsync(
        ClusterLinksRequest request, CallerIdentity caller, Func<AclOperation, string, bool> allowsOnTopic)
    {
        try
        {
            return await Host.Admin.HandleAsync(request, caller, allowsOnTopic).ConfigureAwait(false);
        }
        catch (Exception error) when (error is OperationCanceledException or ObjectDisposedException && Volatile.Read(ref isDisposed))
        {
            return new ClusterLinksResponse { ErrorCode = ErrorCode.RequestTimedOut, ErrorMessage = "The broker is stopping." };
        }
    }

    private async Task<(ErrorCode, string?)> RestoreAsync(BackupAction action, BackupArguments arguments, CallerIdentity caller)
    {
        try
        {
            return await new RestoreTransitions(Host.Context).RunAsync(action, arguments, caller).ConfigureAwait(false);
        }
        catch (Exception error) when (error is OperationCanceledException or ObjectDisposedException && Volatile.Read(ref isDisposed))
        {
            return (ErrorCode.RequestTimedOut, "The broker is stopping.");
        }
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private IAsyncDisposable? EnsureStarted()
    {
        lock (gate)
        {
            return isDisposed ? null : host ??= new MirroringHost(BuildContext(), node.Start.Meters);
        }
    }

    private MirroringContext BuildContext() => new()
    {
        BrokerOptions = node.Start.Options,
        Cluster = node.Broker.Cluster,
        Partitions = node.Broker.Partitions,
        Gateway = gateway,
        Controller = async command =>
        {
            var answer = await node.Broker.AskController<ControllerReply>(command).ConfigureAwait(false);
            return (answer.Reply, answer.Error, answer.Message);
        },
        Services = environment.Services,
        Log = environment.Loggers.CreateLogger("ActorBroker.Mirroring"),
        Time = node.Start.Clocks.Policy as ClusterClock ?? node.Start.Time,
    };
}
