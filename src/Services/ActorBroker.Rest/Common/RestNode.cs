using ActorBroker.Http;
using ActorBroker.Model.Budgets;
using ActorBroker.Model.Options;
using ActorBroker.Services.Runtime;

namespace ActorBroker.Rest.Common;

/// <summary>The state that all routes share. The routes exist before the service starts, so the context is set later.</summary>
internal sealed class RestNode
{
    public const string ClientId = "actorbroker-rest";

    /// <summary>A client with its connections to the coordinator and a leader.</summary>
    private const int IdleConsumerBytes = 192 << 10;

    private readonly Func<Caller, CallerClients> createClients;
    private int consumers;

    public RestNode() => createClients = caller => new CallerClients(caller, Context.Options, Time);

    public ServiceContext Context { get; set; } = null!;

    public RestOptions Options => Context.Options.Rest;

    public TimeProvider Time => Context.Time;

    public int MaxJsonDepth => Context.Options.Http.MaxJsonDepth;

    public CallerClients ClientsOf(ServiceRequest request) => request.Caller.Shared(createClients);

    /// <summary>Rejects a v3 request for another cluster.</summary>
    public void CheckCluster(ServiceRequest request)
    {
        if (request.Route("cluster") is var id && id != Context.ClusterId)
        {
            throw RestErrors.Create(404, $"Cluster {id} cannot be found. This cluster's id is {Context.ClusterId}.");
        }
    }

    /// <summary>Returns how far a consumer may fetch ahead, so that a few hundred fit in the node's memory.</summary>
    public int GetFetchBytes() => (int)Math.Min(Options.MaxResponseBytes, Math.Max(1 << 20, Context.Memory.SharedBytes / 4096));

    /// <summary>Counts a consumer against the node's limit until the result is disposed.</summary>
    public IDisposable ReserveConsumer()
    {
        if (Interlocked.Increment(ref consumers) > Options.MaxConsumers)
        {
            Interlocked.Decrement(ref consumers);
            throw RestErrors.Create(429, $"The node has {Options.MaxConsumers} HTTP consumers already (rest.max-consumers).");
        }

        return new Reservation(this);
    }

    /// <summary>Returns the holder of the records that a user's consumers have fetched ahead.</summary>
    public MemoryHolder BuffersOf(Caller user) => Context.Memory.AccountOf(user.Principal)[MemoryUse.Deliveries];

    /// <summary>Also leases the memory of an idle consumer.</summary>
    public IDisposable ReserveConsumer(Caller user)
    {
        var reservation = (Reservation)ReserveConsumer();
        try
        {
            reservation.Memory = Context.Memory.Lease(user.Principal, MemoryUse.Connections);
            reservation.Memory.Demand(IdleConsumerBytes);
            return reservation;
        }
        catch (ServiceException)
        {
            reservation.Dispose();
            throw;
        }
    }

    private sealed class Reservation(RestNode node) : IDisposable
    {
        public MemoryLease? Memory { get; set; }

        public void Dispose()
        {
            Memory?.Dispose();
            Interlocked.Decrement(ref node.consumers);
        }
    }
}
