using System.Text;
using ActorBroker.Testing;
using RabbitMQ.Client;

namespace ActorBroker.Amqp.Tests.Bridge;

/// <summary>An application with RabbitMQ's client and one channel, which waits for its confirms.</summary>
internal sealed class QueueUser(IConnection connection, IChannel channel) : IAsyncDisposable
{
    public IChannel Channel => channel;

    /// <param name="user">The user, whose password is its name.</param>
    public static async Task<QueueUser> ConnectAsync(TestKafka kafka, string user = "guest", int node = 0)
    {
        var factory = new ConnectionFactory
        {
            Uri = kafka.Nodes[node].AmqpAddress, UserName = user, Password = user, AutomaticRecoveryEnabled = false,
            ContinuationTimeout = Eventually.Deadline, HandshakeContinuationTimeout = Eventually.Deadline,
        };
        var connection = await factory.CreateConnectionAsync();
        return new(connection,
            await connection.CreateChannelAsync(new(publisherConfirmationsEnabled: true, publisherConfirmationTrackingEnabled: true)));
    }

    public static string TextOf(BasicGetResult message) => Encoding.UTF8.GetString(message.Body.Span);

    public Task DeclareAsync(string queue, params (string Name, object? Value)[] arguments) =>
        channel.QueueDeclareAsync(queue, durable: true, exclusive: false, autoDelete: false, arguments.ToDictionary());

    public async Task PublishAsync(string queue, params string[] bodies) =>
        await Task.WhenAll(bodies.Select(body => SendAsync("", queue, body)).ToList());

    public async Task SendAsync(string exchange, string key, string body, BasicProperties? properties = null) =>
        await channel.BasicPublishAsync(exchange, key, mandatory: false, properties ?? new(), Encoding.UTF8.GetBytes(body));

    /// <summary>Waits for a number of messages, and removes them.</summary>
    public async Task<List<BasicGetResult>> TakeAsync(string queue, int count = 1)
    {
        List<BasicGetResult> taken = [];
        await Eventually.Holds(
            async () =>
            {
                while (taken.Count < count && await channel.BasicGetAsync(queue, autoAck: true) is { } message)
                {
                    taken.Add(message);
                }

                return taken.Count == count;
            },
            $"{count} message(s) arrive in {queue}",
            () => string.Join(' ', taken.Select(TextOf)));
        return taken;
    }

    public async Task<string> TakeTextAsync(string queue, int count = 1) =>
        string.Join(' ', (await TakeAsync(queue, count)).Select(TextOf));

    public async Task<int> CountAsync(string queue) => (int)await channel.MessageCountAsync(queue);

    public async ValueTask DisposeAsync()
    {
        await connection.AbortAsync();
        await channel.DisposeAsync();
        await connection.DisposeAsync();
    }
}
