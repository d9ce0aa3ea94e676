using ActorBroker.Amqp.Wire;

namespace ActorBroker.Amqp.Connections;

/// <summary>The state machine of a connection in either version of AMQP, as its <see cref="ConnectionPump"/> drives it.</summary>
/// <remarks>Every member is called in the connection's mailbox.</remarks>
internal interface IPumpedConnection
{
    AmqpWriter Output { get; }

    /// <summary>Gets whether a step of the handshake is in progress, so that <see cref="Receive"/> consumes nothing.</summary>
    bool IsBusy { get; }

    /// <summary>Gets whether more should be read from the client.</summary>
    bool WantsInput { get; }

    /// <summary>Gets whether the transport can be closed.</summary>
    bool IsFinished { get; }

    /// <summary>Responds to the client's protocol header.</summary>
    void Start();

    /// <summary>Processes the complete frames, and returns their length. The caller passes the rest again.</summary>
    int Receive(ReadOnlySpan<byte> bytes);

    /// <summary>Does in batches what the turn has brought.</summary>
    void EndTurn();

    void Tick(int elapsedMs);

    /// <summary>Reports that output has been written to the transport.</summary>
    void OnSent(int count);

    /// <summary>Reports that the client has closed its socket.</summary>
    void OnInputEnded();

    /// <summary>Reports that the client cannot be written to.</summary>
    void OnOutputFailed();

    /// <summary>Reports that the service is stopping, or that the client's credential is not valid any more.</summary>
    void OnExpired();

    /// <summary>Closes the connection because of an error, which may be an unexpected one.</summary>
    void Fail(Exception error);
}
