using System.Diagnostics.Metrics;
using System.Net.Sockets;
using ActorBroker.Http.Connections;
using ActorBroker.Model.Metrics;
using ActorBroker.Model.Options;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace ActorBroker.Http.Hosting;

/// <summary>One Kestrel server for all services and ports of a node. The node accepts the connections.</summary>
internal sealed class HttpHost : IServiceDirectory, IAsyncDisposable
{
    private static readonly TimeSpan DataRateGracePeriod = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(2);

    private readonly CancellationTokenSource stopping = new();
    private readonly ServiceSupervisor[] services;
    private readonly HandedSockets sockets;
    private readonly HttpPipeline pipeline;
    private readonly KestrelServer server;
    private readonly NodeMeters meters;

    private HttpHost(IServiceNode node, IEnumerable<ServiceMount> mounts, ILoggerFactory loggers)
    {
        var logger = loggers.CreateLogger("ActorBroker.Http");
        services = [.. mounts.Select(mount => new ServiceSupervisor(mount, node, this, loggers, stopping.Token))];
        sockets = new HandedSockets(node.Options.Http.MaxConnections, logger);
        pipeline = new HttpPipeline(node, services, logger);
        server = new KestrelServer(Options.Create(Configure(node.Options.Http, logger)), sockets, loggers);
        meters = new NodeMeters { Owner = node.Options };
        DeclareMetrics(meters.Create("ActorBroker.Http"));
    }

    public int Connections => sockets.Open;

    /// <summary>Gets one sentence for each unhealthy service.</summary>
    public IReadOnlyList<string> Problems => [.. services.Select(static service => service.Problem).OfType<string>()];

    public static async Task<HttpHost> StartAsync(IServiceNode node, IEnumerable<ServiceMount> mounts, ILoggerFactory loggers)
    {
        var host = new HttpHost(node, mounts, loggers);
        await host.server.StartAsync(host.pipeline, CancellationToken.None).ConfigureAwait(false);
        return host;
    }

    /// <summary>Takes ownership of a client's connection.</summary>
    public void Serve(Socket connection, HttpPort port) => sockets.Hand(connection, port);

    /// <summary>Takes ownership of a channel from another node.</summary>
    public void Serve(Stream channel) => sockets.Hand(channel);

    /// <summary>Starts a service without waiting for a request.</summary>
    public void Activate(string name)
    {
        var service = services.Single(service => service.Mount.Name == name);
        service.Load();
        service.Activate();
    }

    public async ValueTask<T?> GetAsync<T>(string service, CancellationToken cancellation)
        where T : class => Find(service) is { } found ? (T)await found.GetAsync(cancellation).ConfigureAwait(false) : null;

    public Task<(int Status, byte[] Body)> CallAsync(string service, int nodeId, ServiceCall call, CancellationToken cancellation) =>
        pipeline.Forwarder.CallAsync(Find(service)!.Mount.Prefix, nodeId, call, cancellation);

    public async ValueTask DisposeAsync()
    {
        using var drain = new CancellationTokenSource(DrainTimeout);
        var stopped = server.StopAsync(drain.Token);

        // Short requests finish first. Streams and long polls end when their service stops.
        await stopped.WaitAsync(DrainTimeout / 4).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await stopping.CancelAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await stopped.ConfigureAwait(false);
        await Task.WhenAll(services.Select(static service => service.Completion)).WaitAsync(ServiceSupervisor.CleanupTimeout)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        server.Dispose();
        pipeline.Dispose();
        meters.Dispose();
    }

    private ServiceSupervisor? Find(string name) => Array.Find(services, service => service.Mount.Name == name);

    private KestrelServerOptions Configure(HttpOptions options, ILogger logger)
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
        var versions = new HttpVersionSelector(options);
        foreach (var version in (HttpProtocols[])[HttpProtocols.Http1, HttpProtocols.Http2])
        {
            settings.Listen(sockets.EndPoint, listen =>
            {
                listen.Protocols = version;
                IConnectionBuilder middleware = listen;
                middleware.Use(next => connection => EncryptedConnections.ServeAsync(connection, next, logger));
                middleware.Use(next => versions.Register(version, next));
            });
        }

        return settings;
    }

    private void DeclareMetrics(Meter meter)
    {
        meter.CreateObservableGauge("actorbroker.http.connections", () => sockets.Open, description: "Open HTTP connections");
        meter.CreateObservableGauge(
            "actorbroker.http.buffered.bytes", () => pipeline.Limits.BufferedBytes, description: "Size of the request bodies in progress");
        meter.CreateObservableCounter(
            "actorbroker.http.responses",
            () => from service in services
                  from digit in Enumerable.Range(2, 4)
                  select new Measurement<long>(Volatile.Read(ref service.Responses[digit]), TagOf(service), new("status", $"{digit}xx")),
            description: "HTTP responses, by service and status class");
        meter.CreateObservableCounter(
            "actorbroker.service.failures",
            () => services.Select(static service => new Measurement<long>(service.Failures, TagOf(service))),
            description: "Failures that caused a restart, by service");

        static KeyValuePair<string, object?> TagOf(ServiceSupervisor service) => new("service", service.Mount.Name);
    }

    private sealed class NoServices : IServiceProvider
    {
        public object? GetService(Type serviceType) => null;
    }
}
