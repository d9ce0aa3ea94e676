using System.Buffers;
using ActorBroker.Mqtt.Sessions;
using ActorBroker.Services.Runtime.Listeners;

namespace ActorBroker.Mqtt.Simulation;

/// <summary>A TCP connection between a client and a node. Bytes arrive in arbitrary pieces.</summary>
internal sealed class SimulatedSocket : IClientPort, IClientIdentity
{
    private readonly SimulatedTime time;
    private readonly SimulatedNode node;
    private readonly SimulatedWire toNode;
    private readonly SimulatedWire toClient;
    private readonly ArrayBufferWriter<byte> output = new();
    private readonly Action<byte[]?> receive;
    private readonly SimulatedMailbox mailbox;
    private readonly int earlierCrashes;
    private ClientConnection connection = null!;
    private byte[] input = [];
    private int sending;
    private int callsUntilFault;
    private bool hasFault;
    private bool hasEnded;
    private bool isClosed;
    private bool awaitsRoom;

    /// <param name="receive">Gets the node's bytes, and null when the connection has ended.</param>
    public SimulatedSocket(SimulatedTime time, SimulatedNode node, Action<byte[]?> receive)
    {
        (this.time, this.node, this.receive, toNode, toClient) = (time, node, receive, new(time), new(time));
        var share = node.Engine.NextShare(isPersistent: time.Chance(0.5));
        mailbox = (SimulatedMailbox)share.Mailbox;
        earlierCrashes = mailbox.Crashes;
        mailbox.Post(() => connection = share.Accept(this));
        node.Sockets.Add(this);
    }

    public ConnectionMemory Memory { get; } = ConnectionMemory.CreateUnlimited();

    public string Address => "device";

    public string Transport => "mqtt";

    /// <summary>Each byte counts a thousandfold, so that short runs reach the limits on output.</summary>
    public int UnsentBytes => FailIfDue(1000 * (output.WrittenCount + sending));

    /// <summary>Gets whether a fault was injected into this session or its share. No other fault may end it with an error.</summary>
    public bool MayFail => hasFault || mailbox.Crashes > earlierCrashes;

    public string Principal => "User:ANONYMOUS";

    public IEnumerable<string> Groups => [];

    public void Send(byte[] bytes)
    {
        var split = time.Chance(0.1) ? time.Random.Next(bytes.Length) : 0;
        foreach (var piece in new[] { bytes[..split], bytes[split..] }.Where(static piece => piece is not []))
        {
            toNode.Send(() => mailbox.Post(() =>
            {
                input = [.. input, .. piece];
                Offer(isResumed: false);
            }));
        }
    }

    /// <summary>Closes the client's side after what it has sent.</summary>
    public void End() => toNode.Send(EndInput);

    /// <summary>Loses whatever is on its way.</summary>
    public void Break(bool isNoticed)
    {
        (toNode.IsCut, toClient.IsCut) = (true, true);
        if (isNoticed)
        {
            time.After(time.Latency(), EndInput);
            time.After(time.Latency(), () => receive(null));
        }
    }

    /// <summary>Makes a background task of the session throw, or one of its next calls, wherever it makes that.</summary>
    public void InjectFault()
    {
        hasFault = true;
        if (time.Chance(0.2))
        {
            mailbox.Post(() => connection.Run(Task.FromException(new InjectedFaultException())));
        }
        else
        {
            callsUntilFault = time.Random.Next(1, 20);
        }
    }

    public Task<IClientIdentity> AuthenticateAsync(string clientId, string? user, byte[]? password) =>
        Task.FromResult<IClientIdentity>(this);

    public bool? Allows(bool isWrite, string kafkaTopic) => FailIfDue(true);

    public int RecordQuota(string clientId, bool isProduce, long bytes) => FailIfDue(time.Chance(0.2) ? 200 : 0);

    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    public Memory<byte> GetMemory(int sizeHint = 0) =>
        isClosed ? throw new InvalidOperationException("closed") : output.GetMemory(sizeHint);

    public void Advance(int count) => output.Advance(count);

    public void Flush(bool awaitsRoom)
    {
        this.awaitsRoom |= awaitsRoom;
        var bytes = output.WrittenSpan.ToArray();
        output.ResetWrittenCount();
        sending += bytes.Length;
        if (bytes is not [])
        {
            toClient.Send(() =>
            {
                receive(bytes);
                mailbox.Post(() => OnSent(bytes.Length));
            });
        }
    }

    public void Resume() => mailbox.Post(() => Offer(isResumed: true));

    public void Close()
    {
        Flush(awaitsRoom: false);
        isClosed = true;
        node.Sockets.Remove(this);
        toClient.Send(() => receive(null));
    }

    private T FailIfDue<T>(T result) => --callsUntilFault == 0 ? throw new InjectedFaultException() : result;

    private void OnSent(int count)
    {
        sending -= count;
        if (awaitsRoom)
        {
            awaitsRoom = false;
            connection.Wake();
        }
    }

    private void EndInput() => mailbox.Post(() =>
    {
        hasEnded = true;
        Offer(isResumed: false);
    });

    private void Offer(bool isResumed)
    {
        if (isClosed || (connection.IsPaused && !isResumed))
        {
            return;
        }

        input = input[connection.Receive(input)..];
        if (hasEnded && !connection.IsPaused)
        {
            connection.OnInputEnded();
        }
    }
}
