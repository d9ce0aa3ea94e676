using ActorBroker.Engine;
using Akka.Actor;

namespace ActorBroker.Node.Workers;

/// <summary>The sharded entity of one unit. The unit runs on the thread pool for as long as this actor lives.</summary>
internal sealed class WorkUnitActor : HandlerActor
{
    private readonly ShardedWork work;
    private readonly string unit;

    public WorkUnitActor(ShardedWork work, string unit)
    {
        (this.work, this.unit) = (work, unit);
        Receive<HandOver>(_ => work.ReleaseAsync(unit).PipeTo(Self, success: static () => PoisonPill.Instance));
    }

    /// <summary>Stops the unit and then the entity, after which sharding starts it on another node.</summary>
    public sealed record HandOver;

    protected override void PreStart() => work.Host(unit);

    protected override void PostStop() => _ = work.ReleaseAsync(unit);
}
