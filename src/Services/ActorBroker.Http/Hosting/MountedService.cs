using ActorBroker.Services.Runtime.Hosting;

namespace ActorBroker.Http.Hosting;

/// <summary>A supervised service, as the HTTP host serves it.</summary>
internal sealed class MountedService(ServiceMount mount, ServiceSupervisor supervisor)
{
    private readonly Lock gate = new();
    private volatile HttpInstance? current;

    public ServiceMount Mount => mount;

    /// <inheritdoc cref="ServiceSupervisor.Current"/>
    public ServiceInstance? Current => supervisor.Current;

    /// <summary>Gets the number of responses, indexed by the first digit of the status code.</summary>
    public long[] Responses { get; } = new long[10];

    /// <inheritdoc cref="ServiceSupervisor.Load"/>
    public HttpInstance? Load()
    {
        if (supervisor.Load() != current?.Instance)
        {
            lock (gate)
            {
                if (supervisor.Current is { } latest && latest != current?.Instance)
                {
                    current = new HttpInstance(
                        latest, latest.Own(new ServiceRouter(mount.Name, ((IHttpService)latest.Service).Routes, !mount.IsExclusive)),
                        latest.Own(new CallerPool(latest.Context, supervisor.CloseAsync)));
                }
            }
        }

        return current;
    }

    /// <inheritdoc cref="ServiceSupervisor.Activate"/>
    public void Activate() => supervisor.Activate();

    public ServiceException Unavailable() => supervisor.Unavailable();
}

/// <summary>An instance of a service, with its routes and the callers of its requests.</summary>
internal sealed record HttpInstance(ServiceInstance Instance, ServiceRouter Router, CallerPool Callers)
{
    public IHttpService Service { get; } = (IHttpService)Instance.Service;

    public TaskCompletionSource Started => Instance.Started;

    public CancellationToken Stopping => Instance.Stopping;
}
