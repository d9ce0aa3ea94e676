using ActorBroker.Connect;
using ActorBroker.Connectors.Queues.Common;
using Amqp;
using Amqp.Framing;
using Amqp.Sasl;
using Amqp.Types;

namespace ActorBroker.Connectors.Queues.Jms;

/// <summary>One AMQP 1.0 receiving link. It grants credit in small steps, and only while the task has memory to spare.</summary>
internal sealed class JmsSubscription(JmsSourceOptions options, PluginContext context, List<Address> servers, QueueTls? tls)
    : QueueSubscription
{
    private const int MaxCredit = 100;
    private const uint DurableUnsettledState = 2;
    private const ulong SelectorDescriptor = 0x0000468C_00000004;

    private static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(4);

    private readonly Lock gate = new();
    private readonly TaskCompletionSource<Exception> closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Connection? connection;
    private ReceiverLink? link;
    private string? addressPrefix;
    private int credit;
    private int pending;
    private long pendingBytes;
    private long lastBytes = context.BufferLimitBytes;

    protected override bool Redelivers => options.DestinationType == "queue" || options.IsDurable;

    /// <summary>Uses a unique client id, so that a validation does not collide with the running task.</summary>
    public override Task ProbeAsync(CancellationToken cancellationToken) => ConnectAsync(null, cancellationToken);

    public override async Task ConsumeAsync(CancellationToken cancellationToken)
    {
        await ConnectAsync(
            !options.IsDurable ? null : options.ClientId is "" ? context.ConnectorName : options.ClientId, cancellationToken);
        try
        {
            await AttachAsync(cancellationToken);
        }
        catch (Exception error) when (error is AmqpException or TimeoutException)
        {
            throw new IOException($"Failed to subscribe to {options.Destination}: {error.Message}", error);
        }
    }

    public override ValueTask AcknowledgeAsync(List<SourceDelivery> deliveries, CancellationToken cancellationToken)
    {
        deliveries.ForEach(delivery => link!.Accept((Message)delivery.Tag));
        lock (gate)
        {
            pending -= deliveries.Count;
            pendingBytes -= deliveries.Sum(static delivery => delivery.Bytes);
        }

        GrantCredit();
        return default;
    }

    /// <summary>Closes only the connection. Closing the link would delete a durable subscription.</summary>
    public override ValueTask DisposeAsync() => new(CloseAsync(connection is null ? null : Task.FromResult(connection)));

    private static async Task CloseAsync(Task<Connection>? opening)
    {
        try
        {
            await (opening is null ? Task.CompletedTask : (await opening).CloseAsync(CloseTimeout, null));
        }
        catch (Exception)
        {
            // The connection never opened or is already broken, which the caller has reported.
        }
    }

    private async Task ConnectAsync(string? clientId, CancellationToken cancellationToken)
    {
        var failures = new List<string>();
        foreach (var server in servers)
        {
            var opened = new TaskCompletionSource<Open>(TaskCreationOptions.RunContinuationsAsynchronously);
            var open = new Open
            {
                ContainerId = clientId ?? $"connect-{Guid.NewGuid():N}",
                HostName = server.Host,
                MaxFrameSize = 256 << 10,
                IdleTimeOut = 60_000,
            };
            var opening = CreateFactory(server).CreateAsync(server, open, (_, remote) => opened.TrySetResult(remote));
            try
            {
                var candidate = await opening.WaitAsync(HandshakeTimeout, cancellationToken);
                candidate.AddClosedCallback((_, error) => opened.TrySetException(new IOException(Describe(error))));
                var remote = await opened.Task.WaitAsync(HandshakeTimeout, cancellationToken);

                // ActiveMQ Classic tells queues from topics by a prefix that it announces. Other brokers go by the capability.
                addressPrefix = remote.Properties?[new Symbol(options.DestinationType + "-prefix")] as string;
                connection = candidate;
                return;
            }
            catch (Exception error)
            {
                _ = CloseAsync(opening);
                cancellationToken.ThrowIfCancellationRequested();
                failures.Add($"{server.Host}:{server.Port} ({error.GetBaseException().Message})");
            }
        }

        throw new IOException($"Failed to connect to {string.Join(" or ", failures)}. Check the credentials, and that the port is an "
            + "AMQP 1.0 listener (usually 5672), not OpenWire (61616) or an MQ client channel (1414).");
    }

    private ConnectionFactory CreateFactory(Address server)
    {
        var factory = new ConnectionFactory();
        if (server.User is null)
        {
            factory.SASL.Profile = SaslProfile.Anonymous;
        }

        if (tls is not null)
        {
            factory.SSL.ClientCertificates = tls.ClientCertificates;
            factory.SSL.RemoteCertificateValidationCallback = tls.Validate;
        }

        return factory;
    }

    private async Task AttachAsync(CancellationToken cancellationToken)
    {
        var source = new Source { Address = addressPrefix + options.Destination, Capabilities = [options.DestinationType] };
        if (options.IsDurable)
        {
            (source.Durable, source.ExpiryPolicy, source.DistributionMode) = (DurableUnsettledState, "never", "copy");
        }

        if (options.Selector is not "")
        {
            source.FilterSet = new() { [new Symbol("jms-selector")] = new DescribedValue(SelectorDescriptor, options.Selector) };
        }

        var attached = new TaskCompletionSource<Source>(TaskCreationOptions.RunContinuationsAsynchronously);
        var attach = new Attach { Source = source, Target = new Target(), SndSettleMode = SenderSettleMode.Unsettled };
        link = new(new Session(connection), options.IsDurable ? options.SubscriptionName : options.Destination, attach, (_, remote) =>
        {
            // A broker refuses a link with an empty source, followed by a detach with the reason.
            if (remote.Source is Source accepted)
            {
                attached.TrySetResult(accepted);
            }
        });
        link.AddClosedCallback(OnClosed);
        link.Session.AddClosedCallback(OnClosed);
        connection!.AddClosedCallback(OnClosed);
        if (await Task.WhenAny(closed.Task, attached.Task).WaitAsync(HandshakeTimeout, cancellationToken) == closed.Task)
        {
            throw await closed.Task;
        }

        if (source.FilterSet is not null && (await attached.Task).FilterSet is not { Count: > 0 })
        {
            throw new PluginSettingsException(
                "jms.message.selector", "The broker does not apply selectors over AMQP. Use the Filter transform.");
        }

        link.Start(0, OnMessage);
        GrantCredit();
    }

    // The library's own estimate leaves out text and map bodies.
    private static long SizeOf(object? value) => 24 + value switch
    {
        string text => 2L * text.Length,
        byte[] bytes => bytes.Length,
        ConnectStruct fields => fields.Values.ToArray().Sum(SizeOf),
        ConnectMap map => map.Sum(static entry => SizeOf(entry.Key) + SizeOf(entry.Value)),
        _ => 0,
    };

    private static string Describe(Error? error) => error is null ? "the connection closed" : $"{error.Condition} {error.Description}";

    private void OnClosed(IAmqpObject sender, Error? error)
    {
        Exception failure = options.Selector is not "" && error?.Condition?.ToString() == ErrorCode.InvalidField
            ? new PluginSettingsException("jms.message.selector", $"The broker rejected the selector: {error.Description}")
            : new IOException($"Failed to receive from {options.Destination}: {Describe(error)}");
        closed.TrySetResult(failure);
        Complete(failure);
    }

    private void OnMessage(IReceiverLink sender, Message message)
    {
        try
        {
            var record = JmsRecords.Create(options, message);

            // The frame stays in memory next to the decoded body until the message is accepted.
            var bytes = 2 * SizeOf(record.Value.Value);
            lock (gate)
            {
                (credit, pending, pendingBytes, lastBytes) = (credit - 1, pending + 1, pendingBytes + bytes, bytes);
            }

            Deliver(new(record, message, bytes));
        }
        catch (Exception error)
        {
            Complete(error);
            return;
        }

        GrantCredit();
    }

    private void GrantCredit()
    {
        int granted;
        lock (gate)
        {
            var affordable = Math.Clamp((context.BufferLimitBytes - pendingBytes) / lastBytes, pending == 0 ? 1 : 0, MaxCredit);
            granted = credit > 0 ? 0 : Math.Min((int)affordable, options.MaxPending - pending);
            credit += granted;
        }

        if (granted > 0)
        {
            link!.SetCredit(granted, CreditMode.Manual);
        }
    }
}
