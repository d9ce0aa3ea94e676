using ActorBroker.Coordination;
using ActorBroker.Engine;
using ActorBroker.Metadata;
using ActorBroker.Model;
using Akka.Actor;

namespace ActorBroker.Coordinators;

/// <summary>
/// Follows the cluster image: starts a coordinator for each partition of an internal topic that this node leads, lets it resign when the
/// partition moves, tells all of them of deleted topics, and sweeps.
/// Supervision: a coordinator that fails is restarted and loads its partition again.
/// </summary>
internal sealed class CoordinatorManagerActor<TRecord, TReply>(PartitionCoordinators<TRecord, TReply> coordinators) : UntypedActor
    where TRecord : class
    where TReply : class
{
    private readonly Dictionary<int, IActorRef> started = [];
    private readonly Dictionary<int, LeaderEpoch> led = [];
    private ClusterImage image = ClusterImage.Empty;
    private ICancelable? sweeps;

    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(_ => Directive.Restart);

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(MetadataChanged));
        sweeps = coordinators.Clocks.Policy.TellEvery(Context, coordinators.SweepInterval, new CoordinatorEvent.Sweep());
        Follow(coordinators.Cluster.Image);
    }

    protected override void PostStop()
    {
        sweeps?.Cancel();
        Context.System.EventStream.Unsubscribe(Self);
        foreach (var partition in started.Keys)
        {
            coordinators.Unregister(partition);
        }
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case MetadataChanged changed:
                OnChanged(changed);
                break;
            case CoordinatorEvent.Sweep sweep when coordinators.Clocks.MayExpire:
                TellAll(sweep);
                break;
            case CoordinatorEvent.Sweep:
                break; // A wrong clock would expire offsets and transactional ids that are in use.
            default:
                Unhandled(message);
                break;
        }
    }

    private void OnChanged(MetadataChanged changed)
    {
        HashSet<string>? deleted = null;
        HashSet<string>? renamed = null;
        foreach (var change in changed.Events)
        {
            if (change is TopicDeleted topic && image.FindTopic(topic.Id) is { } gone)
            {
                (deleted ??= []).Add(gone.Name);
            }
            else if (change is TopicRenamed rename && image.FindTopic(rename.Id) is { } before)
            {
                (renamed ??= []).Add(before.Name);
            }
        }

        Follow(changed.Image);
        if (renamed is not null)
        {
            TellAll(new CoordinatorEvent.TopicsRenamed(renamed));
        }

        if (deleted is not null)
        {
            TellAll(new CoordinatorEvent.TopicsDeleted(deleted));
        }
    }

    private void Follow(ClusterImage image)
    {
        var before = this.image.FindTopic(coordinators.Topic);
        var after = image.FindTopic(coordinators.Topic);
        this.image = image;
        if (ReferenceEquals(before, after))
        {
            return;
        }

        if (before is not null && before.Id != after?.Id)
        {
            // The topic was deleted, and perhaps made again: its ids are gone with it.
            ResignFrom([.. led.Keys]);
        }

        var leads = after?.Partitions.Where(partition => partition.Leader == coordinators.Self)
            .ToDictionary(partition => partition.Index, partition => partition.LeaderEpoch) ?? [];
        ResignFrom([.. led.Keys.Where(partition => !leads.ContainsKey(partition))]);
        foreach (var (partition, epoch) in leads)
        {
            if (!led.TryGetValue(partition, out var known) || known != epoch)
            {
                led[partition] = epoch;
                Lead(partition, epoch);
            }
        }
    }

    private void ResignFrom(List<int> partitions)
    {
        foreach (var partition in partitions)
        {
            led.Remove(partition);
            started[partition].Tell(new ResignPartition(), Self);
        }
    }

    private void Lead(int partition, LeaderEpoch epoch)
    {
        if (started.TryGetValue(partition, out var coordinator))
        {
            coordinator.Tell(new LeadPartition(epoch), Self);
            return;
        }

        coordinator = Context.ActorOf(coordinators.CoordinatorOf(partition), $"partition-{partition}");
        coordinator.Tell(new LeadPartition(epoch), Self);
        started.Add(partition, coordinator);
        coordinators.Register(partition, coordinator);
    }

    private void TellAll(CoordinatorEvent happened)
    {
        foreach (var partition in led.Keys)
        {
            started[partition].Tell(happened, Self);
        }
    }
}
