using ActorBroker.Connect;
using ActorBroker.Connectors.Queues.Common;
using RabbitMQ.Client;
using RabbitMQ.Client.Events;
using RabbitMQ.Client.Exceptions;

namespace ActorBroker.Connectors.Queues.Rabbit;

/// <summary>
/// One channel. Messages enter the inbox in tag order, and none enters after one was left out, so a cumulative
/// acknowledgement always covers an unbroken prefix.
/// </summary>
/// <param name="onOverflow">
/// Called with the number of messages that filled the memory budget. RabbitMQ has no limit in bytes, so the subscription
/// leaves the rest to be requeued, and ends once those that it kept are acknowledged.
/// </param>
internal sealed class RabbitSubscription(RabbitSourceOptions options, PluginContext context, ushort prefetch, Action<int> onOverflow)
    : QueueSubscription
{
    private const int HeaderBytes = 1024;

    private readonly Lock gate = new();

    // The context has no share of memory between two runs of the task.
    private readonly long maxBytes = context.BufferLimitBytes;
    private IConnection? connection;
    private IChannel? channel;
    private int pending;
    private long pendingBytes;
    private bool hasOverflowed;

    /// <summary>Gets the streams' positions, or null if the subscription only probes.</summary>
    public RabbitStreams? Streams { get; init; }

    public override async Task ProbeAsync(CancellationToken cancellationToken)
    {
        var factory = new ConnectionFactory
        {
            HostName = options.Host,
            Port = options.Port,
            UserName = options.User,
            Password = options.Password,
            VirtualHost = options.VirtualHost,
            ClientProvidedName = context.ConnectorName,
            RequestedConnectionTimeout = options.ConnectTimeout,
            HandshakeContinuationTimeout = options.HandshakeTimeout,
            RequestedHeartbeat = TimeSpan.FromSeconds(options.HeartbeatSeconds),
            RequestedChannelMax = (ushort)options.MaxChannels,
            RequestedFrameMax = (uint)options.MaxFrameBytes,
            // The library recovers only connections, not a channel that the server closes after its consumer timeout.
            AutomaticRecoveryEnabled = false,
        };
        if (QueueTls.Load(options, RabbitSourceOptions.TlsPrefix, options.SecurityProtocol == "SSL", context) is { } tls)
        {
            factory.Ssl = new(options.Host, enabled: true) { Certs = tls.ClientCertificates, CertificateValidationCallback = tls.Validate };
        }

        try
        {
            connection = await factory.CreateConnectionAsync(cancellationToken);
            channel = await connection.CreateChannelAsync(cancellationToken: cancellationToken);
        }
        catch (Exception error) when (!cancellationToken.IsCancellationRequested)
        {
            throw new IOException(
                $"Failed to connect to RabbitMQ at {options.Host}:{options.Port}: {error.GetBaseException().Message}", error);
        }
    }

    public override async Task ConsumeAsync(CancellationToken cancellationToken)
    {
        await ProbeAsync(cancellationToken);
        channel!.ChannelShutdownAsync += (_, reason) => FailAsync(new IOException($"The RabbitMQ channel closed: {reason.ReplyText}"));
        try
        {
            await channel.BasicQosAsync(0, prefetch, options.IsPrefetchGlobal, cancellationToken);
            await Streams!.LoadAsync(connection!, cancellationToken);
            foreach (var queue in options.Queues.Where(Streams.IsAssigned))
            {
                var consumer = new AsyncEventingBasicConsumer(channel);
                consumer.ReceivedAsync += (_, message) => OnReceivedAsync(queue, message);
                consumer.UnregisteredAsync += (_, _) => FailAsync(new IOException("RabbitMQ cancelled the consumer."));
                await channel.BasicConsumeAsync(queue, autoAck: false, consumerTag: "", Streams.Resume(queue), consumer, cancellationToken);
            }
        }
        catch (OperationInterruptedException error) when (error.ShutdownReason?.ReplyCode is Constants.NotFound or Constants.AccessRefused)
        {
            throw new PluginSettingsException("rabbitmq.queue", $"Failed to consume: {error.ShutdownReason.ReplyText}");
        }
        catch (OperationInterruptedException error)
        {
            throw new IOException($"Failed to consume from RabbitMQ: {error.Message}", error);
        }
    }

    public override async ValueTask AcknowledgeAsync(List<SourceDelivery> deliveries, CancellationToken cancellationToken)
    {
        foreach (var position in deliveries.Select(static delivery => delivery.Position).OfType<SourcePosition>())
        {
            Streams!.OnDelivered(position);
        }

        bool isDrained;
        lock (gate)
        {
            pending -= deliveries.Count;
            pendingBytes -= deliveries.Sum(static delivery => delivery.Bytes);
            isDrained = hasOverflowed && pendingBytes == 0;
        }

        await channel!.BasicAckAsync((ulong)deliveries[^1].Tag, multiple: true, cancellationToken);
        if (isDrained)
        {
            Complete(null);
        }
    }

    public override async ValueTask DisposeAsync()
    {
        using var deadline = new CancellationTokenSource(options.ShutdownTimeout);
        try
        {
            // Closing the channel first makes the server process its acknowledgements.
            await using (connection)
            await using (channel)
            {
                await (channel?.AbortAsync(deadline.Token) ?? Task.CompletedTask);
            }
        }
        catch (Exception error) when (error is OperationCanceledException or RabbitMQClientException or IOException)
        {
            // The connection was already broken.
        }
    }

    private Task FailAsync(Exception error)
    {
        Complete(error);
        return Task.CompletedTask;
    }

    private Task OnReceivedAsync(string queue, BasicDeliverEventArgs message)
    {
        var bytes = message.Body.Length + HeaderBytes;
        lock (gate)
        {
            if (!hasOverflowed && prefetch > 1 && pendingBytes > maxBytes)
            {
                hasOverflowed = true;
                onOverflow(pending);
            }

            if (hasOverflowed)
            {
                return Task.CompletedTask;
            }

            pending++;
            pendingBytes += bytes;
        }

        try
        {
            CountsDeliveries |= message.BasicProperties.Headers?.ContainsKey("x-delivery-count") == true;
            Deliver(new(RabbitRecords.Create(options.Topic, message), message.DeliveryTag, bytes, Streams!.Locate(queue, message)));
            return Task.CompletedTask;
        }
        catch (Exception error)
        {
            // The library would swallow the exception, and the next acknowledgement would drop this message.
            return FailAsync(error);
        }
    }
}
