using System.Diagnostics.Metrics;
using ActorBroker.Http.Connections;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using ActorBroker.Services.Runtime.Hosting;
using ActorBroker.Services.Runtime.Listeners;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Options;

namespace ActorBroker.Http.Hosting;

/// <summary>One Kestrel server for all HTTP services and ports of a node. The node accepts the connections.</summary>
internal sealed class HttpHost : IAsyncDisposable
{
    private const int ConnectionBytes = 20 << 10;

    private static readonly TimeSpan DataRateGracePeriod = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(2);

    private readonly ServiceHost host;
    private readonly MountedService[] services;
    private readonly HandedSockets sockets;
    private readonly HttpPipeline pipeline;
    private readonly KestrelServer server;

    private HttpHost(ServiceHost host, IEnumerable<ServiceMount> mounts)
    {
        this.host = host;
        services = [.. mounts.Select(mount => new MountedService(mount, host[mount.Name]))];
        sockets = new HandedSockets(host.Node.Time);
        pipeline = new HttpPipeline(host, services);
        Listener = new ServiceListener(pipeline.Options.MaxConnections, AdmitAsync, host.Logger);
        server = new KestrelServer(Options.Create(Configure(pipeline.Options)), sockets, host.Loggers);
        DeclareMetrics(host.Meter);
    }

    /// <summary>Gets the listener that takes the connections of all HTTP ports.</summary>
    public ServiceListener Listener { get; }

    public static async Task<HttpHost> StartAsync(ServiceHost services, IEnumerable<ServiceMount> mounts)
    {
        var http = new HttpHost(services, mounts);
        await http.server.StartAsync(http.pipeline, CancellationToken.None).ConfigureAwait(false);
        return http;
    }

    /// <summary>Takes ownership of a channel from another node.</summary>
    public void Serve(Stream channel) => sockets.Hand(channel);

    /// <summary>Serves a connection that another protocol's listener has accepted and counts. It completes when that is closed.</summary>
    public Task ServeAsync(AcceptedConnection accepted) => sockets.ServeAsync(accepted);

    /// <inheritdoc cref="IServiceDirectory.CallAsync"/>
    public Task<(int Status, byte[] Body)> CallAsync(string service, int nodeId, ServiceCall call, CancellationToken cancellation) =>
        pipeline.Forwarder.CallAsync(services.First(one => one.Mount.Name == service).Mount.Prefix, nodeId, call, cancellation);

    /// <summary>Stops the server, and the services while it drains.</summary>
    public async ValueTask DisposeAsync()
    {
        using var drain = host.Node.Time.Timeout(DrainTimeout);
        var stopped = server.StopAsync(drain.Token);

        // Short requests finish first. Streams and long polls end when their service stops.
        await stopped.WaitAsync(DrainTimeout / 4, host.Node.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.WhenAll(host.DisposeAsync().AsTask(), stopped).ConfigureAwait(false);
        server.Dispose();
        pipeline.Dispose();
    }

    private KestrelServerOptions Configure(HttpOptions options)
    {
        var settings = new KestrelServerOptions { AddServerHeader = false, ApplicationServices = new NoServices() };
        var limits = settings.Limits;
        limits.MaxRequestBodySize = options.MaxBodyBytes;
        limits.MaxRequestLineSize = limits.MaxRequestHeadersTotalSize = limits.Http2.MaxRequestHeaderFieldSize = options.MaxHeaderBytes;
        limits.MaxRequestHeaderCount = options.MaxHeaderBytes / 32;
        limits.RequestHeadersTimeout = TimeSpan.FromMilliseconds(options.HeaderTimeoutMs);
        limits.KeepAliveTimeout = TimeSpan.FromMilliseconds(options.IdleTimeoutMs);
        limits.MinRequestBodyDataRate = limits.MinResponseDataRate =
            options.MinDataRate > 0 ? new MinDataRate(options.MinDataRate, DataRateGracePeriod) : null;
        var versions = new HttpVersionSelector(options, host.Node.Time);
        foreach (var version in (HttpProtocols[])[HttpProtocols.Http1, HttpProtocols.Http2])
        {
            settings.Listen(sockets.EndPoint, listen =>
            {
                listen.Protocols = version;
                ((IConnectionBuilder)listen).Use(next => versions.Register(version, next));
            });
        }

        return settings;
    }

    private void DeclareMetrics(Meter meter)
    {
        meter.CreateObservableGauge("actorbroker.http.connections", () => Listener.Open, description: "Open HTTP connections");
        meter.CreateObservableGauge(
            "actorbroker.http.buffered.bytes", () => pipeline.Limits.BufferedBytes, description: "Size of the request bodies in progress");
        meter.CreateObservableCounter(
            "actorbroker.http.responses",
            () => from service in services
                  from digit in Enumerable.Range(2, 4)
                  let tag = ServiceHost.TagOf(service.Mount.Name)
                  select new Measurement<long>(Volatile.Read(ref service.Responses[digit]), tag, new("status", $"{digit}xx")),
            description: "HTTP responses, by service and status class");
    }

    private sealed class NoServices : IServiceProvider
    {
        public object? GetService(Type serviceType) => null;
    }

    private Task AdmitAsync(AcceptedConnection accepted) => sockets.ServeAsync(
        accepted.Users.Lease(host.Node, accepted, ConnectionBytes) is { } shortage
            ? accepted with { IsOverLimit = true, Shortage = shortage }
            : accepted);
}
