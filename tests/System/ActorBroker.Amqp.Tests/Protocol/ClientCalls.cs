using System.Text;
using System.Threading.Channels;
using RabbitMQ.Client;
using RabbitMQ.Client.Events;
using RabbitMQ.Client.Exceptions;

namespace ActorBroker.Amqp.Tests.Protocol;

/// <summary>A message as a consumer has received it.</summary>
internal sealed record Received(string Text, ulong Tag, bool IsRedelivered, IReadOnlyBasicProperties Properties);

/// <summary>Collects a consumer's messages.</summary>
internal sealed class Inbox(IChannel channel) : AsyncDefaultBasicConsumer(channel)
{
    private readonly Channel<Received> messages = System.Threading.Channels.Channel.CreateUnbounded<Received>();

    public string Tag { get; set; } = "";

    public TaskCompletionSource Canceled { get; } = new();

    public Task<Received> NextAsync() => messages.Reader.ReadAsync().AsTask().WaitAsync(Eventually.Deadline);

    public async Task<Received[]> TakeAsync(int count)
    {
        var taken = new Received[count];
        for (var index = 0; index < count; index++)
        {
            taken[index] = await NextAsync();
        }

        return taken;
    }

    public override Task HandleBasicDeliverAsync(
        string consumerTag, ulong deliveryTag, bool redelivered, string exchange, string routingKey, IReadOnlyBasicProperties properties,
        ReadOnlyMemory<byte> body, CancellationToken cancellationToken = default) =>
        messages.Writer.WriteAsync(new(Encoding.UTF8.GetString(body.Span), deliveryTag, redelivered, properties), cancellationToken)
            .AsTask();

    public override Task HandleBasicCancelAsync(string consumerTag, CancellationToken cancellationToken = default) =>
        Task.FromResult(Canceled.TrySetResult());
}

/// <summary>Short forms of RabbitMQ.Client's calls.</summary>
internal static class ClientCalls
{
    public static readonly (string, object?) Quorum = ("x-queue-type", "quorum");

    public static Dictionary<string, object?> Table(params (string Name, object? Value)[] fields) =>
        fields.ToDictionary(static field => field.Name, static field => field.Value);

    public static (string, object?)[] DeadLettersTo(string queue) => [("x-dead-letter-exchange", ""), ("x-dead-letter-routing-key", queue)];

    public static string TextOf(object? header) => Encoding.UTF8.GetString((byte[])header!);

    /// <summary>Opens a channel whose publishes wait for their confirms.</summary>
    public static Task<IChannel> ConfirmingAsync(this IConnection connection) => connection.CreateChannelAsync(new(true, true));

    public static async Task<string> DurableAsync(this IChannel channel, params (string, object?)[] arguments) =>
        await channel.QueueDeclareAsync(AmqpCluster.UniqueName(), true, false, false, Table(arguments));

    public static async Task<string> TransientAsync(this IChannel channel, params (string, object?)[] arguments) =>
        await channel.QueueDeclareAsync(AmqpCluster.UniqueName(), false, false, false, Table(arguments));

    public static async Task<string> ExchangeAsync(this IChannel channel, string type, params (string, object?)[] arguments)
    {
        var name = AmqpCluster.UniqueName("x");
        await channel.ExchangeDeclareAsync(name, type, arguments: Table(arguments));
        return name;
    }

    public static Task SendAsync(
        this IChannel channel, string key, string text, BasicProperties? properties = null, string exchange = "") =>
        channel.BasicPublishAsync(exchange, key, false, properties ?? new(), Encoding.UTF8.GetBytes(text)).AsTask();

    /// <summary>Sends the messages 0, 1 and so on.</summary>
    public static async Task FillAsync(this IChannel channel, string queue, int count)
    {
        for (var index = 0; index < count; index++)
        {
            await channel.SendAsync(queue, $"{index}");
        }
    }

    public static async Task<Received?> GetAsync(this IChannel channel, string queue, bool autoAck = true) =>
        await channel.BasicGetAsync(queue, autoAck) is { } got
            ? new(Encoding.UTF8.GetString(got.Body.Span), got.DeliveryTag, got.Redelivered, got.BasicProperties)
            : null;

    /// <summary>Takes all ready messages, and returns their bodies separated by spaces.</summary>
    public static async Task<string> DrainAsync(this IChannel channel, string queue)
    {
        List<string> texts = [];
        while (await channel.GetAsync(queue) is { } next)
        {
            texts.Add(next.Text);
        }

        return string.Join(' ', texts);
    }

    public static async Task<Inbox> ConsumeAsync(
        this IChannel channel, string queue, bool autoAck = false, params (string, object?)[] arguments)
    {
        var inbox = new Inbox(channel);
        inbox.Tag = await channel.BasicConsumeAsync(queue, autoAck, "", Table(arguments), inbox);
        return inbox;
    }

    /// <summary>Returns why the server closes a channel after an action, which may itself fail because of that.</summary>
    public static async Task<ShutdownEventArgs> FailureOfAsync(this IChannel channel, Func<Task> action)
    {
        var error = await Record.ExceptionAsync(action);
        Assert.True(error is null or OperationInterruptedException or OperationCanceledException, $"{error}");
        await Eventually.Holds(() => channel.CloseReason is not null);
        return channel.CloseReason!;
    }
}
