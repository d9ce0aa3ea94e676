using ActorBroker.Amqp.Connections;
using ActorBroker.Azure.Nodes;
using ActorBroker.Azure.Wire;
using ActorBroker.Queues;
using Amqp.Framing;
using Amqp.Sasl;
using Amqp.Types;

namespace ActorBroker.Azure.Connections;

internal sealed partial class Amqp10Connection
{
    private const string AuditName = "AMQP 1.0";

    private static readonly byte[] SaslHeader = [.. "AMQP"u8, 3, 1, 0, 0];
    private static readonly byte[] AmqpHeader = [.. "AMQP"u8, 0, 1, 0, 0];

    private Phase phase;
    private Open? client;
    private bool hasChallenged;
    private bool hasSentOpen;

    /// <summary>What the server expects next.</summary>
    private enum Phase
    {
        Sasl,

        /// <summary>The second protocol header, after SASL.</summary>
        Header,
        Open,
        Running,
    }

    public void Start()
    {
        Output.EncodedFrame(phase == Phase.Sasl ? SaslHeader : AmqpHeader, default);
        if (phase == Phase.Sasl)
        {
            WriteSasl(new SaslMechanisms { SaslServerMechanisms = Array.ConvertAll(access.Mechanisms, static name => new Symbol(name)) });
        }
    }

    private void WriteSasl(DescribedList frame) => frames.Write(0, frame, type: IncomingFrame.SaslType);

    private int ReceiveHeader(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length < AmqpHeader.Length)
        {
            return 0;
        }

        Output.EncodedFrame(AmqpHeader, default);
        phase = bytes.StartsWith(AmqpHeader)
            ? Phase.Open
            : throw new ConditionException(Conditions.FramingError, "The protocol header after SASL is not that of AMQP 1.0.");
        return AmqpHeader.Length;
    }

    private async Task ShakeHandsAsync(object performative)
    {
        IsBusy = true;
        try
        {
            await ((phase, performative) switch
            {
                (Phase.Sasl, SaslInit init) when !hasChallenged => LoginAsync(init.Mechanism ?? "", init.InitialResponse),
                (Phase.Sasl, SaslResponse response) when hasChallenged => LoginAsync("PLAIN", response.Response ?? []),
                (Phase.Open, Open open) => OpenAsync(open),
                _ => throw new ConditionException(
                    Conditions.IllegalState, $"The handshake cannot continue with {performative.GetType().Name}."),
            });
        }
        catch (Exception error)
        {
            Fail(error);
        }

        IsBusy = false;
    }

    private async Task LoginAsync(string mechanism, byte[]? response)
    {
        if (mechanism == "PLAIN" && response is null)
        {
            hasChallenged = true;
            WriteSasl(new SaslChallenge { Challenge = [] });
            return;
        }

        endpoint.Identify?.Invoke(AuditName, null);
        await access.LoginAsync(mechanism, response ?? []);
        WriteSasl(new SaslOutcome { Code = SaslCode.Ok, AdditionalData = null });
        phase = Phase.Header;
    }

    private async Task OpenAsync(Open open)
    {
        if (open.MaxFrameSize < FrameWriter.MinFrameBytes || open.IdleTimeOut is > 0 and < ConnectionPump.TickMs)
        {
            throw new ConditionException(
                Conditions.InvalidField,
                $"The minimum max-frame-size is {FrameWriter.MinFrameBytes}, and the minimum idle-time-out {ConnectionPump.TickMs} ms.");
        }

        frames.MaxFrameBytes = (int)Math.Min(open.MaxFrameSize, options.MaxFrameBytes);
        endpoint.Identify?.Invoke(AuditName, open.ContainerId);
        await access.OpenAsync(open.HostName);
        client = open;
        phase = Phase.Running;
        host.Resolver.Recognize(open);
        SendOpen();
    }

    private void SendOpen()
    {
        if (hasSentOpen)
        {
            return;
        }

        var open = new Open
        {
            ContainerId = $"actorbroker-{endpoint.Context.NodeId}",
            MaxFrameSize = (uint)options.MaxFrameBytes,
            ChannelMax = (ushort)options.MaxChannels,
            OfferedCapabilities = [new Symbol("ANONYMOUS-RELAY"), new Symbol("LINK_PAIR_V1_0")],
            Properties = new()
            {
                // RabbitMQ's Python client refuses any other product.
                [new Symbol("product")] = "RabbitMQ",
                [new Symbol("version")] = RabbitIdentity.Version,
                [new Symbol("information")] = $"ActorBroker {typeof(AzureTrace).Assembly.GetName().Version!.ToString(3)}",
                [new Symbol("cluster_name")] = endpoint.Context.ClusterId,
                [new Symbol("node")] = RabbitIdentity.NodeName(endpoint.Context.NodeId),
            },
        };
        if (IdleTimeoutMs > 0)
        {
            open.IdleTimeOut = (uint)IdleTimeoutMs;
        }

        hasSentOpen = true;
        frames.Write(0, open);
    }
}
