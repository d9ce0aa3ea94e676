namespace ActorBroker.Services.Runtime.Connections;

/// <summary>A protocol's state machine, as its <see cref="ConnectionLoop"/> sees it. Every member is called in the mailbox.</summary>
internal interface IConnectionProtocol
{
    /// <summary>Gets whether <see cref="Receive"/> may have left complete frames, which must be offered again before a read.</summary>
    bool IsBusy { get; }

    /// <summary>Gets whether more should be read from the client.</summary>
    bool WantsInput { get; }

    /// <summary>Gets the memory of the messages that are being stored, and of those that need further input.</summary>
    (long Storing, long Partial) InputBytes { get; }

    /// <summary>Gets or sets whether the input waits for the memory budget, so that the client's heartbeats are not seen.</summary>
    bool AwaitsMemory { get; set; }

    /// <summary>Processes the complete frames, and returns their length. The caller passes the rest again.</summary>
    int Receive(ReadOnlySpan<byte> bytes);

    /// <summary>Hands over the next bytes to send, if there are any.</summary>
    bool TryTakeOutput(out OutputSegment segment);

    /// <summary>Reports that the write of a segment has ended, whether or not it has succeeded.</summary>
    void OnSent(int count);

    /// <summary>Reports that the client has closed its socket.</summary>
    void OnInputEnded();

    /// <summary>Reports that the client cannot be written to.</summary>
    void OnOutputFailed();
}

/// <summary>Bytes for a client.</summary>
/// <param name="Frames">A buffer of the shared array pool, which is returned after the write.</param>
/// <param name="Payload">Bytes that are not copied, because many connections send them.</param>
/// <param name="PayloadIndex">The index in the frames at which the payload belongs.</param>
internal readonly record struct OutputSegment(ArraySegment<byte> Frames, ReadOnlyMemory<byte> Payload = default, int PayloadIndex = 0)
{
    public int Length => Frames.Count + Payload.Length;
}
