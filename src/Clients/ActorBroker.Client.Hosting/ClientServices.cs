using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Client.Hosting;

/// <summary>Registers clients as services.</summary>
public static class ClientServices
{
    /// <summary>
    /// Adds <see cref="KafkaProducer"/>, <see cref="KafkaAdmin"/> and <see cref="KafkaClients"/> for one cluster, each made when it is first asked for.
    /// They are closed with the service provider, which has to be disposed asynchronously, as hosts do.
    /// </summary>
    /// <param name="properties">Settings under the names of Kafka's clients (<see cref="ClientPropertyNames"/>).</param>
    /// <param name="key">Of these services, where a program has several clusters; null for services without a key.</param>
    public static IServiceCollection AddActorBrokerClient(this IServiceCollection services, IEnumerable<KeyValuePair<string, string>> properties, object? key = null)
    {
        KeyValuePair<string, string>[] settings = [.. properties];
        services.Add(Singleton(key, provider => new KafkaClients(settings, provider.GetService<ILoggerFactory>())));
        services.Add(Singleton(key, provider => Clients(provider, key).CreateProducer()));
        services.Add(Singleton(key, provider => Clients(provider, key).CreateAdmin()));
        return services;
    }

    /// <summary>The same with a section of the program's configuration, as <c>"Kafka": { "bootstrap.servers": "broker:9092" }</c>.</summary>
    /// <param name="key">Of these services, where a program has several clusters; null for services without a key.</param>
    public static IServiceCollection AddActorBrokerClient(this IServiceCollection services, IConfiguration section, object? key = null) =>
        services.AddActorBrokerClient(section.GetChildren().Where(static one => one.Value is not null).Select(static one => KeyValuePair.Create(one.Key, one.Value!)), key);

    /// <summary>Has the host read topics as a member of a group, and give each record to a handler. May be called several times.</summary>
    /// <param name="group">The group's id.</param>
    /// <param name="key">Of the cluster that was added with the same key.</param>
    public static IServiceCollection AddActorBrokerConsumer<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] THandler>(
        this IServiceCollection services, string group, IReadOnlyCollection<string> topics, object? key = null)
        where THandler : class, IRecordHandler
    {
        services.TryAddScoped<THandler>();
        return services.AddSingleton<IHostedService>(provider => new ConsumerService<THandler>(
            Clients(provider, key), group, topics, provider.GetRequiredService<IServiceScopeFactory>(), provider.GetRequiredService<ILogger<ConsumerService<THandler>>>()));
    }

    /// <summary>Adds a check that a node of the cluster answers.</summary>
    /// <param name="key">Of the cluster that was added with the same key.</param>
    /// <param name="timeout">Null for five seconds.</param>
    public static IHealthChecksBuilder AddActorBroker(this IHealthChecksBuilder checks, string name = "kafka", object? key = null, TimeSpan? timeout = null) =>
        checks.Add(new HealthCheckRegistration(name, provider => new ClusterHealthCheck(Get<KafkaAdmin>(provider, key)), failureStatus: null, tags: null, CheckTimeout(timeout)));

    /// <summary>Timers reject very long durations, which are infinite in practice.</summary>
    private static TimeSpan CheckTimeout(TimeSpan? timeout) =>
        timeout?.TotalMilliseconds > int.MaxValue ? Timeout.InfiniteTimeSpan : timeout ?? TimeSpan.FromSeconds(5);

    private static KafkaClients Clients(IServiceProvider provider, object? key) => Get<KafkaClients>(provider, key);

    private static T Get<T>(IServiceProvider provider, object? key)
        where T : notnull => key is null ? provider.GetRequiredService<T>() : provider.GetRequiredKeyedService<T>(key);

    private static ServiceDescriptor Singleton<T>(object? key, Func<IServiceProvider, T> make)
        where T : class => key is null ? ServiceDescriptor.Singleton(make) : ServiceDescriptor.KeyedSingleton(key, (provider, _) => make(provider));
}
