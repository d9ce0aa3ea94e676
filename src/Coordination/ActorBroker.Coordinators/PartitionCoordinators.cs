using System.Collections.Concurrent;
using ActorBroker.Coordination;
using ActorBroker.Coordination.Transactions;
using ActorBroker.Engine;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Replicas.Partitions;
using Akka.Actor;

namespace ActorBroker.Coordinators;

/// <summary>The way from request handlers to what this node coordinates of one kind. Safe for any thread.</summary>
public class PartitionCoordinators<TRecord, TReply>(
    ClusterState cluster, LocalPartitions partitions, NodeId self, CoordinatorSetup<TRecord, TReply> setup, Clocks clocks)
    where TRecord : class
    where TReply : class
{
    private readonly ConcurrentDictionary<int, IActorRef> byPartition = new();

    /// <summary>What this node coordinates.</summary>
    public CoordinatorDirectory Directory { get; } = new()
    {
        LedPartitions = () => cluster.Image.FindTopic(setup.Topic)?.Partitions
            .Where(partition => partition.Leader == self)
            .Select(static partition => (partition.Index, partition.LeaderEpoch)) ?? [],
    };

    /// <summary>The actor that starts and ends the coordinators of this node.</summary>
    public Props Manager => ActorProps.Of(() => new CoordinatorManagerActor<TRecord, TReply>(this));

    internal CoordinatorMemory Memory => setup.Memory;

    internal string Topic => setup.Topic;

    internal TimeSpan SweepInterval => setup.SweepInterval;

    internal ClusterState Cluster => cluster;

    internal NodeId Self => self;

    internal Clocks Clocks => clocks;

    /// <summary>Gets or sets the check that precedes reads of positions; null on a standalone node.</summary>
    internal LeaderConfirmation? Leaders { get; set; }

    /// <summary>The partition of the internal topic that an id belongs to; -1 while there is no such topic.</summary>
    public int PartitionOf(string id) => cluster.Image.FindTopic(setup.Topic) is { Partitions.Count: var count and > 0 }
        ? CoordinatorPartition.Of(id, count)
        : -1;

    /// <summary>The node that coordinates an id by the latest image; none while nobody does.</summary>
    public NodeId LeaderOf(string id) => cluster.Image.FindTopic(setup.Topic) is { Partitions.Count: var count and > 0 } topic
        ? topic.Partitions[CoordinatorPartition.Of(id, count)].Leader
        : NodeId.None;

    /// <summary>Passes a request on, or refuses it at once; either way it is completed exactly once.</summary>
    /// <param name="complete">Called on an actor's thread, or at once: must be short and must not throw.</param>
    public void Send<T>(string id, CoordinatorEvent.Request request, Action<T> complete)
        where T : TReply => Send(new CoordinatorCall<TReply>(id, request, reply => complete((T)Redirect(request, reply))));

    /// <summary>Asks and awaits the reply.</summary>
    public Task<T> AskAsync<T>(string id, CoordinatorEvent.Request request)
        where T : TReply
    {
        var completion = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        Send<T>(id, request, completion.SetResult);
        return completion.Task;
    }

    /// <summary>Tells all that is coordinated in one partition of an event that the partition's log has. Who does not coordinate it now learns of it from the log.</summary>
    internal void Tell(int partition, CoordinatorEvent happened)
    {
        if (byPartition.TryGetValue(partition, out var coordinator))
        {
            coordinator.Tell(happened, ActorRefs.NoSender);
        }
    }

    /// <summary>
    /// Replaces the errors on which a client retries with the same coordinator. On an isolated node the pending work never
    /// completes, and a client that is disconnected between two attempts simply reconnects.
    /// </summary>
    private TReply Redirect(CoordinatorEvent.Request request, TReply reply) =>
        reply is TransactionReply { Error: CoordinatorError.ConcurrentTransactions or CoordinatorError.CoordinatorLoadInProgress }
        && cluster.Connectivity.IsIsolated
            ? setup.Kind.Refuse(request, CoordinatorError.CoordinatorNotAvailable)
            : reply;

    private void Send(CoordinatorCall<TReply> call)
    {
        var partition = PartitionOf(call.Id);
        if (setup.Kind.Check(call.Id, call.Request) is var error && error != CoordinatorError.None)
        {
            call.Complete(setup.Kind.Refuse(call.Request, error));
        }
        else if (partition < 0)
        {
            call.Complete(setup.Kind.Refuse(call.Request, CoordinatorError.CoordinatorNotAvailable));
        }
        else if (EpochOf(partition) == LeaderEpoch.Unknown)
        {
            // Said at once: the coordinator hears of the change a moment later.
            call.Complete(setup.Kind.Refuse(call.Request, CoordinatorError.NotCoordinator));
        }
        else if (cluster.Connectivity.IsIsolated && !Directory.HasLoaded(partition))
        {
            // The load may wait for replicas that this node cannot reach.
            call.Complete(setup.Kind.Refuse(call.Request, CoordinatorError.CoordinatorNotAvailable));
        }
        else if (call.Request.ReturnsPosition && Leaders is { } leaders)
        {
            _ = DeliverWhenConfirmedAsync(leaders, partition, call);
        }
        else
        {
            Deliver(partition, call);
        }
    }

    private async Task DeliverWhenConfirmedAsync(LeaderConfirmation leaders, int partition, CoordinatorCall<TReply> call)
    {
        var leadership = await leaders.ConfirmAsync(new TopicPartition(setup.Topic, partition), EpochOf(partition)).ConfigureAwait(false);
        if (leadership == LeaderVerdict.Confirmed)
        {
            Deliver(partition, call);
        }
        else
        {
            var error = leadership == LeaderVerdict.Lost ? CoordinatorError.NotCoordinator : CoordinatorError.CoordinatorNotAvailable;
            call.Complete(setup.Kind.Refuse(call.Request, error));
        }
    }

    private void Deliver(int partition, CoordinatorCall<TReply> call)
    {
        if (byPartition.TryGetValue(partition, out var coordinator))
        {
            coordinator.Tell(call, ActorRefs.NoSender);
        }
        else
        {
            // The leadership is so new that its coordinator is still being started.
            call.Complete(setup.Kind.ReplyWhileLoading(call.Request));
        }
    }

    internal Props CoordinatorOf(int partition) => setup.WithDispatcher(ActorProps.Of(() => new CoordinatorActor<TRecord, TReply>(
        partition,
        () => EpochOf(partition),
        epoch => partitions.Find(setup.Topic, partition) is { IsServing: true } serving && serving.LeaderEpoch == epoch
            ? new PartitionCoordinatorLog(serving, epoch)
            : null,
        setup, Directory, clocks)
    {
        IsQuorumStopped = () => cluster.Connectivity.IsQuorumStopped,
    }));

    /// <summary>The epoch in which this node leads the partition by the latest image; unknown when it does not.</summary>
    private LeaderEpoch EpochOf(int partition) =>
        cluster.Image.FindTopic(setup.Topic) is { } topic && partition < topic.Partitions.Count
        && topic.Partitions[partition] is var led && led.Leader == self
            ? led.LeaderEpoch
            : LeaderEpoch.Unknown;

    internal void Register(int partition, IActorRef coordinator) => byPartition[partition] = coordinator;

    internal void Unregister(int partition) => byPartition.TryRemove(partition, out _);
}
