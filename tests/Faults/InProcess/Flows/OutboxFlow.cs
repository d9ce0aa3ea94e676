using ActorBroker.Client.Hosting;
using ActorBroker.Client.Outbox;
using ActorBroker.FaultHarness;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace ActorBroker.Guarantees.Flows;

/// <summary>A record counts as acknowledged once the relay has deleted its row.</summary>
internal sealed class OutboxFlow() : Flow("outbox", "EF Core outbox", FlowRoles.Writer)
{
    public static readonly TimeSpan LeaseTimeout = TimeSpan.FromSeconds(2);

    private const string SlowRound = "Kafka or the database has not responded within the lease's timeout.";

    protected override Promise Promise => InOrder;

    protected override async Task CreateAsync(CancellationToken cancellation)
    {
        await using var database = new Store(Scene.PathOf(Name));
        await database.Database.EnsureCreatedAsync(cancellation);
    }

    protected override async Task WriteAsync(string body, CancellationToken cancellation)
    {
        await using var database = new Store(Scene.PathOf(Name));
        database.AddToOutbox(new(Name, "key", body) { Partition = Partition });
        await database.SaveChangesAsync(cancellation);
        var health = (await UseAsync(StartRelayAsync, StopRelayAsync)).GetRequiredService<HealthCheckService>();
        while (await database.Set<OutboxMessage>().AnyAsync(cancellation))
        {
            // A slow round is still in progress, and gets the timeout of any other write. A restarted relay would need even longer.
            var report = (await health.CheckHealthAsync(cancellation)).Entries.Values.Single();
            if (report is { Status: not HealthStatus.Healthy, Description: not SlowRound })
            {
                throw new IOException(report.Description);
            }

            await Task.Delay(Backoff, cancellation);
        }
    }

    private static async Task StopRelayAsync(ServiceProvider provider)
    {
        await Task.WhenAll(provider.GetServices<IHostedService>().Select(service => service.StopAsync(default)));
        await provider.DisposeAsync();
    }

    private async Task<ServiceProvider> StartRelayAsync()
    {
        var services = new ServiceCollection().AddLogging().AddScoped(_ => new Store(Scene.PathOf(Name)));
        services.AddActorBrokerClient(new Dictionary<string, string> { ["bootstrap.servers"] = Site.Kafka.BootstrapServers });
        services.AddHealthChecks().AddActorBrokerOutbox<Store>();
        services.AddActorBrokerOutbox<Store>(options =>
        {
            options.PollInterval = Backoff * 2;
            options.LeaseTimeout = LeaseTimeout;
        });
        var provider = services.BuildServiceProvider();
        await Task.WhenAll(provider.GetServices<IHostedService>().Select(service => service.StartAsync(default)));
        return provider;
    }

    private sealed class Store(string path) : DbContext
    {
        protected override void OnConfiguring(DbContextOptionsBuilder optionsBuilder) => optionsBuilder.UseSqlite($"Data Source={path}");

        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddActorBrokerOutbox();
    }
}
