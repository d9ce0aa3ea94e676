using System.Reflection;
using ActorBroker.Model.Services;
using ActorBroker.Queues.Hosting;

namespace ActorBroker.Amqp.Tests.Protocol;

public sealed class StreamTakeoverTests
{
    [Fact]
    public async Task A_new_leader_opens_a_stream_with_all_confirmed_messages()
    {
        await using var cluster = await AmqpCluster.StartAsync();
        await using var connection = await cluster.ConnectAsync();
        var channel = await connection.ConfirmingAsync();
        var name = await channel.DurableAsync(("x-queue-type", "stream"));
        await channel.FillAsync(name, 5);
        var service = cluster.QueuesOf();
        var stream = service.Topology.State.Queues[new("/", name)];
        var log = DispatchProxy.Create<ILeaderLog, LaggingLog>();
        ((LaggingLog)log).Log = ((IQueueGateway)service.Context.Node.Gateway!).OpenLog(stream.Topic!);

        var host = new QueueHost(service.Shared, stream, log, Queues.ActiveQueues.LoadAsync);

        await Eventually.Holds(() => host.Stats is not null);
        Assert.Equal(5, host.Stats!.Ready);
        host.Stop("the test has ended");
        await host.Closed;
    }

    /// <summary>Holds back the high watermark until the host waits for it. After a real failover, it lags for one round trip.</summary>
    public class LaggingLog : DispatchProxy
    {
        private bool hasCaughtUp;

        internal ILeaderLog? Log { get; set; }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            ArgumentNullException.ThrowIfNull(targetMethod);
            hasCaughtUp |= targetMethod.Name == nameof(ILeaderLog.CatchUpAsync);
            return targetMethod.Name == $"get_{nameof(ILeaderLog.StableOffset)}" && !hasCaughtUp ? 0L : targetMethod.Invoke(Log, args);
        }
    }
}
