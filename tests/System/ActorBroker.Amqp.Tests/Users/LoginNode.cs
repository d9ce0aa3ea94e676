using ActorBroker.Amqp.Tests.Management;
using ActorBroker.Amqp.Tests.Protocol;
using ActorBroker.Testing;
using RabbitMQ.Client;
using RabbitMQ.Client.Events;
using RabbitMQ.Client.Exceptions;

namespace ActorBroker.Amqp.Tests.Users;

/// <summary>A node whose Kafka listener is open, and whose AMQP ports require a login.</summary>
public sealed class LoginNode : IAsyncLifetime
{
    public const string Admin = "boss:secret";
    public const string Everything = "'configure':'.*','write':'.*','read':'.*'";

    public AmqpCluster Cluster { get; private set; } = null!;

    public static TestKafkaOptions Configure(TestKafkaOptions options) => options.Config("amqp.require-login", "true")
        .Config("amqp.default-user", "boss").Config("amqp.default-password", "secret").Config("http.max-failed-logins", "1000");

    /// <summary>Returns 200, 401 for a rejected login, or the code with which the node closes the connection or the channel.</summary>
    /// <param name="action">The default declares a queue.</param>
    public static async Task<int> TryAsync(
        AmqpCluster cluster, string login, string host, Func<IChannel, Task>? action = null, int node = 0)
    {
        var factory = cluster.CreateFactory(node, login.Split(':')[0], login.Split(':')[1]);
        factory.VirtualHost = host;
        IConnection? connection = null;
        try
        {
            connection = await factory.CreateConnectionAsync();
            await using var channel = await connection.ConfirmingAsync();
            await (action?.Invoke(channel) ?? channel.TransientAsync());
            return 200;
        }
        catch (BrokerUnreachableException error) when (error.InnerException is AuthenticationFailureException)
        {
            return 401;
        }
        catch (Exception error) when ((connection?.CloseReason ?? ReasonOf(error)) is { } why)
        {
            return why.ReplyCode;
        }
        finally
        {
            await (connection?.DisposeAsync() ?? default);
        }

        static ShutdownEventArgs? ReasonOf(Exception? error) =>
            error is null ? null : (error as OperationInterruptedException)?.ShutdownReason ?? ReasonOf(error.InnerException);
    }

    public async Task InitializeAsync() => Cluster = await AmqpCluster.StartAsync(1, static options => Configure(options).Http = true);

    public Task DisposeAsync() => Cluster.DisposeAsync().AsTask();

    /// <summary>Returns the administrator in a new virtual host.</summary>
    internal async Task<ManagementUser> InNewHostAsync()
    {
        var api = new ManagementUser(Cluster, Admin);
        await api.ExpectAsync(201, "PUT vhosts/@", "{'tracing':false}");
        return api;
    }
}
